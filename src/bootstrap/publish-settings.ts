import { NETWORK_SETTINGS } from '../api/load-balancer.ts';
import type { ConfigMap } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import { parseYaml } from '../api/yaml.ts';
import type { ApiClient } from '../client/api-client.ts';
import { configMaps } from '../client/resources.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pauseInStep } from '../process/pause.ts';
import { changedData, type ClusterData } from '../settings/cluster-settings.ts';
import { isMap } from '../settings/schema.ts';
import type { BoardFiles } from './board-files.ts';

export interface SettingsOptions {
  readonly client: ApiClient;
  readonly files: Pick<BoardFiles, 'networkSettings' | 'networkSettingsPublished'>;
  readonly clock: Clock;
  readonly log: Log;
}

const LOOK_MS = 5000;

/**
 * Carries the playbook's changes of network.yaml into the cluster. The file founds the cluster's settings; afterwards only keys
 * that differ from this board's previous file are written. So a new card, or a board that was off, changes nothing.
 */
export async function runSettingsPublisher(options: SettingsOptions, signal: AbortSignal): Promise<void> {
  const { files, clock, log } = options;
  let done: string | undefined;
  while (!signal.aborted) {
    try {
      const text = await readFileIfThere(files.networkSettings);
      if (text !== undefined && text !== done) await publishSettings(options, text, signal);
      done = text;
    } catch (error) {
      if (!signal.aborted) log.debug('settings of the cluster are not published yet', { error });
    }
    await pauseInStep(clock, LOOK_MS, signal);
  }
}

/** Creates the ConfigMap of the cluster's settings. @returns false when it is there already */
export async function createClusterSettings(
  client: ApiClient,
  data: ClusterData,
  signal: AbortSignal,
): Promise<boolean> {
  const fresh: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: NETWORK_SETTINGS, data };
  try {
    await client.create(configMaps, fresh, { signal });
    return true;
  } catch (error) {
    if (isReason(error, 'AlreadyExists')) return false;
    throw error;
  }
}

async function publishSettings(
  { client, files, log }: SettingsOptions,
  text: string,
  signal: AbortSignal,
): Promise<void> {
  const previous = await readFileIfThere(files.networkSettingsPublished);
  const isCreated = await createClusterSettings(client, dataOf(text), signal);
  const data = isCreated || previous === undefined ? {} : changedData(dataOf(previous), dataOf(text));
  if (Object.keys(data).length > 0) {
    await client.patch(configMaps, NETWORK_SETTINGS, { type: 'merge', body: { data } }, { signal });
    log.info('settings of the cluster changed', { settings: Object.keys(data) });
  }
  if (text !== previous) await writeFileAtomic(files.networkSettingsPublished, text);
}

/** Values that are not texts are left out; the file's other lines still count. */
function dataOf(text: string): ClusterData {
  const value = parseYaml(text);
  const entries = Object.entries(isMap(value) ? value : {});
  return Object.fromEntries(entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'));
}
