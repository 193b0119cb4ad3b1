import { EtcdError } from '../../../src/store/etcd-api/etcd-error.ts';
import { COMPARE_RESULT, COMPARE_TARGET } from '../../../src/store/etcd-api/kv.ts';
import type { Compare, PutRequest, RangeRequest, RequestOp, TxnResponse } from '../../../src/store/etcd-api/kv.ts';
import { executeRange } from '../../../src/store/mvcc/execute.ts';
import type { Member } from '../../../src/store/member.ts';
import { FILLER_KEY } from '../../../src/store/renewals/renewal.ts';
import { GrpcError } from '../../../src/wire/grpc/grpc-error.ts';
import { must } from './history.ts';
import type { History, Seen } from './history.ts';
import type { LeaseChecker } from './lease-checker.ts';
import type { SimStoreMember } from './sim-store-member.ts';
import type { Timeline } from './timeline.ts';

/** What a client works on. */
export interface ClientOptions {
  readonly name: string;
  /** One value in so many is large. */
  readonly largeOneIn: number;
  readonly timeline: Timeline;
  readonly history: History;
  readonly leases: LeaseChecker;
  /** Something was acknowledged, this very moment. */
  readonly onAnswer: () => void;
  /** Members that may be asked; some are down. */
  readonly members: () => readonly SimStoreMember[];
}

/** Keys that all clients share: few, so that they meet. */
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l'];
const LARGE_BYTES = 6000;
const LEASE_SECONDS_MAX = 4;

/** The process that was asked has ended: nobody knows what became of the question. */
class LostError extends Error {
  override readonly name = 'LostError';
}

/**
 * Asks one thing after the other, of any member, and holds every answer against the history. It stands beside the member,
 * so that an answer counts from the very moment at which it is given.
 */
export class Client {
  readonly #options: ClientOptions;
  #writes = 0;
  /** Answers that were as they should be. */
  answers = 0;

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  /** Asks one thing. @throws ViolationError when the answer cannot be */
  async ask(): Promise<void> {
    const station = this.#options.timeline.random.pick(this.#options.members());
    const member = station?.member;
    const life = station?.life;
    if (member === undefined || life === undefined) return;
    const lost = new Promise<never>((_, reject) => life.onEnd(() => reject(new LostError('its process has ended'))));
    lost.catch(() => undefined);
    const question = this.#draw();
    try {
      // One that is frozen takes the question when it wakes, perhaps before it hears of what went on without it.
      if (life.frozenUntilMs > this.#options.timeline.nowMs)
        await Promise.race([this.#options.timeline.pause(0, life), lost]);
      await question(member, lost);
      this.answers += 1;
      this.#options.onAnswer();
    } catch (error) {
      const isNoAnswer = error instanceof LostError || error instanceof EtcdError || error instanceof GrpcError;
      if (!isNoAnswer) throw error;
    }
  }

  /** A put that must be taken; gives its revision. @throws EtcdError when it is not */
  async write(member: Member): Promise<number> {
    return this.#put(member, new Promise<never>(() => undefined));
  }

  #draw(): (member: Member, lost: Promise<never>) => Promise<unknown> {
    const { random } = this.#options.timeline;
    const at = random.below(100);
    if (at < 31) return (member, lost) => this.#put(member, lost);
    if (at < 45) return (member, lost) => this.#swap(member, lost);
    if (at < 52) return (member, lost) => this.#delete(member, lost);
    if (at < 73) return (member, lost) => this.#read(member, lost);
    if (at < 78) return (member) => this.#readOld(member);
    if (at < 82) return (member, lost) => this.#compact(member, lost);
    if (at < 87) return (member, lost) => this.#grant(member, lost);
    if (at < 88) return (member, lost) => this.#revoke(member, lost);
    return (member, lost) => this.#renew(member, lost);
  }

  async #put(member: Member, lost: Promise<never>): Promise<number> {
    const { history, leases, timeline } = this.#options;
    const lease = timeline.random.oneIn(5) ? (timeline.random.pick(leases.ids) ?? 0n) : 0n;
    const request = this.#putRequest(lease);
    const value = request.value.toString();
    const floor = history.acknowledged;
    const applied = await this.#orRefused(Promise.race([member.propose({ put: request }), lost]), [value]);
    const revision = applied.put?.header.revision ?? 0;
    const writes = history.at(revision);
    const isOurs = writes.length === 1 && writes[0]?.value === value && writes[0].key === request.key.toString();
    must(
      isOurs,
      `"${value}" was acknowledged with revision ${revision}, which is ${JSON.stringify(writes.map(String))}`,
    );
    must(revision > floor, `"${value}" has revision ${revision}, although ${floor} was acknowledged before`);
    history.acknowledge(revision);
    return revision;
  }

  /** Writes two keys if another is as it was last seen, else reads it. */
  async #swap(member: Member, lost: Promise<never>): Promise<void> {
    const { history, timeline } = this.#options;
    const { random } = timeline;
    const key = this.#key();
    const seen = history.visible(key, history.revision - random.below(3))?.revision ?? 0;
    const first = this.#putRequest(0n);
    const second = { ...this.#putRequest(0n), key: Buffer.from(`${first.key.toString()}2`) };
    const values = [first.value.toString(), second.value.toString()];
    const compare: Compare = modRevisionIs(key, seen);
    const success = [op({ requestPut: first }), op({ requestPut: second })];
    const txn = { compare: [compare], success, failure: [op({ requestRange: rangeRequest(key, 0) })] };
    const floor = history.acknowledged;
    const applied = await this.#orRefused(Promise.race([member.propose({ txn }), lost]), values);
    must(applied.txn !== undefined, 'a transaction was answered as something else');
    const { succeeded, revision } = answerOf(applied.txn);
    const before = history.visible(key, succeeded ? revision - 1 : revision)?.revision ?? 0;
    const what = `a transaction on "${key}" at ${seen}`;
    must(
      succeeded === (before === seen),
      `${what} ${succeeded ? 'went through' : 'was refused'} when it was at ${before}`,
    );
    if (succeeded) {
      const written = history.at(revision).map((write) => write.value);
      must(written.join() === values.join(), `${what} was acknowledged with revision ${revision}: ${written.join()}`);
      must(revision > floor, `${what} has revision ${revision}, although ${floor} was acknowledged before`);
    } else {
      for (const value of values) history.refused(value);
      must(revision >= floor, `${what} was answered at ${revision}, although ${floor} was acknowledged before`);
      const found = applied.txn.responses[0]?.responseRange?.kvs[0]?.modRevision ?? 0;
      must(found === before, `${what} reads ${found}, not ${before}`);
    }
    history.acknowledge(revision);
  }

  async #delete(member: Member, lost: Promise<never>): Promise<void> {
    const { history } = this.#options;
    const key = Buffer.from(this.#key());
    const floor = history.acknowledged;
    const request = { key, rangeEnd: Buffer.from(`${key.toString()}3`), prevKv: true };
    const { deleteRange } = await Promise.race([member.propose({ deleteRange: request }), lost]);
    const revision = deleteRange?.header.revision ?? 0;
    const count = deleteRange?.deleted ?? 0;
    must(count > 0 ? revision > floor : revision >= floor, `a deletion has revision ${revision}, ${floor} was before`);
    const deleted = history.at(revision).filter(({ value }) => value === null);
    must(count === 0 || deleted.length === count, `${count} deletions were acknowledged, there are ${deleted.length}`);
    history.acknowledge(revision);
  }

  async #read(member: Member, lost: Promise<never>): Promise<void> {
    const { history } = this.#options;
    const floor = history.acknowledged;
    await Promise.race([member.readBarrier(), lost]);
    const { header, kvs } = executeRange(member.state, rangeRequest('', 0));
    const { revision } = header;
    must(revision >= floor, `a read is answered at revision ${revision}, although ${floor} was acknowledged before`);
    compareSeen(kvs.map(seenOf), history.allAt(revision), `a read at ${revision}`);
    history.acknowledge(revision);
  }

  /** A serializable read at a revision of the past: what is not compacted is as it was. */
  async #readOld(member: Member): Promise<void> {
    const { history, timeline } = this.#options;
    const { store } = member.state;
    const revision = 1 + timeline.random.below(store.revision);
    try {
      const { kvs } = executeRange(member.state, rangeRequest('', revision));
      // Between a lost renewal and the recovery after it, the past of a Lease depends on whom one asks.
      const isKept = ({ key }: Seen): boolean => history.lost === 0 || !key.startsWith('/');
      compareSeen(kvs.map(seenOf).filter(isKept), history.allAt(revision).filter(isKept), `an old read at ${revision}`);
    } catch (error) {
      const isGone = error instanceof EtcdError && error.reason === 'Compacted' && revision < history.compactionAsked;
      if (!isGone) throw error instanceof EtcdError ? new Error(`read at ${revision}`, { cause: error }) : error;
    }
  }

  async #compact(member: Member, lost: Promise<never>): Promise<void> {
    const { history, timeline } = this.#options;
    const revision = Math.max(1, history.acknowledged - timeline.random.below(40));
    history.compactionAsked = Math.max(history.compactionAsked, revision);
    await Promise.race([member.propose({ compact: { revision, physical: false } }), lost]);
    must(
      member.state.store.compactRevision >= revision,
      `a compaction at ${revision} was acknowledged, and is not done`,
    );
  }

  async #grant(member: Member, lost: Promise<never>): Promise<void> {
    const { leases, timeline } = this.#options;
    const id = BigInt(1 + timeline.random.below(2 ** 40));
    const ttl = 1 + timeline.random.below(LEASE_SECONDS_MAX);
    leases.asked(id, ttl);
    await Promise.race([member.propose({ leaseGrant: { id, ttl } }), lost]);
    leases.granted(id);
  }

  async #revoke(member: Member, lost: Promise<never>): Promise<void> {
    const { leases, timeline } = this.#options;
    const id = timeline.random.pick(leases.ids);
    if (id === undefined) return;
    leases.revoked(id);
    await Promise.race([member.propose({ leaseRevoke: { id } }), lost]);
  }

  async #renew(member: Member, lost: Promise<never>): Promise<void> {
    const { leases, timeline } = this.#options;
    const id = timeline.random.pick(leases.ids);
    if (id === undefined) return;
    const askedMs = timeline.nowMs;
    const seconds = await Promise.race([member.renewLease(id), lost]);
    if (seconds > 0) leases.renewed(id, askedMs);
  }

  /** An error that says that nothing was written is held to it. */
  async #orRefused<T>(answer: Promise<T>, values: readonly string[]): Promise<T> {
    return answer.catch((error: unknown) => {
      const isUnknown = !(error instanceof EtcdError) || error.reason === 'Timeout' || error.reason === 'Stopped';
      if (!isUnknown) for (const value of values) this.#options.history.refused(value);
      throw error;
    });
  }

  #putRequest(lease: bigint): PutRequest {
    this.#writes += 1;
    const { name, largeOneIn, timeline } = this.#options;
    const text = `${name}.${this.#writes}`;
    const value = Buffer.from(timeline.random.oneIn(largeOneIn) ? text.padEnd(LARGE_BYTES, '.') : text);
    return { key: Buffer.from(this.#key()), value, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
  }

  #key(): string {
    return this.#options.timeline.random.pick(KEYS) ?? '';
  }
}

function answerOf({ succeeded, header }: TxnResponse): { readonly succeeded: boolean; readonly revision: number } {
  return { succeeded, revision: header.revision };
}

export function modRevisionIs(key: string, modRevision: number): Compare {
  return {
    result: COMPARE_RESULT.equal,
    target: COMPARE_TARGET.mod,
    key: Buffer.from(key),
    rangeEnd: Buffer.alloc(0),
    version: undefined,
    createRevision: undefined,
    modRevision,
    value: undefined,
    lease: undefined,
  };
}

export function op(one: Partial<RequestOp>): RequestOp {
  return {
    requestRange: undefined,
    requestPut: undefined,
    requestDeleteRange: undefined,
    requestTxn: undefined,
    ...one,
  };
}

/** One key, or with an empty one all. */
function rangeRequest(key: string, revision: number): RangeRequest {
  return {
    key: key === '' ? Buffer.from([0]) : Buffer.from(key),
    rangeEnd: key === '' ? Buffer.from([0]) : Buffer.alloc(0),
    limit: 0,
    revision,
    sortOrder: 0,
    sortTarget: 0,
    serializable: false,
    keysOnly: false,
    countOnly: false,
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  };
}

function seenOf({ key, value, modRevision }: { key: Buffer; value: Buffer; modRevision: number }): Seen {
  return { key: key.toString(), value: value.toString(), modRevision };
}

function compareSeen(found: readonly Seen[], expected: readonly Seen[], what: string): void {
  const text = (all: readonly Seen[]): string =>
    all
      .filter(({ key }) => key !== FILLER_KEY)
      .map(({ key, value, modRevision }) => `${key}@${modRevision}=${value.slice(0, 12)}`)
      .join(' ');
  must(text(found) === text(expected), `${what} gives ${text(found)}; there is ${text(expected)}`);
}
