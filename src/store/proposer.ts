import type { Environment } from '../host/environment.ts';
import type { ConfChange } from '../raft/conf-change.ts';
import { command } from './command.ts';
import type { Change } from './command.ts';
import { EtcdError } from './etcd-api/etcd-error.ts';
import { ALARM_ACTION, ALARM_TYPE } from './etcd-api/maintenance.ts';
import { isGrowth } from './growth.ts';
import { randomId } from './member-info.ts';
import { Proposals } from './proposals.ts';
import type { RaftLoop } from './raft-loop.ts';
import { changeBytes } from './state-machine.ts';
import type { Applied, StateMachine } from './state-machine.ts';

/** What a proposer works with, and its limits. */
export interface ProposerOptions {
  readonly environment: Environment;
  readonly memberId: number;
  readonly state: StateMachine;
  readonly loop: RaftLoop;
  readonly hasLeader: () => boolean;
  readonly quotaBytes: number;
  readonly softQuotaBytes?: number;
  /** Largest change. */
  readonly requestBytesMax: number;
}

/** Brings changes into the log, each once, and tells what became of them. */
export class Proposer {
  readonly #options: ProposerOptions;
  readonly #proposals = new Proposals();
  /** This life of the member, in the log. */
  readonly #session: number;

  constructor(options: ProposerOptions) {
    this.#options = options;
    this.#session = randomId(options.environment);
  }

  /** Settles when the change is applied here. @throws EtcdError */
  async propose(change: Change): Promise<Applied> {
    this.#checkQuota(change);
    const { loop, hasLeader, requestBytesMax } = this.#options;
    const makeSend = (id: number) => {
      const data = command.encode({ ...change, session: this.#session, id });
      if (data.length > requestBytesMax) throw new EtcdError('RequestTooLarge');
      /** Term in which we, as leader, logged this proposal; 0 if not yet. To log it twice would cost a slow disk a write. */
      let loggedTerm = 0;
      return () => {
        if (!hasLeader()) return false;
        if (loop.isLeading && loop.term === loggedTerm) return true;
        loggedTerm = loop.isLeading ? loop.term : 0;
        loop.propose(data, () => {
          loggedTerm = 0;
          this.#proposals.refused(id);
        });
        return true;
      };
    };
    return this.#proposals.propose(this.#options.environment.monotonicMs(), makeSend, changeBytes(change));
  }

  /**
   * As `propose`, but only as the leader, in the present term: what is right for this leader may not be for the next.
   *
   * @throws EtcdError NotLeader; LeaderChanged: then it may still be applied
   */
  async proposeAsLeader(change: Change): Promise<Applied> {
    const { environment, loop } = this.#options;
    const stillLeads = this.#ownTerm();
    return this.#proposals.propose(environment.monotonicMs(), (id) => {
      const data = command.encode({ ...change, session: this.#session, id });
      return () => {
        if (!stillLeads()) throw new EtcdError('LeaderChanged');
        loop.proposeAsLeader(data, () => this.#proposals.refused(id));
        return true;
      };
    });
  }

  /**
   * Settles when a change of the configuration is in force here. Only a leader proposes one, in its present term, and once.
   *
   * @param makeChange gives it, with its id and session in the context; called when nothing stands between the
   *   configuration that is in force and the change, so that it may judge by the former
   * @throws EtcdError NotLeader; LeaderChanged: then it may still be applied; what `makeChange` throws
   */
  async proposeConfChange(makeChange: (session: number, id: number) => ConfChange): Promise<void> {
    const { environment, loop } = this.#options;
    const stillLeads = this.#ownTerm();
    let isInLog = false;
    await this.#proposals.propose(environment.monotonicMs(), (id) => () => {
      if (!stillLeads()) throw new EtcdError(isInLog ? 'LeaderChanged' : 'NotLeader');
      if (isInLog) return true; // and stays there while we lead
      if (loop.raw.isConfChangePending) return false;
      loop.schedule();
      isInLog = loop.raw.proposeConfChange(makeChange(this.#session, id)) === null;
      return isInLog;
    });
  }

  /** Tells what a proposal of a session, of this or another one, gave. */
  applied(session: number, id: number, applied: Applied): void {
    if (session === this.#session) this.#proposals.applied(id, applied);
  }

  /** A leader is known (again). */
  leaderChanged(nowMs: number): void {
    this.#proposals.leaderChanged(nowMs);
  }

  /** Time has passed. */
  tick(nowMs: number): void {
    this.#proposals.tick(nowMs);
  }

  /** Fails all that are under way. */
  fail(error: Error): void {
    this.#proposals.fail(error);
  }

  /** Returns a check whether this member still leads in the present term. @throws EtcdError NotLeader */
  #ownTerm(): () => boolean {
    const { loop } = this.#options;
    const { term } = loop;
    if (!loop.isLeading) throw new EtcdError('NotLeader');
    return () => loop.isLeading && loop.term === term;
  }

  #checkQuota(change: Change): void {
    const { state, memberId, quotaBytes, softQuotaBytes = Infinity } = this.#options;
    const bytes = changeBytes(change);
    if (state.store.bytes + bytes > softQuotaBytes && isGrowth(state.store, change)) throw new EtcdError('NoSpace');
    if (bytes === 0 || state.store.bytes + bytes <= quotaBytes) return;
    const alarm = { action: ALARM_ACTION.activate, memberId: BigInt(memberId), alarm: ALARM_TYPE.noSpace };
    if (!state.isOutOfSpace) this.propose({ alarm }).catch(() => undefined); // the next write tries again
    throw new EtcdError('NoSpace');
  }
}
