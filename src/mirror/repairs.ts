import { errorText } from '../api/error-text.ts';
import { boardsWith, type MirrorRecord } from '../api/mirror-record.ts';
import { backoffMs } from '../process/backoff.ts';
import { pause } from '../process/pause.ts';
import { ask, type MirrorContext, type Tell } from './mirror-context.ts';
import { PING_MS } from './peer-link.ts';
import type { Writer } from './writer.ts';

const AGAIN_MS = { first: 2_000, max: 10 * 60_000 } as const;
const FILL_MS = 20_000;
const LOOK_MS = 250;

/** Decides when one volume's other copies are repaired: when their board answers, and ever later after failures. */
export class Repairs {
  readonly #context: MirrorContext;
  readonly #volume: string;
  readonly #tell: Tell;
  readonly #running = new Map<string, Promise<void>>();
  readonly #failed = new Map<string, { readonly count: number; readonly untilMs: number }>();

  constructor(context: MirrorContext, volume: string, tell: Tell) {
    this.#context = context;
    this.#volume = volume;
    this.#tell = tell;
  }

  get isBusy(): boolean {
    return this.#running.size > 0;
  }

  /** Waits for a new volume's other copies, so that it is mirrored from its first write on; gives up on a slow board. */
  async fill(writer: Writer, record: MirrorRecord, onEnd: () => void): Promise<void> {
    const { board: own, clock } = this.#context;
    const signal = AbortSignal.timeout(FILL_MS);
    const isFilled = (): boolean => record.copies.every(({ board }) => board === own || writer.others.requires(board));
    while (!isFilled() && writer.failure === undefined && !signal.aborted && this.#failed.size === 0) {
      for (const board of await this.due(record)) this.start(writer, board, onEnd);
      await pause(clock, LOOK_MS, signal);
    }
  }

  /** Boards whose copies need a repair and could have it now. Costs no write to the store. */
  async due(record: MirrorRecord): Promise<readonly string[]> {
    const nowMs = this.#context.clock.monotonicMs();
    const wanting = boardsWith(record, 'stale', 'partial').filter(
      (board) =>
        board !== this.#context.board && !this.#running.has(board) && nowMs >= (this.#failed.get(board)?.untilMs ?? 0),
    );
    const answers = await Promise.allSettled(
      wanting.map(async (board) => ask(this.#context, board, { op: 'ping', volume: this.#volume }, PING_MS)),
    );
    return wanting.filter((_, index) => answers[index]?.status === 'fulfilled');
  }

  /** Begins a repair, unless one is under way. */
  start(writer: Writer, board: string, onEnd: () => void): void {
    if (this.#running.has(board) || writer.others.requires(board)) return;
    const repair = this.#repair(writer, board).finally(() => {
      this.#running.delete(board);
      onEnd();
    });
    this.#running.set(board, repair);
  }

  async #repair(writer: Writer, board: string): Promise<void> {
    const { clock, log } = this.#context;
    try {
      const bytes = await writer.others.repair(board);
      this.#failed.delete(board);
      log.info('a copy is fresh', { volume: this.#volume, board, sentBytes: bytes });
      this.#tell('Normal', 'CopyFresh', `the copy on ${board} is fresh: ${Math.ceil(bytes / 2 ** 20)} MiB were sent`);
    } catch (error) {
      const count = (this.#failed.get(board)?.count ?? 0) + 1;
      this.#failed.set(board, { count, untilMs: clock.monotonicMs() + backoffMs(count, AGAIN_MS.first, AGAIN_MS.max) });
      log.warn('a copy was not repaired', { volume: this.#volume, board, error });
      this.#tell('Warning', 'CopyNotRepaired', `the copy on ${board} was not repaired: ${errorText(error)}`);
    }
  }
}
