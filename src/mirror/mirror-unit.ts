import { copyLabel } from '../api/mirror-record.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createInformer } from '../client/informer.ts';
import { persistentVolumes } from '../client/resources.ts';
import { exec, execAny } from '../host/exec.ts';
import type { Clock } from '../process/clock.ts';
import { Doorbell } from '../process/doorbell.ts';
import type { Log } from '../process/log.ts';
import { runTogether } from '../process/run-together.ts';

const UNIT = 'bramble-mirror.service';
const RETRY_MS = 10_000;
const AT_REST_MS = 24 * 3_600_000;

/** The agent's share: has the unit run while this board has a copy of a mirrored volume. It is left running when aborted. */
export async function runMirrorUnit(
  options: { readonly client: ApiClient; readonly board: string; readonly clock: Clock; readonly log: Log },
  signal: AbortSignal,
): Promise<void> {
  const { client, board, clock, log } = options;
  const informer = createInformer(client, persistentVolumes, { labelSelector: copyLabel(board), clock, log });
  const bell = new Doorbell();
  informer.onChange((before, now) => (before === undefined || now === undefined) && bell.ring());
  const follow = async (stop: AbortSignal): Promise<void> => {
    await informer.synced(stop).catch(() => undefined); // rejects only when aborted
    while (!stop.aborted) {
      const ms = await setUnit(informer.lister.list().length > 0, stop).then(
        () => AT_REST_MS,
        (error: unknown) => {
          if (!stop.aborted) log.warn('the part for mirrored volumes does not start', { error });
          return RETRY_MS;
        },
      );
      await bell.wait({ ms, settleMs: 0, clock }, stop);
    }
  };
  await runTogether([informer, { run: follow }], signal);
}

async function setUnit(isWanted: boolean, signal: AbortSignal): Promise<void> {
  // A unit that was never linked cannot be stopped, and need not be.
  if (!isWanted) return void (await execAny(['systemctl', 'stop', UNIT], { signal }));
  await exec(['systemctl', 'link', '--runtime', '--quiet', `/opt/bramble/systemd/${UNIT}`], { signal });
  await exec(['systemctl', 'start', UNIT], { signal });
}
