import { backoffMs } from '../../process/backoff.ts';

/** After the first failure; doubled by each that follows. */
const FIRST_DELAY_MS = 1_000;
/** As a container's that crashes. */
const DELAY_MAX_MS = 300_000;

interface Failures {
  readonly count: number;
  /** When this time comes, the next try may begin; what fails before it belongs to the same round. */
  readonly untilMs: number;
}

/**
 * How long to leave what fails as soon as it is tried: a pod that its board refuses would else be made anew several times
 * a second, for ever, each time a write to every control board's card.
 */
export class FailureBackoff {
  readonly #failures = new Map<string, Failures>();

  /**
   * Notes a failure. Gives how long to wait; undefined when this round has been noted already.
   * @param key of what fails together: an owner and its template, or one place of its
   */
  failed(key: string, nowMs: number): number | undefined {
    this.#forgetOld(nowMs);
    const before = this.#failures.get(key);
    if (before !== undefined && nowMs < before.untilMs) return undefined;
    const count = (before?.count ?? 0) + 1;
    const delayMs = backoffMs(count, FIRST_DELAY_MS, DELAY_MAX_MS);
    this.#failures.set(key, { count, untilMs: nowMs + delayMs });
    return delayMs;
  }

  /** 0 when it may be tried at once. */
  waitMs(key: string, nowMs: number): number {
    return Math.max(0, (this.#failures.get(key)?.untilMs ?? 0) - nowMs);
  }

  /** What has not failed for twice the longest delay begins anew. */
  #forgetOld(nowMs: number): void {
    for (const [key, { untilMs }] of this.#failures) if (untilMs + 2 * DELAY_MAX_MS < nowMs) this.#failures.delete(key);
  }
}
