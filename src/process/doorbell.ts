import type { Clock } from './clock.ts';
import { pause } from './pause.ts';

/** Wakes a loop that waits for changes. A ring while nobody waits ends the next wait at once. */
export class Doorbell {
  #rung = new AbortController();

  /** Whether the next wait will end at once. */
  get hasRung(): boolean {
    return this.#rung.signal.aborted;
  }

  ring(): void {
    this.#rung.abort();
  }

  /** Settles after `ms`; `settleMs` after a ring, so that a burst of changes is worked on once; or when aborted. */
  async wait(
    { ms, settleMs, clock }: { readonly ms: number; readonly settleMs: number; readonly clock: Clock },
    signal: AbortSignal,
  ): Promise<void> {
    await pause(clock, ms, AbortSignal.any([signal, this.#rung.signal]));
    if (this.#rung.signal.aborted) await pause(clock, settleMs, signal);
    this.#rung = new AbortController();
  }
}
