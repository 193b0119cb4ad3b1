import { readFile, stat } from 'node:fs/promises';
import { NETWORK_SETTINGS } from '../api/load-balancer.ts';
import type { ConfigMap } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import { parseYaml } from '../api/yaml.ts';
import type { ApiClient } from '../client/api-client.ts';
import { configMaps } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';

export interface SettingsOptions {
  readonly client: ApiClient;
  /** YAML: a text by each setting's name. It need not be there. */
  readonly file: string;
  readonly clock: Clock;
  readonly log: Log;
}

const LOOK_MS = 5000;
/** When the file was written from which the ConfigMap was filled last. */
const WRITTEN_AT = 'bramble/settings-written-at';

/**
 * Brings what the inventory says of the home's network into the cluster, at once and without a restart. Each control board has
 * the file: the one written last counts, and a change that somebody made in the ConfigMap since stays.
 */
export async function runSettingsPublisher(options: SettingsOptions, signal: AbortSignal): Promise<void> {
  const { file, clock, log } = options;
  let doneMs: number | undefined;
  while (!signal.aborted) {
    const writtenMs = await stat(file).then(
      ({ mtimeMs }) => mtimeMs,
      () => undefined,
    );
    if (writtenMs !== undefined && writtenMs !== doneMs) {
      try {
        await publishSettings(options, writtenMs, signal);
        doneMs = writtenMs;
      } catch (error) {
        if (!signal.aborted) log.debug('settings of the network are not published yet', { file, error });
      }
    }
    await pause(clock, LOOK_MS, signal);
  }
}

async function publishSettings(
  { client, file, log }: SettingsOptions,
  writtenMs: number,
  signal: AbortSignal,
): Promise<void> {
  const data = textsOf(parseYaml(await readFile(file, 'utf8')));
  const { namespace, name } = NETWORK_SETTINGS;
  const annotations = { [WRITTEN_AT]: new Date(writtenMs).toISOString() };
  const before = await client.get(configMaps, namespace, name, { signal }).catch((error: unknown) => {
    if (isReason(error, 'NotFound')) return undefined;
    throw error;
  });
  const fresh: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name, annotations }, data };
  if (before === undefined) await client.create(configMaps, fresh, { signal });
  else if (writtenMs <= Date.parse(before.metadata?.annotations?.[WRITTEN_AT] ?? '1970-01-01')) return;
  else {
    const metadata = { ...before.metadata, annotations: { ...before.metadata?.annotations, ...annotations } };
    await client.update(configMaps, { ...before, metadata, data: { ...before.data, ...data } }, { signal });
  }
  log.info('settings of the network published', { settings: Object.keys(data) });
}

/** What is no text by a name is left out: the file is written by the playbook, and its other lines still count. */
function textsOf(value: unknown): Record<string, string> {
  if (typeof value !== 'object' || value === null) return {};
  return Object.fromEntries(
    Object.entries(value).filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
  );
}
