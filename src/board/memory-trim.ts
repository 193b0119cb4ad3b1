import { performance } from 'node:perf_hooks';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Log } from '../process/log.ts';

const LOOK_MS = 5000;
/** There must have been little to do for so many looks: work that goes on after a collection is slower for a while. */
const QUIET_LOOKS = 3;
/** At least between two pauses, and before the first, by when all code has been loaded. */
const APART_MS = 30_000;
/** Growth since the last time that is worth a pause. */
const GROWTH_BYTES = 4 * 1024 * 1024;
/**
 * Share of the time in which the event loop was busy: above it nobody is to wait for this. It is high on a board that is
 * starved, too, where the pause would be many times as long.
 */
const UTILIZATION_MAX = 0.2;

/** Whether it is time to give memory back. @param leastBytes resident memory after the last time, or lower since */
export function isTrimDue(residentBytes: number, leastBytes: number, utilization: number): boolean {
  return residentBytes - leastBytes > GROWTH_BYTES && utilization < UTILIZATION_MAX;
}

/** Sizes of the heap that bound the pause, where others count on the process to be on time. */
export interface HeapBounds {
  /** Beyond it one pass must do, which takes a third of the time and leaves a little. */
  readonly thoroughBytesMax: number;
  /** Beyond it nothing is done. */
  readonly bytesMax: number;
}

/**
 * Gives memory that was needed for a start or a burst back to the board, while there is little to do: left alone, V8 keeps
 * some 20 MB of it for ever, and its flag against that (--optimize-for-size) costs much of the throughput. A pause of some
 * tens of milliseconds. Does not keep the process.
 */
export function trimMemory(log: Log, bounds?: HeapBounds): void {
  let least = 0;
  let lastMs = 0;
  const before = Array.from({ length: QUIET_LOOKS }, () => performance.eventLoopUtilization());
  setInterval(() => {
    const resident = process.memoryUsage.rss();
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before.shift());
    before.push(now);
    least = Math.min(least === 0 ? 0 : resident, least);
    if (performance.now() - lastMs < APART_MS) return;
    const { heapUsed } = process.memoryUsage();
    if (!isTrimDue(resident, least, utilization) || heapUsed > (bounds?.bytesMax ?? Infinity)) return;
    lastMs = performance.now();
    const flavor = heapUsed > (bounds?.thoroughBytesMax ?? Infinity) ? 'regular' : 'last-resort';
    collector()({ type: 'major', execution: 'sync', flavor });
    least = process.memoryUsage.rss();
    const mb = (bytes: number): number => Math.round(bytes / 1024 / 1024);
    log.debug('memory given back', { fromMb: mb(resident), toMb: mb(least), tookMs: performance.now() - lastMs });
  }, LOOK_MS).unref();
}

/** V8's own function for it. Our units have node show it from the start (--expose-gc); a context made for it takes some time. */
function collector(): NodeJS.GCFunction {
  if (globalThis.gc === undefined) {
    setFlagsFromString('--expose-gc');
    globalThis.gc = runInNewContext('gc') as NodeJS.GCFunction;
  }
  return globalThis.gc;
}
