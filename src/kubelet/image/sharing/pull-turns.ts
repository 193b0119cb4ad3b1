import type { Clock } from '../../../process/clock.ts';
import type { BoardLink } from '../../../wire/board-link.ts';

/** A board's dealings with one image name: it waits for its turn, pulls, or has just pulled. */
type PullState = 'none' | 'waiting' | 'pulling' | 'pulled';

export const TURN_PATH = '/images/turn/';
export const TURN_HEADER = 'bramble-pull';
/** A first handshake with a busy Pi takes a second or two. */
const ASK_MS = 2_500;
const AGAIN_MS = 1_000;
/** A board whose pull hangs holds the others up no longer. */
const WAIT_MS_MAX = 300_000;
const PULLED_MS = 60_000;
/** Each is asked for each layer. Larger clusters have a registry of their own. */
const BOARDS_MAX = 16;

/** Lets one board go first when several want an image at once, as for a DaemonSet: the others then fetch from it. */
export class PullTurns {
  readonly #link: BoardLink;
  readonly #own: string;
  readonly #clock: Clock;
  #now: { readonly name: string; readonly state: PullState } | undefined;
  readonly #pulledMs = new Map<string, number>();

  constructor(link: BoardLink, own: string, clock: Clock) {
    this.#link = link;
    this.#own = own;
    this.#clock = clock;
  }

  stateOf(name: string): PullState {
    if (this.#now?.name === name) return this.#now.state;
    return this.#clock.monotonicMs() - (this.#pulledMs.get(name) ?? -Infinity) < PULLED_MS ? 'pulled' : 'none';
  }

  /** Runs `pull` in this board's turn, with the boards that answer. One call at a time. */
  async run<T>(name: string, pull: (boards: readonly string[]) => Promise<T>, signal: AbortSignal): Promise<T> {
    try {
      // Set before asking, so that of two boards at least one sees the other.
      this.#now = { name, state: 'waiting' };
      const boards = await this.#wait(name, signal);
      this.#now = { name, state: 'pulling' };
      const result = await pull(boards);
      for (const old of this.#pulledMs.keys()) if (this.stateOf(old) === 'none') this.#pulledMs.delete(old);
      this.#pulledMs.set(name, this.#clock.monotonicMs());
      return result;
    } finally {
      this.#now = undefined;
    }
  }

  async #wait(name: string, signal: AbortSignal): Promise<readonly string[]> {
    const endMs = this.#clock.monotonicMs() + WAIT_MS_MAX;
    let boards = this.#link.boards().toSorted().slice(0, BOARDS_MAX);
    for (;;) {
      const states = new Map(await Promise.all(boards.map(async (board) => this.#ask(board, name, signal))));
      boards = boards.filter((board) => states.get(board) !== undefined);
      const isAhead = (board: string): boolean =>
        states.get(board) === 'pulling' || (states.get(board) === 'waiting' && board < this.#own);
      const done = boards.filter((board) => states.get(board) === 'pulled');
      if (done.length > 0 || !boards.some(isAhead) || this.#clock.monotonicMs() > endMs)
        return [...new Set([...done, ...boards])];
      await this.#clock.sleepMs(AGAIN_MS, signal);
    }
  }

  /** No state for a board that is silent, or does not share images. */
  async #ask(board: string, name: string, signal: AbortSignal): Promise<[board: string, state: unknown]> {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(ASK_MS)]);
    const response = await this.#link.get(board, TURN_PATH + encodeURIComponent(name), limited).catch(() => undefined);
    return [board, response?.resume().headers[TURN_HEADER]];
  }
}
