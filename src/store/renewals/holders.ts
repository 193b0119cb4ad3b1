import type { MemberId } from '../../raft/entry.ts';
import type { Status } from '../../raft/status.ts';

/** A member that has not answered for three heartbeats counts as away. */
const SILENT_MS = 600;

/** A leader's knowledge of how much of its log each other member has in memory. Members of older releases never say. */
export class Holders {
  readonly #members = new Map<MemberId, { readonly index: number; readonly heardMs: number }>();

  /** The latest word counts, not the highest: a member that has restarted holds less. */
  heard(id: MemberId, index: number, nowMs: number): void {
    this.#members.set(id, { index, heardMs: nowMs });
  }

  indexOf(id: MemberId): number {
    return this.#members.get(id)?.index ?? 0;
  }

  /** The last index that every other member holds, learners too. */
  leastIndex({ id, progress }: Status): number {
    return Math.min(...progress.keys().map((other) => (other === id ? Infinity : this.indexOf(other))));
  }

  /** Whether every other member takes part, answers, and gets entries as they come. */
  areAllThere({ id, progress }: Status, nowMs: number): boolean {
    return progress
      .entries()
      .every(
        ([other, { state }]) =>
          other === id ||
          (state === 'StateReplicate' && nowMs - (this.#members.get(other)?.heardMs ?? -Infinity) < SILENT_MS),
      );
  }
}
