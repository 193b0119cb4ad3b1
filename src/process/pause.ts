import type { Clock } from './clock.ts';

/** Sleeps for `ms`, or until the signal is aborted. Never rejects: the caller's loop looks at the signal. */
export function pause(clock: Pick<Clock, 'sleepMs'>, ms: number, signal: AbortSignal): Promise<void> {
  return clock.sleepMs(ms, signal).catch(() => undefined);
}
