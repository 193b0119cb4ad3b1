import { errorText } from '../api/error-text.ts';
import { boardsWith, type MirrorComparison } from '../api/mirror-record.ts';
import { rfc3339 } from '../api/time.ts';
import type { SeenVolume } from '../client/read-mirror.ts';
import { PIECE_BYTES, type Range } from './block-set.ts';
import { compare, type Mend, mendPiece } from './compare.ts';
import type { MirrorContext, Tell } from './mirror-context.ts';
import type { Writer } from './writer.ts';

const EVERY_MS = 30 * 86_400_000;
/** A comparison keeps the volume on this board, so none begins while its pod may be on the move. */
const SETTLED_MS = 3_600_000;

/** Decides when one volume's fresh copies are compared: once a month, and when a person asks. */
export class Comparisons {
  readonly #context: MirrorContext;
  readonly #tell: Tell;
  #running: { readonly stop: AbortController; readonly isAsked: boolean } | undefined;
  #settled = { state: '', sinceMs: 0 };

  constructor(context: MirrorContext, tell: Tell) {
    this.#context = context;
    this.#tell = tell;
  }

  get isBusy(): boolean {
    return this.#running !== undefined;
  }

  /** Whether this board is to begin one now. */
  isDue({ volume, record }: SeenVolume): boolean {
    const { board, clock } = this.#context;
    const state = `${record.epoch} ${record.writer?.board}`;
    if (state !== this.#settled.state) this.#settled = { state, sinceMs: clock.monotonicMs() };
    const fresh = boardsWith(record, 'fresh');
    if (this.isBusy || fresh.length < 2 || (record.writer?.board ?? fresh[0]) !== board) return false;
    const lastMs = Date.parse(record.compared?.time ?? volume.metadata?.creationTimestamp ?? '');
    const isSettled = clock.monotonicMs() - this.#settled.sinceMs >= SETTLED_MS;
    return record.isCompareAsked === true || (isSettled && clock.nowMs() - lastMs >= EVERY_MS);
  }

  start(writer: Writer, { record }: SeenVolume, onEnd: () => void): void {
    const stop = new AbortController();
    this.#running = { stop, isAsked: record.isCompareAsked === true };
    void this.#compare(writer, stop.signal)
      .catch((error: unknown) => this.#context.log.warn('a comparison was not finished', { error }))
      .finally(() => {
        this.#running = undefined;
        onEnd();
      });
  }

  /** Ends a monthly comparison, so that the volume can follow its pod. It begins again later. */
  giveWay(): void {
    if (this.#running?.isAsked === false) this.#running.stop.abort();
  }

  async #compare(writer: Writer, signal: AbortSignal): Promise<void> {
    const outcome: { mended: number; failure?: string } = { mended: 0 };
    try {
      const pairs = writer.others.pairs();
      if (pairs.size === 0) throw new Error('no other copy answers');
      for (const [board, pair] of pairs) {
        const mends = await compare(pair, signal);
        outcome.mended += mends.length;
        for (const mend of new Set(mends)) {
          const count = mends.filter((one) => one === mend).length;
          this.#tell('Warning', 'CopyMended', mendText(mend, count, { own: this.#context.board, other: board }));
        }
      }
    } catch (error) {
      signal.throwIfAborted();
      outcome.failure = errorText(error).slice(0, 300);
      this.#tell('Warning', 'CompareFailed', `the copies were not compared: ${outcome.failure}`);
    }
    const compared: MirrorComparison = { time: rfc3339(this.#context.clock.nowMs()), ...outcome };
    await writer.amend((record) => ({ ...record, isCompareAsked: undefined, compared }));
  }
}

/** Gives the function that writes pieces anew which the writer's disk could not read. The pod has had them from another copy. */
export function readMender(writer: Writer, tell: Tell): (range: Range) => void {
  const mending = new Set<number>();
  return ({ offset, length }) => {
    const [[other, pair] = []] = writer.others.pairs();
    if (other === undefined || pair === undefined) return;
    const boards = { own: writer.identity.board, other };
    for (let at = offset - (offset % PIECE_BYTES); at < offset + length; at += PIECE_BYTES) {
      if (mending.has(at)) continue;
      mending.add(at);
      void mendPiece(pair, at)
        .then((mend) => mend && tell('Warning', 'CopyMended', mendText(mend, 1, boards)))
        .catch((error: unknown) =>
          writer.fail({ why: `the disk of this board fails: ${errorText(error)}`, isDisk: true }),
        )
        .finally(() => mending.delete(at));
    }
  };
}

function mendText(mend: Mend, mebibytes: number, { own, other }: { own: string; other: string }): string {
  if (mend === 'they differed')
    return `${mebibytes} MiB differed between ${own} and ${other} without a disk error: the copy on ${own} was kept. Check the app's data`;
  const [bad, good] = mend === 'ours was unreadable' ? [own, other] : [other, own];
  return `${mebibytes} MiB could not be read on ${bad}, and were written anew from ${good}: that disk may be failing`;
}
