import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { PersistentVolume } from '../api/objects.ts';
import type { Informer } from '../client/informer.ts';
import { exec, execAny } from '../host/exec.ts';
import type { Clock } from '../process/clock.ts';
import { Doorbell } from '../process/doorbell.ts';
import type { Log } from '../process/log.ts';
import { runTogether } from '../process/run-together.ts';

const UNIT = 'bramble-mirror.service';
const RETRY_MS = 10_000;
const AT_REST_MS = 24 * 3_600_000;

/** Where the part notes its copies (known-copies.ts). */
export function knownFileIn(dataDir: string): string {
  return join(dataDir, 'mirror.json');
}

interface MirrorUnitOptions {
  /** The volumes that this board has a copy of. */
  readonly informer: Informer<PersistentVolume>;
  readonly dataDir: string;
  readonly clock: Clock;
  readonly log: Log;
}

/** The agent's share: has the unit run while this board has a copy of a mirrored volume. It is left running when aborted. */
export async function runMirrorUnit(options: MirrorUnitOptions, signal: AbortSignal): Promise<void> {
  const { informer, clock, log } = options;
  const knownFile = knownFileIn(options.dataDir);
  const bell = new Doorbell();
  informer.onChange((before, now) => (before === undefined || now === undefined) && bell.ring());
  const follow = async (stop: AbortSignal): Promise<void> => {
    // A board that had copies does not wait for the API.
    if (existsSync(knownFile))
      await startUnit(stop).catch((error: unknown) =>
        log.warn('the part for mirrored volumes does not start', { error }),
      );
    await informer.synced(stop).catch(() => undefined); // rejects only when aborted
    while (!stop.aborted) {
      const ms = await (informer.lister.list().length > 0 ? startUnit(stop) : stopUnit(knownFile, stop)).then(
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

async function stopUnit(knownFile: string, signal: AbortSignal): Promise<void> {
  // A unit that was never linked cannot be stopped, and need not be.
  await execAny(['systemctl', 'stop', UNIT], { signal });
  await rm(knownFile, { force: true });
}

async function startUnit(signal: AbortSignal): Promise<void> {
  await exec(['systemctl', 'link', '--runtime', '--quiet', `/opt/bramble/systemd/${UNIT}`], { signal });
  await exec(['systemctl', 'start', UNIT], { signal });
}
