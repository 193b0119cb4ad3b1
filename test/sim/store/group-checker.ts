import { crc32 } from 'node:zlib';
import type { Message } from '../../../src/raft/message.ts';
import { encodeCheckpoint } from '../../../src/store/checkpoint.ts';
import type { Member } from '../../../src/store/member.ts';
import { History, must } from './history.ts';
import type { LeaseChecker } from './lease-checker.ts';

/** What was seen of one life of a member. */
export interface Observed {
  readonly name: string;
  revision: number;
  appliedIndex: number;
  commitIndex: number;
  leases: ReadonlySet<bigint>;
}

interface KnownEntry {
  readonly previousTerm: number;
  readonly crc: number;
}

/** Sees all messages and every state of all members, and throws when a promise of Raft or of the store is broken. */
export class GroupChecker {
  readonly history = new History();
  readonly #leases: LeaseChecker;
  readonly #leaders = new Map<number, number>();
  readonly #votes = new Map<string, number>();
  readonly #entries = new Map<string, KnownEntry>();
  /** After which entry a member was known first, and after which it was a member no more. */
  readonly #joined = new Map<bigint, number>();
  readonly #removed = new Map<bigint, number>();
  /** Checksum of the whole state after an entry. */
  readonly #states = new Map<number, number>();

  constructor(leases: LeaseChecker) {
    this.#leases = leases;
  }

  /** Elections won so far. */
  get leaderCount(): number {
    return this.#leaders.size;
  }

  /** What leaves a member: one vote in a term across its lives, one leader in a term, matching logs (Raft paper figure 3). */
  onSend(message: Message): void {
    const { type, from, to, term, reject } = message;
    // A request is no vote yet: a candidate counts its own only when that is on its disk, and may forget it before.
    if (type === 'MsgVoteResp' && !reject) this.#onVote(from, to, term);
    else if (type === 'MsgApp' || type === 'MsgHeartbeat' || type === 'MsgSnap') this.#onLeader(from, term);
    if (type !== 'MsgApp') return;
    let previousTerm = message.logTerm;
    for (const entry of message.entries) {
      const key = `${entry.term}/${entry.index}`;
      const crc = crc32(entry.data);
      const known = this.#entries.get(key);
      if (known === undefined) this.#entries.set(key, { previousTerm, crc });
      else must(known.previousTerm === previousTerm && known.crc === crc, `${from} sends another entry ${key}`);
      previousTerm = entry.term;
    }
  }

  /** A member has applied entries or changed its role. */
  onProgress(member: Member, observed: Observed): void {
    const { name } = observed;
    const { status, state } = member;
    if (status.leader === status.memberId) this.#onLeader(Number(status.memberId), status.term);
    must(status.index >= observed.commitIndex, `${name} takes back commit ${observed.commitIndex}`);
    observed.commitIndex = status.index;
    if (member.isAhead) observed.revision = this.history.observe(name, state.store, observed.revision);
    if (member.isAhead || status.appliedIndex === observed.appliedIndex) return;
    must(status.appliedIndex > observed.appliedIndex, `${name} takes back what it applied at ${observed.appliedIndex}`);
    observed.appliedIndex = status.appliedIndex;
    observed.revision = this.history.observe(name, state.store, observed.revision);
    const crc = stateCrc(member);
    const known = this.#states.get(status.appliedIndex) ?? crc;
    must(known === crc, `${name} has another state than others after entry ${status.appliedIndex}`);
    this.#states.set(status.appliedIndex, crc);
    this.#onLeases(member, observed);
    this.#onMembers(member, observed);
  }

  /** Ids are never used again: who was removed does not come back (etcd membership/cluster.go ValidateConfigurationChange). */
  #onMembers({ status: { appliedIndex }, members }: Member, { name }: Observed): void {
    const present = new Set(members.map(({ id }) => id));
    for (const id of present) {
      this.#joined.set(id, Math.min(appliedIndex, this.#joined.get(id) ?? Infinity));
      const removed = this.#removed.get(id) ?? Infinity;
      must(appliedIndex < removed, `${name} has ${id} at ${appliedIndex}, which was removed by ${removed}`);
    }
    for (const [id, joined] of this.#joined)
      if (!present.has(id) && joined < appliedIndex)
        this.#removed.set(id, Math.min(appliedIndex, this.#removed.get(id) ?? Infinity));
  }

  #onLeases({ state }: Member, observed: Observed): void {
    const leases = new Set([...state.leases.all()].map(({ id }) => id));
    for (const id of observed.leases) if (!leases.has(id)) this.#leases.ended(id, observed.name);
    observed.leases = leases;
    state.store.visit({ key: '', end: null }, 0, ({ history: { key }, lease }) => {
      const isHeld = lease === 0n || state.leases.get(lease)?.keys.has(key) === true;
      must(isHeld, `${observed.name} has "${key}" of lease ${lease}, which does not hold it`);
    });
  }

  #onVote(voter: number, candidate: number, term: number): void {
    const key = `${voter} in term ${term}`;
    const other = this.#votes.get(key) ?? candidate;
    must(other === candidate, `${key} voted for ${other} and for ${candidate}`);
    this.#votes.set(key, candidate);
  }

  #onLeader(id: number, term: number): void {
    const other = this.#leaders.get(term) ?? id;
    must(other === id, `${other} and ${id} both lead term ${term}`);
    this.#leaders.set(term, id);
  }
}

/** A checksum of keys, history, leases, alarms, members and sessions. */
function stateCrc({ state, members }: Member): number {
  let crc = crc32(members.map(({ id, isLearner }) => `${id} ${isLearner}`).join());
  for (const chunk of encodeCheckpoint(state)) crc = crc32(chunk, crc);
  return crc;
}
