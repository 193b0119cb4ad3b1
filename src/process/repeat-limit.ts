interface Repeated {
  saidMs: number;
  /** Not said again before this has passed. */
  intervalMs: number;
  /** Times since it was last said. */
  unsaid: number;
}

/** A line that goes on repeating is said again after this, then after twice as long each time. */
const INTERVAL_MS_MIN = 10_000;
const INTERVAL_MS_MAX = 10 * 60_000;
/** How many different lines are remembered; beyond it, some may be logged too often. */
const LINES_MAX = 500;

/** Lets a line through the first time and then ever more rarely, so that what fails for days does not fill the card. */
export class RepeatLimit {
  /** The one that was said longest ago comes first. */
  readonly #lines = new Map<string, Repeated>();

  /**
   * How often the line came unsaid since it was last said; undefined when it is not to be said now.
   *
   * @param nowMs from a clock that does not go back
   */
  admit(line: string, nowMs: number): number | undefined {
    const known = this.#lines.get(line);
    if (known !== undefined && nowMs - known.saidMs < known.intervalMs) {
      known.unsaid += 1;
      return undefined;
    }
    // A line that stayed away for that long again counts as new.
    const isNew = known === undefined || nowMs - known.saidMs >= 2 * known.intervalMs;
    const intervalMs = isNew ? INTERVAL_MS_MIN : Math.min(2 * known.intervalMs, INTERVAL_MS_MAX);
    this.#lines.delete(line);
    this.#lines.set(line, { saidMs: nowMs, intervalMs, unsaid: 0 });
    const [oldest] = this.#lines.keys();
    if (this.#lines.size > LINES_MAX && oldest !== undefined) this.#lines.delete(oldest);
    return known?.unsaid ?? 0;
  }
}
