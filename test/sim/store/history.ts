import { isTombstone } from '../../../src/store/mvcc/key-history.ts';
import type { Version } from '../../../src/store/mvcc/key-history.ts';
import type { MvccStore } from '../../../src/store/mvcc/mvcc-store.ts';
import { valueBytes } from '../../../src/store/mvcc/value-heap.ts';
import { FILLER_KEY } from '../../../src/store/renewals/renewal.ts';
import { ViolationError } from '../raft/checker.ts';

/** One write of one key, as the first member that applied it had it. */
export interface Write {
  readonly key: string;
  readonly revision: number;
  readonly sub: number;
  /** null: a deletion. */
  readonly value: string | null;
  readonly lease: bigint;
  readonly create: number;
  readonly version: number;
}

/** A key as a client sees it. */
export interface Seen {
  readonly key: string;
  readonly value: string;
  readonly modRevision: number;
}

/**
 * The one history that all members share, put together from what they apply. Every value is written with a text of its
 * own, so that a write that is there twice, or after it was refused, is seen.
 */
export class History {
  /** By revision; 0 and 1 are empty. */
  readonly #revisions: (readonly Write[])[] = [[], []];
  readonly #byKey = new Map<string, Write[]>();
  readonly #values = new Set<string>();
  readonly #refused = new Set<string>();
  /** Values of renewals, and the revisions that a recovery has skipped. */
  readonly #renewals = new Set<string>();
  readonly #skipped = new Set<number>();
  /** Highest revision that a client has been told of. */
  acknowledged = 1;
  /** Highest revision for whose compaction a client has asked. */
  compactionAsked = 0;

  get revision(): number {
    return this.#revisions.length - 1;
  }

  /** Takes in what a member's store holds beyond `after`; gives how far it is. */
  observe(name: string, store: MvccStore, after: number): number {
    const from = Math.max(Math.min(after, store.revision), store.compactRevision) + 1;
    const { changes } = store;
    let writes: Write[] = [];
    let next = from;
    for (let at = changes.positionOf(from); ; at += 1) {
      const version = changes.at(at);
      const last = writes.at(-1);
      if (last !== undefined && version?.main !== last.revision) {
        must(last.revision === next, `${name} has revision ${last.revision} where ${next} belongs`);
        this.#note(name, last.revision, writes);
        writes = [];
        next += 1;
      }
      if (version === undefined) break;
      writes.push(writeOf(version));
    }
    must(next === store.revision + 1, `${name} is at revision ${store.revision}, its history ends before ${next}`);
    return store.revision;
  }

  /** What was written with one revision. */
  at(revision: number): readonly Write[] {
    return this.#revisions[revision] ?? [];
  }

  /** The write of a key that is visible at a revision. */
  visible(key: string, revision: number): Write | undefined {
    const found = this.#byKey.get(key)?.findLast((write) => write.revision <= revision);
    return found?.value === null ? undefined : found;
  }

  /** All that is visible at a revision, in order of keys. */
  allAt(revision: number): Seen[] {
    const seen: Seen[] = [];
    for (const key of [...this.#byKey.keys()].toSorted()) {
      const write = this.visible(key, revision);
      if (write?.value !== undefined && write.value !== null)
        seen.push({ key, value: write.value, modRevision: write.revision });
    }
    return seen;
  }

  /** What a watch of these keys sees after one revision, up to another. */
  between(after: number, upTo: number, isWatched: (key: string) => boolean): Write[] {
    const writes: Write[] = [];
    for (let revision = after + 1; revision <= upTo; revision += 1)
      for (const write of this.at(revision)) if (isWatched(write.key)) writes.push(write);
    return writes;
  }

  /** This value renews a Lease: of all writes, it alone may be missing after a recovery has skipped its revision. */
  mayBeLost(value: string): void {
    this.#renewals.add(value);
  }

  isSkipped(revision: number): boolean {
    return this.#skipped.has(revision);
  }

  /** Renewals that were applied somewhere and then lost. */
  get lost(): number {
    return [...this.#skipped].filter((revision) => this.at(revision).length > 0).length;
  }

  /** A write was refused for good: its value is never to be seen. */
  refused(value: string): void {
    must(!this.#values.has(value), `"${value}" was refused, and written`);
    this.#refused.add(value);
  }

  /** A client was told of this revision: whoever asks from now on must know of it. */
  acknowledge(revision: number): void {
    must(revision <= this.revision, `a client was told of revision ${revision}, which nobody has`);
    this.acknowledged = Math.max(this.acknowledged, revision);
  }

  #note(name: string, revision: number, all: readonly Write[]): void {
    const writes = all.filter(({ key }) => key !== FILLER_KEY);
    if (writes.length === 0) this.#skipped.add(revision);
    const known = this.#revisions[revision];
    const isLosable = ({ value }: Write): boolean => this.#renewals.has(value ?? '');
    if (this.#skipped.has(revision))
      must(
        [...writes, ...(known ?? [])].every(isLosable),
        `revision ${revision} is skipped, and was no renewal (${name})`,
      );
    if (known !== undefined && writes.length === 0) return;
    if (known !== undefined && known.length > 0) {
      const [theirs, ours] = [textOf(known), textOf(writes)];
      must(theirs === ours, `${name} has at revision ${revision} ${ours}, others have ${theirs}`);
      return;
    }
    must(revision <= this.revision + 1, `${name} has revision ${revision}; nobody had ${this.revision + 1}`);
    this.#revisions[revision] = writes;
    for (const write of writes) {
      const { key, value } = write;
      if (value !== null) {
        must(!this.#values.has(value), `"${value}" is written a second time, with revision ${revision}`);
        must(!this.#refused.has(value), `"${value}" is written with revision ${revision}, after it was refused`);
        this.#values.add(value);
      }
      const writesOfKey = this.#byKey.get(key);
      if (writesOfKey === undefined) this.#byKey.set(key, [write]);
      else writesOfKey.splice(writesOfKey.findLastIndex((one) => one.revision <= revision) + 1, 0, write);
    }
  }
}

/** @throws ViolationError unless it is true */
export function must(isTrue: boolean, text: string): asserts isTrue {
  if (!isTrue) throw new ViolationError(text);
}

function writeOf(version: Version): Write {
  const { history, main, sub, lease, create, version: count } = version;
  const value = isTombstone(version) ? null : valueBytes(version.value).toString();
  return { key: history.key, revision: main, sub, value, lease, create, version: count };
}

function textOf(writes: readonly Write[]): string {
  return writes
    .map(({ key, sub, value, lease, create, version }) => [key, sub, value, lease, create, version].join(' '))
    .join('; ');
}
