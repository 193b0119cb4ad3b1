import type { Clock } from './clock.ts';

/** Sleeps for `ms`, or until the signal is aborted. Never rejects: the caller's loop looks at the signal. */
export function pause(clock: Pick<Clock, 'sleepMs'>, ms: number, signal: AbortSignal): Promise<void> {
  return clock.sleepMs(ms, signal).catch(() => undefined);
}

/** A timer may fire this much before its time. */
const EARLY_MS = 5;

/**
 * As `pause`, but until the next multiple of `periodMs` on the clock. Loops that poll thus wake their process together, and
 * a wake-up costs more than most of their work.
 */
export function pauseInStep(
  clock: Pick<Clock, 'sleepMs' | 'monotonicMs'>,
  periodMs: number,
  signal: AbortSignal,
): Promise<void> {
  return pause(clock, untilStepMs(clock, periodMs), signal);
}

/** How long `pauseInStep` would sleep. */
export function untilStepMs(clock: Pick<Clock, 'monotonicMs'>, periodMs: number): number {
  const nowMs = clock.monotonicMs();
  return Math.ceil(nextStepMs(nowMs + EARLY_MS, periodMs) - nowMs);
}

/** The first multiple of `periodMs` after `timeMs`. */
export function nextStepMs(timeMs: number, periodMs: number): number {
  return (Math.floor(timeMs / periodMs) + 1) * periodMs;
}
