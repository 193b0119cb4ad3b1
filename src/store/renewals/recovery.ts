import type { RawNode } from '../../raft/raw-node.ts';

/** The state that a recovery works on. */
export interface RecoveryOwner {
  /** See recoveryCommands(). */
  recoveryCommands(): readonly Uint8Array[];
  /** Settles when an entry that changes nothing has been proposed and applied. */
  proposeNothing(): Promise<unknown>;
}

/** Proposals and reads that wait for a recovery; further ones are dropped, and their senders try again. */
const WAITING_MAX = 1000;

/**
 * Knows whether this member has every renewal that was ever acknowledged early, and makes up for them if it leads without.
 * All members held each of them, so only one that has restarted, or whose log was overwritten, can lack one.
 */
export class Recovery {
  readonly #raw: RawNode;
  readonly #owner: RecoveryOwner;
  /** True once an entry is applied that we proposed after the last doubt: all before it is here, or was made up for. */
  #isWhole = false;
  #doubts = 0;
  #isAsking = false;
  /** In this term, the index of the last recovery command; 0 if there is none. */
  #endIndex = 0;
  #waiting: (() => void)[] = [];

  constructor(raw: RawNode, owner: RecoveryOwner) {
    this.#raw = raw;
    this.#owner = owner;
  }

  /** Reads must wait for this entry. */
  get endIndex(): number {
    return this.#endIndex;
  }

  /** While true, no proposal and no read may reach Raft. */
  get isDue(): boolean {
    return !this.#isWhole && this.#endIndex === 0 && this.#raw.softState().role === 'StateLeader';
  }

  /** Does it now, or after the recovery. */
  whenDone(work: () => void): void {
    if (!this.isDue) work();
    else if (this.#waiting.length < WAITING_MAX) this.#waiting.push(work);
  }

  newTerm(): void {
    this.#endIndex = 0;
  }

  /** Entries that we may have promised to hold are gone from the log. */
  doubt(): void {
    this.#isWhole = false;
    this.#doubts += 1;
  }

  /** To be called now and then. @param isCurrent whether an entry of this term is applied. @returns whether Raft has new work */
  advance(isCurrent: boolean): boolean {
    const proposes = this.isDue && isCurrent && this.#raw.proposeAll(this.#owner.recoveryCommands()) === null;
    if (proposes) this.#endIndex = this.#raw.status().lastIndex;
    if (this.isDue) return false;
    const waiting = this.#waiting.splice(0);
    for (const work of waiting) work();
    if (!this.#isWhole && !this.#isAsking && isCurrent) this.#ask();
    return proposes || waiting.length > 0;
  }

  #ask(): void {
    const doubts = this.#doubts;
    this.#isAsking = true;
    this.#owner
      .proposeNothing()
      .then(() => (this.#isWhole = doubts === this.#doubts))
      .catch(() => undefined) // the next call tries again
      .finally(() => (this.#isAsking = false));
  }
}
