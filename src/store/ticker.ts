import type { Environment } from '../host/environment.ts';
import { ELECTION_TICKS_MIN, HEARTBEAT_TICKS, TICK_MS } from './adaptive-timeouts.ts';

/** The member whose clock a ticker is. */
export interface TickerOwner {
  /** `alone` is a leader without other members. */
  role(): 'alone' | 'leader' | 'other';
  tick(count: number): void;
}

/** A follower that sleeps this long hears at least one heartbeat meanwhile. */
const FOLLOWER_TICKS = HEARTBEAT_TICKS + 1;
/** Ticks that are made up for never start an election: a process that stood still has not read its sockets yet. */
const LATE_TICKS_MAX = ELECTION_TICKS_MIN - 2;

/**
 * Raft's clock, with few wake-ups. While leader and followers hear each other, a member wakes once for each heartbeat. After
 * any silence it makes up for the ticks that it slept through, and wakes for each one.
 */
export class Ticker {
  readonly #environment: Environment;
  readonly #owner: TickerOwner;
  /** Ticks between two wake-ups; 0 while stopped. */
  #pace = 0;
  #end = (): void => undefined;
  #hasHeard = false;
  #heardMs = 0;
  #ticksSinceHeard = 0;

  constructor(environment: Environment, owner: TickerOwner) {
    this.#environment = environment;
    this.#owner = owner;
  }

  start(): void {
    this.#setPace(1);
  }

  stop(): void {
    this.#end();
    this.#pace = 0;
  }

  /** A follower has heard its leader, or a leader one of its followers. */
  heard(): void {
    this.#hasHeard = true;
    this.#heardMs = this.#environment.monotonicMs();
    this.#ticksSinceHeard = 0;
  }

  /** The role or the leader has changed. */
  hurry(): void {
    this.#hasHeard = false;
    if (this.#pace > 0) this.#setPace(1);
  }

  #wake(): void {
    const role = this.#owner.role();
    const count = role !== 'other' || this.#pace === 1 ? this.#pace : this.#sleptTicks();
    const isCalm = this.#hasHeard || role === 'alone';
    this.#hasHeard = false;
    this.#ticksSinceHeard += count;
    this.#setPace(isCalm ? (role === 'other' ? FOLLOWER_TICKS : HEARTBEAT_TICKS) : 1);
    this.#owner.tick(count);
  }

  #sleptTicks(): number {
    if (this.#hasHeard) return 1;
    const silentTicks = Math.floor((this.#environment.monotonicMs() - this.#heardMs) / TICK_MS);
    return Math.max(1, Math.min(silentTicks, LATE_TICKS_MAX) - this.#ticksSinceHeard);
  }

  #setPace(ticks: number): void {
    if (ticks === this.#pace) return;
    this.#end();
    this.#pace = ticks;
    this.#end = this.#environment.every(ticks * TICK_MS, () => this.#wake());
  }
}
