/** One tick of Raft's clock in the store. */
export const TICK_MS = 50;
/** A leader speaks every 200 ms: a store at rest does little else, and a heartbeat may still be 300 ms late. */
export const HEARTBEAT_TICKS = 4;
/**
 * 500 to 1000 ms (Raft draws up to twice the timeout): a leader that falls silent is replaced within some 0.8 s. One whose
 * process dies is replaced sooner, see RaftLoop.leaderLost.
 */
export const ELECTION_TICKS_MIN = 10;
/** 5 to 10 s: what a card with a stalled flash needs, and what the cluster's clients bear. */
const ELECTION_TICKS_MAX = 100;

/** A bound that a duration rarely exceeds: recent mean plus four mean deviations, as TCP reckons (RFC 6298 section 2). */
class Estimate {
  meanMs = 0;
  #deviationMs = 0;
  #isFirst = true;

  observe(ms: number): void {
    if (this.#isFirst) {
      this.#isFirst = false;
      this.meanMs = ms;
      this.#deviationMs = ms / 2;
      return;
    }
    this.#deviationMs += (Math.abs(ms - this.meanMs) - this.#deviationMs) / 4;
    this.meanMs += (ms - this.meanMs) / 8;
  }

  get ms(): number {
    return this.meanMs + 4 * this.#deviationMs;
  }
}

/**
 * How long to wait for a leader, from what writes and messages really take:
 * with a timeout shorter than a vote takes, no election would ever end.
 */
export class AdaptiveTimeouts {
  readonly #flush = new Estimate();
  readonly #roundTrip = new Estimate();

  /** Notes how long a flush of the disk took. */
  flushed(ms: number): void {
    this.#flush.observe(ms);
  }

  /**
   * Notes how long after the last heartbeat an answer came. Later than the next was due, it is this member that stood still.
   * That must not count: it has lost the lead by it, and measures no more, so it would hold up the next election.
   */
  answered(ms: number): void {
    if (ms <= HEARTBEAT_TICKS * TICK_MS) this.#roundTrip.observe(ms);
  }

  /**
   * An election rarely takes longer: the candidate's own vote must be durable, then others', and two messages go.
   * Two flushes in a row are hardly ever both slow.
   */
  get electionMs(): number {
    return this.#flush.meanMs + this.#flush.ms + 2 * this.#roundTrip.ms;
  }

  /** Ticks without a leader after which to campaign. */
  get electionTicks(): number {
    const ticks = Math.ceil(this.electionMs / TICK_MS);
    return Math.min(ELECTION_TICKS_MAX, Math.max(ELECTION_TICKS_MIN, ticks));
  }

  /** A flush rarely takes longer, in milliseconds. */
  get flushMs(): number {
    return this.#flush.ms;
  }
}
