import type { Clock } from './clock.ts';

/** Wakes a loop that waits for changes. A ring while nobody waits ends the next wait at once. */
export class Doorbell {
  #rung = new AbortController();

  ring(): void {
    this.#rung.abort();
  }

  /** Settles after `ms`; `settleMs` after a ring, so that a burst of changes is worked on once; or when aborted. */
  async wait(
    { ms, settleMs, clock }: { readonly ms: number; readonly settleMs: number; readonly clock: Clock },
    signal: AbortSignal,
  ): Promise<void> {
    // Sleeps reject only when aborted.
    await clock.sleepMs(ms, AbortSignal.any([signal, this.#rung.signal])).catch(() => undefined);
    if (this.#rung.signal.aborted) await clock.sleepMs(settleMs, signal).catch(() => undefined);
    this.#rung = new AbortController();
  }
}
