import { boardsWith, copyOn } from '../api/mirror-record.ts';
import { type CopyNote, remove, settle } from '../api/mirror-rules.ts';
import { isDeleting } from '../api/object-facts.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { ask, type MirrorContext, type Tell } from './mirror-context.ts';
import type { Look, OwnCopy } from './own-copy.ts';
import type { RecordStore } from './record-store.ts';
import { putAway } from './trash.ts';

interface CopyFateOptions {
  readonly context: MirrorContext;
  readonly copy: OwnCopy;
  readonly store: RecordStore;
  readonly tell: Tell;
}

/** A disk may be mounted late, and its Node tells of another disk late too. */
const MISSING_MS = 60_000;
const NOTE_MS = 10_000;

/** Whether the volume is deleted and no claim holds it any more: `kubectl delete pv` on a bound one must cost no data. */
export function isDone(volume: PersistentVolume): boolean {
  return isDeleting(volume) && volume.status?.phase !== 'Bound' && volume.status?.phase !== 'Pending';
}

/** Ends this board's copy when it is deleted, replaced or missing, and corrects a record from a restored store. */
export class CopyFate {
  readonly #options: CopyFateOptions;
  #missingSinceMs: number | undefined;

  constructor(options: CopyFateOptions) {
    this.#options = options;
  }

  get isMissing(): boolean {
    return this.#missingSinceMs !== undefined;
  }

  /** For a volume that isDone(). */
  async delete({ seen, files, note }: Look): Promise<void> {
    const { context, copy, store } = this.#options;
    copy.writer?.fail({ why: 'the volume is deleted', isDisk: false });
    await copy.close();
    const own = copyOn(seen.record, context.board);
    if (seen.volume.spec?.persistentVolumeReclaimPolicy === 'Delete') {
      if (own?.state === 'fresh' && note !== undefined) await putAway(seen, own, files);
      await files.remove();
    }
    const { writer: _, ...record } = seen.record;
    await store.put(seen, { ...record, copies: record.copies.filter((one) => one !== own) });
  }

  /** Takes a copy out of the record that is replaced, or is not on the disk any more. @returns whether it did */
  async leave({ seen, files, note }: Look): Promise<boolean> {
    const { context, copy, store, tell } = this.#options;
    const { board, clock } = context;
    const state = copyOn(seen.record, board)?.state;
    const isMissing = state === 'partial' ? !(await files.hasDisk()) : note === undefined;
    this.#missingSinceMs = isMissing ? (this.#missingSinceMs ?? clock.monotonicMs()) : undefined;
    const isLost = clock.monotonicMs() - (this.#missingSinceMs ?? Infinity) >= MISSING_MS;
    if (state !== 'retired' && !isLost) return false;
    if (state !== 'retired') tell('Warning', 'CopyMissing', `the copy on ${board} is missing from its disk`);
    const record = remove(seen, board);
    if (typeof record === 'string') return false;
    await copy.close();
    await files.remove();
    await store.put(seen, record);
    this.#missingSinceMs = undefined;
    return true;
  }

  /** Asks all boards for their notes, this one too: not to be called in the keeper's turn. */
  async settle({ seen }: Look): Promise<void> {
    const { context, store, tell } = this.#options;
    const notes = new Map<string, CopyNote | null>();
    const request = { op: 'note', volume: seen.volume.metadata?.name };
    await Promise.allSettled(
      boardsWith(seen.record, 'fresh', 'stale', 'partial').map(async (board) => {
        notes.set(board, await ask(context, board, request, NOTE_MS));
      }),
    );
    const record = settle(seen, notes);
    if (typeof record === 'object') await store.put(seen, record);
    else tell('Warning', 'RecordInDoubt', `the store was restored from a backup: ${record}`);
  }
}
