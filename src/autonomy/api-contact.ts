import type { Clock } from '../process/clock.ts';

/** More than two renewals of the board's Lease. */
const AWAY_MS = 10_000;

/** Knows whether the API serves this board, by the answers that only a store with a majority can give. */
export class ApiContact {
  readonly #clock: Clock;
  #heardMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True from the start until the first such answer. */
  get isAway(): boolean {
    return this.#clock.monotonicMs() - this.#heardMs > AWAY_MS;
  }

  heard(): void {
    this.#heardMs = this.#clock.monotonicMs();
  }
}
