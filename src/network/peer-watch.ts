import type { Clock } from '../process/clock.ts';
import { Hesitation } from '../process/hesitation.ts';
import type { Log } from '../process/log.ts';
import { pause, pauseInStep } from '../process/pause.ts';
import { createQuietProbe } from '../wire/quiet-probe.ts';
import type { ProbeResult } from '../wire/tcp-probe.ts';

export interface PeerWatchOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly probe?: (address: string, port: number, timeoutMs: number) => Promise<ProbeResult>;
}

/** Open on a board that answers for addresses. It says nothing: that it takes connections is what others want to know. */
export const LIFE_PORT = 10_253;

/** Between two looks at a board, and after one that failed. */
const LOOK_MS = 500;
const LOOK_AGAIN_MS = 50;
const LOOK_TIMEOUT_MS = 200;
/** With many boards to look at, a round takes this long for each: the looks of a second stay bounded. */
const LOOK_EACH_MS = 50;
/** Looks in a row that must fail: one lost packet is no pulled plug. */
const SILENT_MIN = 3;
/** A board whose agent starts again refuses for a while; its kernel answers for the addresses meanwhile. */
const RESTART_MS = 20_000;
/** A board that answers again within this time was never off, only slow or on a bad link. It gets more time from then on. */
const FALSE_ALARM_MS = 3_000;
const AFTER_FALSE_ALARM = { firstMs: 1_000, maxMs: 8_000, calmMs: 60_000 } as const;

interface Peer {
  readonly address: string;
  /** Whether its agent runs, or has run a moment ago. */
  isAlive: boolean;
  /** Whether not even its kernel answers. */
  isSilent: boolean;
  /** Whether it has ever answered: one that runs an older release never will. */
  hasAnswered: boolean;
  /** Looks in a row without an answer, and when the first of them ended. */
  silent: number;
  silentSinceMs: number;
  /** When it was found silent last. */
  foundSilentMs: number;
  refusingSinceMs: number | undefined;
  readonly falseAlarms: Hesitation;
}

/**
 * Looks whether other boards live, twice a second each, by a TCP connection that is closed at once. A kernel answers that
 * however busy its board is.
 */
export class PeerWatch {
  readonly #options: PeerWatchOptions;
  readonly #probe: NonNullable<PeerWatchOptions['probe']>;
  readonly #peers = new Map<string, Peer>();
  /** Addresses by board, for each part that asked. */
  readonly #wanted = new Map<string, ReadonlyMap<string, string>>();
  readonly #listeners = new Set<() => void>();
  #wake = new AbortController();

  constructor(options: PeerWatchOptions) {
    this.#options = options;
    this.#probe = options.probe ?? createQuietProbe(options.clock);
  }

  /** Sets the boards that one part wants looked at, by name, with their addresses. A new one counts as alive until looked at. */
  follow(boards: ReadonlyMap<string, string>, part: string): void {
    this.#wanted.set(part, boards);
    const all = new Map([...this.#wanted.values()].flatMap((some) => [...some]));
    let isChanged = false;
    for (const [name, { address, isSilent }] of this.#peers) {
      if (all.get(name) === address) continue;
      this.#peers.delete(name);
      isChanged ||= isSilent;
    }
    for (const [name, address] of all) {
      if (this.#peers.has(name)) continue;
      const falseAlarms = new Hesitation(this.#options.clock, AFTER_FALSE_ALARM);
      const unseen = { silent: 0, silentSinceMs: 0, foundSilentMs: 0, refusingSinceMs: undefined };
      this.#peers.set(name, { address, isAlive: true, isSilent: false, hasAnswered: false, ...unseen, falseAlarms });
      this.#wake.abort();
    }
    if (isChanged) this.#tell();
  }

  /** Tells when a board is found dead, or alive again. Returns how to stop it. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Whether the board's agent can answer for addresses. */
  isAlive(board: string): boolean {
    return this.#peers.get(board)?.isAlive ?? true;
  }

  /** Whether the board is off or cut off. One whose agent alone is away is not: its pods run on. */
  isSilent(board: string): boolean {
    return this.#peers.get(board)?.isSilent ?? false;
  }

  /** Whether boards are looked at and none answered its last look. Then the fault may be this board's own. */
  hearsNobody(): boolean {
    return this.#peers.size > 0 && this.#peers.values().every(({ hasAnswered, silent }) => !hasAnswered || silent > 0);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    while (!signal.aborted) {
      this.#wake = new AbortController();
      await Promise.all(Array.from(this.#peers, async ([name, peer]) => this.#look(name, peer)));
      const isUnsure = this.#peers.values().some(({ isSilent, silent }) => !isSilent && silent > 0);
      const usualMs = Math.max(LOOK_MS, this.#peers.size * LOOK_EACH_MS);
      const woken = AbortSignal.any([signal, this.#wake.signal]);
      if (isUnsure) await pause(clock, LOOK_AGAIN_MS, woken);
      else await pauseInStep(clock, this.#peers.size === 0 ? 2 ** 30 : usualMs, woken);
    }
  }

  async #look(name: string, peer: Peer): Promise<void> {
    const { clock, log } = this.#options;
    const result = await this.#probe(peer.address, LIFE_PORT, LOOK_TIMEOUT_MS);
    const { isAlive, isSilent } = peer;
    note(peer, result, clock.monotonicMs());
    if ((isAlive === peer.isAlive && isSilent === peer.isSilent) || this.#peers.get(name) !== peer) return;
    const news = peer.isAlive ? 'a board answers again' : 'a board does not answer';
    log.info(news, { board: name, result });
    this.#tell();
  }

  #tell(): void {
    for (const listener of this.#listeners) listener();
  }
}

/** Takes in the result of one look. */
function note(peer: Peer, result: ProbeResult, nowMs: number): void {
  peer.silent = result === 'silent' ? peer.silent + 1 : 0;
  if (peer.silent === 1) peer.silentSinceMs = nowMs;
  peer.refusingSinceMs = result === 'refuses' ? (peer.refusingSinceMs ?? nowMs) : undefined;
  peer.hasAnswered ||= result === 'answers';
  if (peer.isSilent && result === 'answers' && nowMs - peer.foundSilentMs < FALSE_ALARM_MS) peer.falseAlarms.acted();
  // A board that was silent and now refuses has just booted: its pods do not run yet.
  if (result === 'answers' || (result === 'refuses' && !peer.hasAnswered)) peer.isSilent = false;
  else if (!peer.isSilent && peer.silent >= SILENT_MIN && nowMs - peer.silentSinceMs >= peer.falseAlarms.ms) {
    peer.isSilent = true;
    peer.foundSilentMs = nowMs;
  }
  const refusingMs = nowMs - (peer.refusingSinceMs ?? Infinity);
  const isGone = peer.isSilent || refusingMs >= (peer.hasAnswered ? RESTART_MS : 0);
  peer.isAlive = result === 'answers' || (peer.isAlive && !isGone);
}
