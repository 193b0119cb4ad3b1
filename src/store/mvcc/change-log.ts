import type { Key, Version } from './key-history.ts';

/** The writes from a revision on. */
interface Tail {
  readonly revision: number;
  readonly position: number;
  /** Their smallest and greatest key; undefined when they are none or many. */
  readonly keys: readonly [Key, Key] | undefined;
}

const TAIL_KEYS_MAX = 100;

/** The writes since the last compaction in the order they were made: what watches read. */
export class ChangeLog {
  #changes: Version[] = [];
  #tail: Tail | undefined;

  get length(): number {
    return this.#changes.length;
  }

  at(position: number): Version | undefined {
    return this.#changes[position];
  }

  push(version: Version): void {
    this.#changes.push(version);
    this.#tail = undefined;
  }

  /** Worked out once: after each write, every watch that was up to date asks for the same. */
  tail(revision: number): Tail {
    if (this.#tail?.revision === revision) return this.#tail;
    const position = this.positionOf(revision);
    const few = this.length - position > TAIL_KEYS_MAX ? [] : this.#changes.slice(position);
    const sorted = few.map(({ history }) => history.key).sort();
    const [least, greatest] = [sorted[0], sorted.at(-1)];
    const keys = least === undefined || greatest === undefined ? undefined : ([least, greatest] as const);
    this.#tail = { revision, position, keys };
    return this.#tail;
  }

  /** Position of the first write of `revision` or later. */
  positionOf(revision: number): number {
    const last = this.#changes.at(-1);
    if (last === undefined || last.main < revision) return this.#changes.length; // a watch that is up to date
    let low = 0;
    let high = this.#changes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#changes[middle]?.main ?? 0) < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Forgets the writes before `revision`. */
  compact(revision: number): void {
    const position = this.positionOf(revision);
    if (position > 0) this.#changes = this.#changes.slice(position);
    this.#tail = undefined;
  }

  /** Starts over. */
  clear(): void {
    this.#changes = [];
    this.#tail = undefined;
  }

  /** Puts in order what was pushed in any order. */
  sort(): void {
    this.#changes.sort((a, b) => a.main - b.main || a.sub - b.sub);
    this.#tail = undefined;
  }
}
