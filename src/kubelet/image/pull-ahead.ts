import type { Images, RuntimeImage } from '../../host/cri/cri.ts';
import { backoffMs } from '../../process/backoff.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import type { PullRoute } from './pull-route.ts';

interface PullAheadOptions {
  readonly images: Images;
  readonly route: PullRoute;
  /** References by digest, by the names that pods use. */
  readonly standby: () => ReadonlyMap<string, string>;
  /** Share of the images' file system in use, 0 to 1. */
  readonly usedShare: (signal: AbortSignal) => Promise<number>;
  readonly clock: Clock;
  readonly log: Log;
}

const LOOK_MS = 60_000;
/** Well below the share at which unused images are removed: the two must not undo each other. */
const USED_SHARE_MAX = 0.7;
/** The first retry comes soon, since a board may only have been slow. Later ones are rare: registries count failed pulls too. */
const RETRY_MS = 30_000;
const RETRY_FACTOR = 5;
const RETRY_MAX_MS = 24 * 3_600_000;

/** Pulls the images of pods that would move to this board, one at a time and while there is room, until aborted. */
export async function runPullAhead(options: PullAheadOptions, signal: AbortSignal): Promise<void> {
  const { images, route, standby, usedShare, clock, log } = options;
  const tried = new Map<string, { readonly count: number; readonly againMs: number }>();
  for (; !signal.aborted; await pause(clock, LOOK_MS, signal)) {
    const wanted = new Set(standby().values());
    for (const reference of tried.keys()) if (!wanted.has(reference)) tried.delete(reference);
    for (const reference of wanted) {
      const { count, againMs } = tried.get(reference) ?? { count: 0, againMs: 0 };
      try {
        if (clock.monotonicMs() < againMs || (await images.status(reference, signal)) !== undefined) continue;
        if ((await usedShare(signal)) >= USED_SHARE_MAX) break;
        // Counted whatever comes of it: an image that is pulled and removed again is not fetched each minute.
        tried.set(reference, {
          count: count + 1,
          againMs: clock.monotonicMs() + backoffMs(count + 1, RETRY_MS, RETRY_MAX_MS, RETRY_FACTOR),
        });
        // Without credentials: a private image comes from the board that runs it.
        const pull = async (stop: AbortSignal): Promise<string> => images.pull(reference, undefined, undefined, stop);
        await route({ name: reference, secrets: [], purpose: 'ahead' }, pull, signal);
        log.info('pulled an image ahead of a failover', { image: reference });
      } catch (error) {
        if (!signal.aborted) log.warn('cannot pull an image ahead of a failover', { image: reference, error });
      }
    }
  }
}

/** The images, those that were pulled ahead with the names that pods use too: the scheduler favours boards by these. */
export function withStandbyNames(
  images: readonly RuntimeImage[],
  standby: ReadonlyMap<string, string>,
): readonly RuntimeImage[] {
  return images.map((image) => {
    const names = [...standby].filter(([, reference]) => image.repoDigests.includes(reference)).map(([name]) => name);
    return names.length === 0 ? image : { ...image, repoTags: [...new Set([...image.repoTags, ...names])] };
  });
}
