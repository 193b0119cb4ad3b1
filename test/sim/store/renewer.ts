import { EtcdError } from '../../../src/store/etcd-api/etcd-error.ts';
import type { Member } from '../../../src/store/member.ts';
import { valueBytes } from '../../../src/store/mvcc/value-heap.ts';
import { modRevisionIs, op } from './client.ts';
import { type History, must } from './history.ts';
import type { SimStoreMember } from './sim-store-member.ts';
import type { Timeline } from './timeline.ts';

export interface RenewerOptions {
  readonly name: string;
  readonly timeline: Timeline;
  readonly history: History;
  readonly onAnswer: () => void;
  readonly members: () => readonly SimStoreMember[];
}

/** Renews a Kubernetes Lease as an API server does: swaps the version that it has just read, or one that may be stale. */
export class Renewer {
  readonly #options: RenewerOptions;
  readonly #key: string;
  #count = 0;
  /** Renewals that were acknowledged. */
  renewals = 0;

  constructor(options: RenewerOptions) {
    this.#options = options;
    this.#key = `/registry/leases/${options.name}`;
  }

  /** @throws ViolationError when an answer cannot be */
  async ask(): Promise<void> {
    const { timeline, members } = this.#options;
    const { member, life } = timeline.random.pick(members()) ?? {};
    if (member === undefined || life === undefined || life.frozenUntilMs > timeline.nowMs) return;
    const lost = new Promise<never>((_, reject) => life.onEnd(() => reject(new EtcdError('Stopped'))));
    lost.catch(() => undefined);
    await this.#renew(member, lost).catch((error: unknown) => {
      if (!(error instanceof EtcdError)) throw error;
    });
  }

  async #read(member: Member, lost: Promise<never>): Promise<void> {
    const { history } = this.#options;
    const key = this.#key;
    const floor = history.acknowledged;
    await Promise.race([member.readBarrier(), lost]);
    const { revision } = member.state.store;
    const [seen, expected] = [member.state.store.get(key)?.main, history.visible(key, revision)?.revision];
    must(revision >= floor, `${key} is read at revision ${revision}, although ${floor} was acknowledged before`);
    must(seen === expected, `${key} is read as of ${seen} at ${revision}; it was written at ${expected}`);
    history.acknowledge(revision);
  }

  async #renew(member: Member, lost: Promise<never>): Promise<void> {
    const { history, name, onAnswer, timeline } = this.#options;
    const key = this.#key;
    if (timeline.random.oneIn(2)) await this.#read(member, lost);
    const seen = member.state.store.get(key);
    this.#count += 1;
    const time = `"renewTime":"${name}.${this.#count}"`;
    const before = seen === undefined ? '{"leaseTransitions":0,"renewTime":""}' : valueBytes(seen.value).toString();
    const value = before.replace(/"renewTime":"[^"]*"/, time);
    const put = {
      key: Buffer.from(key),
      value: Buffer.from(value),
      lease: 0n,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
    };
    const txn = { compare: [modRevisionIs(key, seen?.main ?? 0)], success: [op({ requestPut: put })], failure: [] };
    if (seen !== undefined) history.mayBeLost(value);
    const floor = history.acknowledged;
    const answer = (await Promise.race([member.propose({ txn }), lost])).txn;
    if (answer?.succeeded !== true) return history.refused(value);
    const made = answer.header.revision;
    must(
      history.at(made)[0]?.value === value,
      `${value} was acknowledged with revision ${made}, which is another write`,
    );
    must(made > floor, `${value} has revision ${made}, although ${floor} was acknowledged before`);
    must(
      history.visible(key, made - 1)?.revision === seen?.main,
      `${value} has replaced a version that it had not read`,
    );
    history.acknowledge(made);
    this.renewals += 1;
    onAnswer();
  }
}
