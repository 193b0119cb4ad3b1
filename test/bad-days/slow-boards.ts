import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseCgroupMounts } from '../../src/rack/cgroup.ts';

const PERIOD_US = 100_000;
/** A board's group is made anew each time its plug goes in. */
const AGAIN_MS = 250;

/** Holds each of the rack's boards to a fifth of a core, about a small Pi's share of this machine. Returns how to end that. */
export function holdToAFifth(boards: readonly string[]): () => void {
  const { v1, v2 } = parseCgroupMounts(readFileSync('/proc/self/mounts', 'utf8'));
  const mount = v2 ?? v1.find(({ controllers }) => controllers.includes('cpu'))?.dir;
  if (mount === undefined) throw new Error('this machine has no control groups for the processor');
  const set = (quota: number | undefined): void => {
    const [file, text] =
      v2 === null ? ['cpu.cfs_quota_us', `${quota ?? -1}`] : ['cpu.max', `${quota ?? 'max'} ${PERIOD_US}`];
    for (const board of boards) {
      const path = join(mount, 'bramble-rack', board, file);
      try {
        // Each write refills the group's time.
        if (readFileSync(path, 'utf8').trim() !== text) writeFileSync(path, text);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error; // ENOENT: its plug is out
      }
    }
  };
  set(PERIOD_US / 5);
  const timer = setInterval(() => set(PERIOD_US / 5), AGAIN_MS);
  return () => {
    clearInterval(timer);
    set(undefined);
  };
}
