/**
 * Every change to a mirrored volume's record. Each rule gives the next record, which counts only once a compare-and-swap has
 * stored it, or a sentence that says why not. ../mirror/README.md has the reasons; test/sim/mirror/ runs them against crashes.
 */
import {
  boardsWith,
  copyOn,
  type CopyState,
  type MirrorCopy,
  type MirrorRecord,
  type MirrorWriter,
} from './mirror-record.ts';

/** A record as it was read. */
export interface SeenRecord {
  readonly record: MirrorRecord;
  /** The store's revision at that moment. */
  readonly revision: number;
  /** RFC 3339, for `staleSince`. */
  readonly now: string;
}

/** Kept on disk beside a copy's image, so that the copies can correct a record from an old backup. */
export interface CopyNote {
  /** The highest epoch that this board has heard of. */
  readonly promised: number;
  /** The last epoch in which the copy had every acknowledged write; 0 while it is partial. */
  readonly holds: number;
  /** The writer's session in that epoch. */
  readonly session: string;
  /** Boards that had copies when the note was written. */
  readonly boards: readonly string[];
  /** On the board that wrote last: the record as it stored it last. */
  readonly record?: MirrorRecord;
}

/** The next record, or why there is none. */
export type Verdict = MirrorRecord | string;

/** A restore skips 1,000,000,000 revisions (ansible/restore.yml); a shelf takes years for half as many. */
const RESTORE_GAP = 500_000_000;
/** Lifts a person's decision above the notes of all copies, also of those that nobody could ask. */
const DECISION_LEAD = 100_000_000;
const IN_DOUBT = 'the store was restored from a backup, and the boards have not yet compared their copies';

/** Whether the record may be older than the data. Nothing but settle() and acceptLoss() may follow such a record. */
export function isInDoubt({ record, revision }: Omit<SeenRecord, 'now'>, note?: CopyNote): boolean {
  return revision - record.epoch >= RESTORE_GAP || (note?.promised ?? 0) > record.epoch;
}

/** Makes a board the writer. Only a fresh copy may; after an unclean stop it is the only fresh one from then on. */
export function open(seen: SeenRecord, writer: MirrorWriter, note: CopyNote): Verdict {
  const { record } = seen;
  if (isInDoubt(seen, note)) return IN_DOUBT;
  if (record.writer !== undefined && record.writer.board !== writer.board)
    return `it is open on ${record.writer.board}`;
  const own = copyOn(record, writer.board)?.state;
  if (own !== (record.content === 'blank' ? 'partial' : 'fresh'))
    return `the copy on ${writer.board} is ${own ?? 'gone'}, and only a fresh copy may be used`;
  const differing = record.content === 'clean' ? [] : boardsWith(record, 'fresh');
  const marked = withState(withState(record, differing, 'stale', seen.now), [writer.board], 'fresh', seen.now);
  return { ...marked, epoch: nextEpoch(seen), writer, content: 'unclean' };
}

/**
 * Without the API: the record that the last writer may continue, once every other copy has agreed (whyNoResume) and was made
 * identical. All copies must be fresh in it: a swap that calls another one fresh may have been stored after the note.
 */
export function resume(note: CopyNote | undefined): Verdict {
  const { record } = note ?? {};
  if (record === undefined) return 'this board was not the last to write to it';
  if (record.isFilling === true) return 'it is not yet filled from its backup';
  const isWhole = boardsWith(record, 'stale', 'partial').length === 0 && boardsWith(record, 'fresh').length > 1;
  return isWhole ? record : 'not all of its copies were fresh';
}

/** Why a board must not lend its copy to a writer that continues an epoch; undefined when no later writer has used it. */
export function whyNoResume(note: CopyNote | undefined, { board, resumes = 0 }: MirrorWriter): string | undefined {
  if (note === undefined || note.holds === 0 || !note.boards.includes(board)) return 'its copy is not whole';
  return note.promised <= resumes ? undefined : 'the volume has had another writer since';
}

/** The note of a copy that is lent so. Its session is no other copy's: the record may say `clean` while the copies differ. */
export function resumedNote({ promised, holds, boards }: CopyNote, unique: string): CopyNote {
  return { promised, holds, boards, session: unique };
}

/** Why a session is not the writer any more; undefined while it is, or while nobody has opened the volume that it resumed. */
export function whyFenced(seen: Omit<SeenRecord, 'now'>, writer: MirrorWriter): string | undefined {
  const { record } = seen;
  if (isInDoubt(seen)) return IN_DOUBT;
  const isResumed = writer.resumes === record.epoch && copyOn(record, writer.board)?.state === 'fresh';
  return isResumed || record.writer?.session === writer.session ? undefined : 'the volume was taken from this board';
}

/**
 * The writer's word on another board's copy. `stale` comes before the first write that is acknowledged without the copy, and
 * is stored even if the record says so already: that defeats a `fresh` which is still on its way. The first word of a
 * resumed session also puts its name into the record.
 */
export function mark(seen: SeenRecord, writer: MirrorWriter, board: string, state: CopyState): Verdict {
  const was = copyOn(seen.record, board)?.state;
  const why = whyFenced(seen, writer);
  if (why !== undefined) return why;
  if (state !== 'stale' && (was === undefined || was === 'retired')) return `${board} has no copy any more`;
  const isKept = state === 'stale' && was !== 'fresh';
  const marked = withState(seen.record, isKept ? [] : [board], state, seen.now);
  const named = { board: writer.board, session: writer.session };
  return { ...marked, epoch: nextEpoch(seen), writer: named, content: 'unclean' };
}

/**
 * Continues a session in a new process, before its first acknowledgement. The links died with the old one, and with them all
 * that it knew of the other copies. As in mark(), the swap is stored even if it changes no state.
 */
export function carryOn(seen: SeenRecord, writer: MirrorWriter): Verdict {
  const others = boardsWith(seen.record, 'fresh').filter((board) => board !== writer.board);
  return mark({ ...seen, record: withState(seen.record, others, 'stale', seen.now) }, writer, writer.board, 'fresh');
}

/** Ends a session: by the writer after its daemon has ended, or by the controller (unclean) when the writer's board is lost. */
export function release(seen: SeenRecord, writer: MirrorWriter, content: 'clean' | 'unclean'): Verdict {
  const { writer: _, ...record } = seen.record;
  return whyFenced(seen, writer) ?? { ...record, content };
}

/** Says that a copy does not count any more: its disk fails, or it is replaced. Never the last fresh one, nor the writer's. */
export function giveUp(seen: SeenRecord, board: string, state: 'stale' | 'retired'): Verdict {
  const { record } = seen;
  if (isInDoubt(seen)) return IN_DOUBT;
  if (record.writer?.board === board) return `it is open on ${board}`;
  if (!boardsWith(record, 'fresh').some((other) => other !== board)) return 'no other board has a fresh copy';
  return state === 'stale' && copyOn(record, board)?.state !== 'fresh'
    ? `the copy on ${board} is not fresh`
    : withState(record, [board], state, seen.now);
}

/** Adds an empty copy for the writer to fill. Not before there is a fresh one: its note must name every later copy. */
export function place(seen: SeenRecord, copy: Omit<MirrorCopy, 'state'>): Verdict {
  const { record } = seen;
  if (isInDoubt(seen)) return IN_DOUBT;
  if (boardsWith(record, 'fresh').length === 0) return 'there is no fresh copy to fill it from';
  if (copyOn(record, copy.board) !== undefined) return `${copy.board} has a copy already`;
  return { ...record, copies: [...record.copies, { ...copy, state: 'partial' }] };
}

/** Takes a copy out of the record: one that is deleted or lost. Never the last fresh one. */
export function remove(seen: SeenRecord, board: string): Verdict {
  const record = giveUp(seen, board, 'retired');
  return typeof record === 'string'
    ? record
    : { ...record, copies: record.copies.filter((one) => one.board !== board) };
}

/** Why a board must not let this writer at its copy; undefined when it may. */
export function whyNoLink(seen: SeenRecord, writer: MirrorWriter, board: string, note?: CopyNote): string | undefined {
  if (isInDoubt(seen, note)) return IN_DOUBT;
  if (seen.record.writer?.board !== writer.board) return `${writer.board} is not the writer`;
  const state = copyOn(seen.record, board)?.state;
  if (state !== 'partial' && (state !== 'fresh' || note === undefined)) return `its copy is ${state ?? 'gone'}`;
  return whyFenced(seen, writer);
}

/**
 * Corrects a record that is in doubt: the copy that was fresh last wins. Takes the notes of all boards, none of them writing.
 *
 * @param notes by board; null from a board that answered and has no note
 */
export function settle(seen: SeenRecord, notes: ReadonlyMap<string, CopyNote | null>): Verdict {
  const { writer: _, ...record } = seen.record;
  const boards = boardsWith(record, 'fresh', 'stale', 'partial');
  const silent = boards.filter((board) => !notes.has(board));
  if (silent.length > 0) return `${silent.join(' and ')} must say how new its copy is, and does not answer`;
  const known = boards.flatMap((board) => notes.get(board) ?? []);
  const unknown = known.flatMap((note) => note.boards).find((board) => !boards.includes(board));
  if (unknown !== undefined) return `${unknown} got a copy after the backup was made, and may have newer data`;
  const epoch = Math.max(nextEpoch(seen), ...known.map(({ promised }) => promised + 1));
  const newest = Math.max(0, ...known.map(({ holds }) => holds));
  const empty = boards.find((board) => notes.get(board) === null);
  if (empty !== undefined) return `the copy on ${empty} is gone, and may have been the newest`;
  if (newest === 0 && record.content === 'blank') return { ...record, epoch };
  const winner = boards.find((board) => newest > 0 && notes.get(board)?.holds === newest);
  if (winner === undefined) return 'no copy is whole';
  const stateOf = (board: string): CopyState =>
    board === winner ? 'fresh' : notes.get(board)?.holds === 0 ? 'partial' : 'stale';
  const marked = boards.reduce<MirrorRecord>((all, board) => withState(all, [board], stateOf(board), seen.now), record);
  return { ...marked, epoch, content: 'clean' };
}

/** A person's decision: the copy on this board is the volume from now on, and whatever it lacks is lost. */
export function acceptLoss(seen: SeenRecord, board: string): Verdict {
  const { writer: _, ...record } = seen.record;
  const state = copyOn(record, board)?.state;
  if (state === undefined || state === 'retired') return `${board} has no copy`;
  const epoch = Math.max(record.epoch + 1, seen.revision + DECISION_LEAD);
  if (record.content === 'blank') return { ...record, epoch };
  if (state === 'partial') return `the copy on ${board} is partial: it is no file system`;
  const marked = withState(
    withState(record, boardsWith(record, 'fresh'), 'stale', seen.now),
    [board],
    'fresh',
    seen.now,
  );
  return { ...marked, epoch, content: 'clean' };
}

/** The note of a copy that has every write which this record's writer has acknowledged. */
export function freshNote(record: MirrorRecord, session: string): CopyNote {
  return { ...partialNote(record), holds: record.epoch, session };
}

/** The writer's own note. */
export function writerNote(record: MirrorRecord, session: string): CopyNote {
  return { ...freshNote(record, session), record };
}

/** The note of a copy that is about to be filled or repaired. */
export function partialNote(record: MirrorRecord): CopyNote {
  return { promised: record.epoch, holds: 0, session: '', boards: boardsWith(record, 'fresh', 'stale', 'partial') };
}

function nextEpoch({ record, revision }: SeenRecord): number {
  return Math.max(record.epoch + 1, revision);
}

function withState(record: MirrorRecord, boards: readonly string[], state: CopyState, now: string): MirrorRecord {
  const copies = record.copies.map((copy) => {
    if (!boards.includes(copy.board)) return copy;
    const { staleSince = copy.state === 'fresh' ? now : undefined, ...rest } = copy;
    return { ...rest, state, ...(state === 'fresh' || staleSince === undefined ? {} : { staleSince }) };
  });
  return { ...record, copies };
}
