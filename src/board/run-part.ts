import { flushCompileCache } from 'node:module';
import { systemClock } from '../process/clock.ts';
import { createLog, type Log } from '../process/log.ts';
import { scaleHeap } from './memory-limits.ts';
import { type HeapBounds, trimMemory } from './memory-trim.ts';
import { feedWatchdog } from './watchdog.ts';

/** When a part's code has been loaded and used; later also the code that waits for its need, as for a certificate. */
const LOADED_MS = [20_000, 120_000] as const;

/** The store's peers count on it: its heap is tidied up only as far as that takes less time than a heartbeat may be late. */
const HEAP_BOUNDS: Readonly<Partial<Record<string, HeapBounds>>> = {
  store: { thoroughBytesMax: 24 * 1024 * 1024, bytesMax: 64 * 1024 * 1024 },
};

/**
 * Runs a part of a board until it is done, or until SIGTERM or SIGINT ends it in good order. What it throws is said in one
 * line and makes the exit code 1: systemd starts it again.
 */
export async function runPart(name: string, run: (log: Log, signal: AbortSignal) => Promise<void>): Promise<void> {
  await scaleHeap();
  const log = createLog(name);
  trimMemory(log, HEAP_BOUNDS[name]);
  const stop = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => stop.abort());
  void feedWatchdog(systemClock, log, stop.signal);
  // Compiled code is kept on disk at a clean exit only, which a pulled plug is not. The next start takes half the time and
  // some 20 MB less with it.
  for (const ms of LOADED_MS) setTimeout(() => flushCompileCache(), ms).unref();
  try {
    await run(log, stop.signal);
    process.exitCode = 0;
  } catch (error) {
    if (!stop.signal.aborted) {
      for (const cause of error instanceof AggregateError ? error.errors : [error])
        log.error('ended by a failure', { error: cause as unknown });
      process.exitCode = 1;
    }
  }
  // Nothing is left to be done; a socket that somebody forgot must not keep the process.
  process.exit();
}
