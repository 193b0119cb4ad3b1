import type { Clock } from '../../process/clock.ts';
import { pause } from '../../process/pause.ts';
import { probeTcp, type ProbeResult } from '../../wire/tcp-probe.ts';

export interface PeerWatchOptions {
  readonly port: number;
  readonly clock: Clock;
  /** Told when a board is found dead, or alive again. */
  readonly onChange: (board: string, isAlive: boolean) => void;
  readonly probe?: (address: string, port: number, timeoutMs: number) => Promise<ProbeResult>;
}

/** Between two looks at a board, and after one that failed. */
const LOOK_MS = 500;
const LOOK_AGAIN_MS = 50;
const LOOK_TIMEOUT_MS = 200;
/** Looks in a row that must fail: one lost packet is no pulled plug. */
const SILENT_MIN = 3;
/** A board whose agent starts again refuses for a while; its kernel answers for the addresses meanwhile. */
const RESTART_MS = 20_000;

interface Peer {
  address: string;
  isAlive: boolean;
  /** Whether it has ever answered: one that runs an older release never will. */
  hasAnswered: boolean;
  silent: number;
  refusingSinceMs: number | undefined;
}

/** Looks whether other boards live, twice a second each, by a TCP connection that is closed at once. */
export class PeerWatch {
  readonly #options: PeerWatchOptions;
  readonly #peers = new Map<string, Peer>();
  #wake = new AbortController();

  constructor(options: PeerWatchOptions) {
    this.#options = options;
  }

  /** Sets the boards to look at, by name, with their addresses. A new one counts as alive until looked at. */
  follow(boards: ReadonlyMap<string, string>): void {
    for (const name of this.#peers.keys()) if (!boards.has(name)) this.#peers.delete(name);
    for (const [name, address] of boards) {
      const peer = this.#peers.get(name);
      if (peer?.address === address) continue;
      this.#peers.set(name, { address, isAlive: true, hasAnswered: false, silent: 0, refusingSinceMs: undefined });
      this.#wake.abort();
    }
  }

  isAlive(board: string): boolean {
    return this.#peers.get(board)?.isAlive ?? true;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    while (!signal.aborted) {
      this.#wake = new AbortController();
      await Promise.all(Array.from(this.#peers, async ([name, peer]) => this.#look(name, peer)));
      const isUnsure = this.#peers.values().some(({ isAlive, silent }) => isAlive && silent > 0);
      const pauseMs = this.#peers.size === 0 ? 2 ** 30 : isUnsure ? LOOK_AGAIN_MS : LOOK_MS;
      await pause(clock, pauseMs, AbortSignal.any([signal, this.#wake.signal]));
    }
  }

  async #look(name: string, peer: Peer): Promise<void> {
    const { port, clock, onChange, probe = probeTcp } = this.#options;
    const result = await probe(peer.address, port, LOOK_TIMEOUT_MS);
    const nowMs = clock.monotonicMs();
    peer.silent = result === 'silent' ? peer.silent + 1 : 0;
    peer.refusingSinceMs = result === 'refuses' ? (peer.refusingSinceMs ?? nowMs) : undefined;
    peer.hasAnswered ||= result === 'answers';
    const isAlive = result === 'answers' || (peer.isAlive && !isGone(peer, nowMs));
    if (isAlive === peer.isAlive || this.#peers.get(name) !== peer) return;
    peer.isAlive = isAlive;
    onChange(name, isAlive);
  }
}

function isGone({ silent, refusingSinceMs, hasAnswered }: Peer, nowMs: number): boolean {
  if (refusingSinceMs !== undefined) return nowMs - refusingSinceMs >= (hasAnswered ? RESTART_MS : 0);
  return silent >= SILENT_MIN;
}
