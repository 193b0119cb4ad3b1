import type { Range } from './block-set.ts';
import { ask, type MirrorContext } from './mirror-context.ts';
import { NbdClient } from './nbd-client.ts';
import type { Link } from './peer-copy.ts';

/** After so long without a reply, the board is asked whether it is there. */
const SLOW_MS = 2_000;
/** A board that is there answers within this. */
export const PING_MS = 3_000;
/** A card may stall for seconds; one that takes longer holds the volume up for nothing. */
const STUCK_MS = 30_000;
const WORK_MS = 60_000;

/** The writer's connection to another board's copy. It ends when that board falls silent; at rest it sends nothing. */
export class PeerLink implements Link {
  readonly ended: Promise<Error>;
  /** The session in the copy's note when it was linked. */
  readonly session: string;
  readonly #context: MirrorContext;
  readonly #board: string;
  readonly #names: { readonly volume: string; readonly link: string };
  readonly #nbd: NbdClient;
  #isWatching = false;

  /** @throws Error when the board does not answer, or refuses */
  static async open(
    context: MirrorContext,
    board: string,
    request: { readonly volume: string; readonly session: string; readonly bytes: number; readonly resumes?: number },
  ): Promise<PeerLink> {
    await ask(context, board, { op: 'ping', volume: request.volume }, PING_MS);
    const { result, socket } = await context.call(board, { op: 'link', ...request }, WORK_MS);
    const { link, session } = result as { link: string; session: string };
    return new PeerLink(
      context,
      board,
      { volume: request.volume, link },
      session,
      new NbdClient(socket, request.bytes),
    );
  }

  private constructor(
    context: MirrorContext,
    board: string,
    names: { readonly volume: string; readonly link: string },
    session: string,
    nbd: NbdClient,
  ) {
    this.#context = context;
    this.#board = board;
    this.#names = names;
    this.#nbd = nbd;
    this.session = session;
    this.ended = nbd.ended;
  }

  read(offset: number, length: number): Promise<Buffer> {
    return this.#watched(this.#nbd.read(offset, length));
  }

  write(offset: number, data: Buffer, isDurable = false): Promise<void> {
    return this.#watched(this.#nbd.write(offset, data, isDurable));
  }

  flush(): Promise<void> {
    return this.#watched(this.#nbd.flush());
  }

  /** The copy's own pieceHashes(). */
  async hashes(range: Range): Promise<readonly string[]> {
    return this.#ask({ op: 'hashes', ...range });
  }

  /** Has the board note that its copy has every write that was acknowledged up to this epoch. */
  async noteFresh(epoch: number): Promise<void> {
    await this.#ask({ op: 'fresh', epoch });
  }

  close(): void {
    this.#nbd.close();
  }

  async #ask<T>(request: object, timeoutMs = WORK_MS): Promise<T> {
    return ask(this.#context, this.#board, { ...request, ...this.#names }, timeoutMs);
  }

  #watched<T>(request: Promise<T>): Promise<T> {
    if (!this.#isWatching) void this.#watch().catch((error: Error) => this.#nbd.close(error));
    return request;
  }

  /** Runs while requests wait. @throws Error when the link is to be given up */
  async #watch(): Promise<void> {
    this.#isWatching = true;
    const { signal } = new AbortController();
    for (let silentMs = 0; this.#nbd.waiting > 0;) {
      const { answered } = this.#nbd;
      const isSilent = (): boolean => this.#nbd.answered === answered;
      await this.#context.clock.sleepMs(SLOW_MS, signal);
      silentMs = isSilent() ? silentMs + SLOW_MS : 0;
      if (silentMs >= STUCK_MS) throw new Error(`its disk has not answered for ${STUCK_MS / 1000} s`);
      if (silentMs === 0) continue;
      await this.#ask({ op: 'ping' }, PING_MS).catch((error: unknown) => {
        if (isSilent()) throw error;
      });
    }
    this.#isWatching = false;
  }
}
