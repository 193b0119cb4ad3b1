import { backoffMs } from './backoff.ts';
import type { Clock } from './clock.ts';

interface HesitationTimes {
  readonly firstMs: number;
  readonly maxMs: number;
  /** Time without an act after which the reflex is quick again. */
  readonly calmMs: number;
}

/** Makes a reflex back off: no wait at first, then twice the wait for each act that follows soon after the last. */
export class Hesitation {
  readonly #clock: Clock;
  readonly #times: HesitationTimes;
  #acts = 0;
  #actedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, times: HesitationTimes) {
    this.#clock = clock;
    this.#times = times;
  }

  /** How long the evidence must last before the reflex acts again. */
  get ms(): number {
    return backoffMs(this.#recentActs(), this.#times.firstMs, this.#times.maxMs);
  }

  acted(): void {
    this.#acts = this.#recentActs() + 1;
    this.#actedMs = this.#clock.monotonicMs();
  }

  #recentActs(): number {
    return this.#clock.monotonicMs() - this.#actedMs < this.#times.calmMs ? this.#acts : 0;
  }
}
