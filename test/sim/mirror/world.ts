import type { MirrorRecord, MirrorWriter } from '../../../src/api/mirror-record.ts';
import * as rules from '../../../src/api/mirror-rules.ts';
import type { CopyNote, SeenRecord, Verdict } from '../../../src/api/mirror-rules.ts';
import type { Random } from '../raft/random.ts';

/** A process: anything may happen at each `yield`, its board's death too. */
export type Steps<T = void> = Generator<void, T, void>;

/** Mistakes that can be planted in the order of steps. */
export type Slip =
  | 'goes alone before the swap'
  | 'skips the swap when the record says stale'
  | 'does not flush the peer'
  | 'writes no note after a swap'
  | 'says fresh before the last pass'
  | 'forgets writes that the peer had not flushed'
  | 'ignores a restore during its swap'
  | 'carries on without a swap when it has the only fresh copy'
  | 'resumes without making the copies identical'
  | 'resumes without a board that is silent';

/** What a run is made with: the product's rules, or planted ones. */
export interface Makeup {
  readonly rules: typeof rules;
  readonly slip?: Slip;
}

/** A writer's view of another copy. */
export interface Peer {
  /** Acknowledgements wait for it. */
  isRequired: boolean;
  /** Works for as long as the other board holds the same number. */
  link: number | undefined;
  /** Bits of writes that it may lack, given that its note still has the session `base`. */
  behind: number;
  base: string | undefined;
}

/** A volume that is open on a board. */
export interface Session {
  readonly writer: MirrorWriter;
  readonly peers: Map<string, Peer>;
  record: MirrorRecord;
  isWriting: boolean;
  isFrozen: boolean;
  isSwapping: boolean;
}

/** A board. An image is a set of numbered writes, one bit each. */
export interface Board {
  readonly name: string;
  /** What a read gives, and what would outlive the plug. */
  image: number;
  flushed: number;
  note: CopyNote | undefined;
  session: Session | undefined;
  link: number | undefined;
  /** The board's lock for opening, linking and answering. */
  isBusy: boolean;
}

/** The store, the boards, and what the outside has been told. */
export class World {
  readonly random: Random;
  readonly makeup: Makeup;
  readonly boards: readonly Board[];
  record: MirrorRecord;
  version = 1;
  revision = 1;
  /** Bits of the writes that were acknowledged. */
  acknowledged = 0;
  writes = 0;
  /** Swaps that were sent and given up: the store may still get them. */
  readonly late: { readonly version: number; readonly record: MirrorRecord }[] = [];
  readonly counts = { opens: 0, takeovers: 0, repairs: 0, settles: 0, resumes: 0, adoptions: 0, restarts: 0 };
  #numbers = 0;

  constructor(random: Random, makeup: Makeup) {
    this.random = random;
    this.makeup = makeup;
    const blank = { image: 0, flushed: 0, note: undefined, session: undefined, link: undefined, isBusy: false };
    this.boards = ['a', 'b', 'c'].map((name) => ({ name, ...blank }));
    const wanted = this.oneIn(4) ? 3 : 2;
    const copies = this.boards.slice(0, wanted).map(({ name }) => newCopy(name));
    this.record = { epoch: 1, content: 'blank', bytes: 1, wanted, copies };
  }

  oneIn(count: number): boolean {
    return this.random.oneIn(count);
  }

  pick<T>(list: readonly T[]): T {
    return this.random.pick(list) ?? fail('nothing to pick');
  }

  unique(): number {
    return (this.#numbers += 1);
  }

  board(name: string): Board {
    return this.boards.find((board) => board.name === name) ?? fail(`no board ${name}`);
  }

  read(): SeenRecord {
    return { record: this.record, revision: this.revision, now: '' };
  }

  /** Stores a record if nobody was faster. */
  put(version: number, record: MirrorRecord): boolean {
    if (version !== this.version) return false;
    this.version = this.revision += 1;
    this.record = record;
    return true;
  }

  /** Reads, decides and stores. A string is the rule's refusal; undefined is a conflict, or no answer. */
  *swap(rule: (seen: SeenRecord) => Verdict): Steps<Verdict | undefined> {
    yield;
    const { version } = this;
    const record = rule(this.read());
    if (typeof record === 'string') return record;
    yield;
    if (this.oneIn(8)) return void this.late.push({ version, record });
    if (!this.put(version, record)) return undefined;
    const isRestored = this.makeup.rules.isInDoubt({ record, revision: this.revision });
    yield;
    return isRestored && this.makeup.slip !== 'ignores a restore during its swap' ? 'restored' : record;
  }

  /** Unless the record is in doubt, every fresh copy has every acknowledged write on its disk. */
  check(): void {
    if (rules.isInDoubt(this.read())) return;
    for (const { board, state } of this.record.copies)
      if (state === 'fresh' && (this.board(board).flushed & this.acknowledged) !== this.acknowledged)
        fail(`the fresh copy on ${board} lacks an acknowledged write`);
  }
}

/** An empty copy, as the controller places it. */
export function newCopy(board: string): MirrorRecord['copies'][number] {
  return { board, disk: '', path: '/', state: 'partial' };
}

/** Ends the run with a broken promise. */
export function fail(why: string): never {
  throw new Error(why);
}
