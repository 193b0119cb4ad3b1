import { MemoryStorage } from '../raft/memory-storage.ts';
import type { Entry, Index, Term } from '../raft/entry.ts';
import { entrySize } from '../raft/entry.ts';
import type { ConfState, Snapshot } from '../raft/snapshot.ts';
import type { HardState, Storage } from '../raft/storage.ts';
import { EMPTY } from '../raft/entry.ts';
import { EntryBytes } from './log/entry-bytes.ts';
import { BOARD_SIZES } from './member-sizes.ts';
import type { MemberSizes } from './member-sizes.ts';

const LOOK_MS = 5000;
/** The share of `keptBytes` that a quiet member keeps; it is quiet when that share of this comes between two looks. */
const QUIET_SHARE = 1 / 8;

/** The log as Raft reads it: the newest part of it, in memory; the disk holds the same for the next start. */
export class LogStorage implements Storage {
  readonly #memory = new MemoryStorage();
  readonly #bytesOfEntries = new EntryBytes();
  readonly #makeSnapshot: () => Snapshot | undefined;
  readonly #sizes: MemberSizes;
  #bytes = 0;
  #appendedBytes = 0;
  #looked = { atMs: 0, appendedBytes: 0 };

  /** @param makeSnapshot captures the present state, for a member that lags; undefined: not now */
  constructor(makeSnapshot: () => Snapshot | undefined, sizes = BOARD_SIZES) {
    this.#makeSnapshot = makeSnapshot;
    this.#sizes = sizes;
  }

  /** Starts from what the disk held. */
  restore(
    hardState: HardState,
    base: { index: Index; term: Term; confState: ConfState },
    entries: readonly Entry[],
  ): void {
    this.#memory.applySnapshot({ ...base, data: EMPTY });
    this.#memory.setHardState(hardState);
    for (const entry of entries) this.#bytes += entrySize(entry);
    this.#memory.append(entries); // their bytes are their own already
  }

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return this.#memory.initialState();
  }

  firstIndex(): Index {
    return this.#memory.firstIndex();
  }

  lastIndex(): Index {
    return this.#memory.lastIndex();
  }

  term(index: Index): Term | undefined {
    return this.#memory.term(index);
  }

  /** The term of the last applied entry, which a checkpoint or snapshot is named after: a wrong one would cost the log. */
  termOfApplied(index: Index): Term {
    const term = this.term(index);
    if (term === undefined) throw new Error(`the entry ${index} was applied, and is not in the log`);
    return term;
  }

  entries(lo: Index, hi: Index, maxBytes: number): readonly Entry[] | undefined {
    return this.#memory.entries(lo, hi, maxBytes);
  }

  snapshot(): Snapshot | undefined {
    return this.#makeSnapshot();
  }

  append(entries: readonly Entry[]): void {
    const bytes = entries.reduce((sum, entry) => sum + entrySize(entry), 0);
    this.#bytes += bytes;
    this.#appendedBytes += bytes;
    this.#memory.append(entries.map((entry) => this.#bytesOfEntries.keep(entry)));
  }

  /** Replaces the whole log. */
  applySnapshot(snapshot: Snapshot): void {
    this.#memory.applySnapshot(snapshot);
    this.#bytes = 0;
  }

  /** Drops applied entries beyond what is kept for members that lag. */
  trim(applied: Index): void {
    if (this.#bytes >= this.#sizes.trimBytes) this.#keep(this.#sizes.keptBytes, applied);
  }

  /** Keeps less while little is written: a member then lags by minutes before it lags by that much. */
  tick(nowMs: number, applied: Index): void {
    if (nowMs - this.#looked.atMs < LOOK_MS) return;
    const quietBytes = this.#sizes.keptBytes * QUIET_SHARE;
    const isQuiet = this.#appendedBytes - this.#looked.appendedBytes < quietBytes * QUIET_SHARE;
    this.#looked = { atMs: nowMs, appendedBytes: this.#appendedBytes };
    if (isQuiet && this.#bytes > quietBytes) this.#keep(quietBytes, Math.min(applied, this.lastIndex()));
  }

  #keep(keptBytes: number, applied: Index): void {
    const first = this.#memory.firstIndex();
    const all = this.#memory.entries(first, applied + 1, Infinity) ?? [];
    let kept = 0;
    let at = all.length - 1;
    for (; at >= 0 && kept < keptBytes; at -= 1) kept += entrySize(all[at] ?? NOTHING);
    if (at >= 0) this.#memory.compact(first + at);
    this.#bytes = kept;
  }
}

const NOTHING: Entry = { term: 0, index: 0, type: 'EntryNormal', data: EMPTY };
