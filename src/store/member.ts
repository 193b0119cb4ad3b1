import type { Message } from '../raft/message.ts';
import type { ReadState, SoftState } from '../raft/ready.ts';
import type { Applier } from './applier.ts';
import { MEMBER } from './auth/auth-change.ts';
import { TokenTable } from './auth/token-table.ts';
import type { Backend, MemberChange, RaftStatus } from './backend.ts';
import type { Change } from './command.ts';
import type { Member as ApiMember } from './etcd-api/cluster.ts';
import { EtcdError } from './etcd-api/etcd-error.ts';
import { LeaderQuestions } from './leader-questions.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import { encodeMemberChange } from './membership-change.ts';
import { MembershipKeeper } from './membership-keeper.ts';
import type { Identity, OpenedMember } from './open-member.ts';
import { OwnRecord } from './own-record.ts';
import type { ClusterInfo, LeaderRequest, LeaderResponse } from './peer/peer-api.ts';
import type { PeerHandler } from './peer/peer-service.ts';
import type { Link } from './peer/peer-link.ts';
import { Peers } from './peer/peers.ts';
import type { LinkTarget } from './peer/peers.ts';
import { Proposer } from './proposer.ts';
import type { RaftLoop } from './raft-loop.ts';
import { ReadBarrier } from './read-barrier.ts';
import { isRenewal } from './renewals/renewal.ts';
import { lengthOf, Replica, type ReplicaOptions, type ReplicaOwner } from './replica.ts';
import type { Measures } from './server/http-endpoints.ts';
import type { Applied, StateMachine } from './state-machine.ts';

/** What a member is told beside what is on its disk. */
export interface MemberOptions extends ReplicaOptions {
  readonly name: string;
  readonly clientUrls: readonly string[];
  /** The way to another member. */
  readonly openLink: (target: LinkTarget) => Link;
  readonly quotaBytes: number;
  /** See StoreOptions. */
  readonly softQuotaBytes?: number;
  /** Largest change. */
  readonly requestBytesMax: number;
}

/**
 * How long a removed member lives on. Where there were two, the other one cannot know that it is alone now, nor elect itself,
 * until this one has told it what is committed, if only by answering its request for a vote. (etcd: 1 s.)
 */
const REMOVED_MS = 2000;

/** One member of the store: answers clients and the other members, over its replica of the log and the state. */
export class Member implements Backend, PeerHandler {
  readonly state: StateMachine;
  readonly #identity: Identity;
  /** As the API shows them: made once, for every answer carries them. */
  readonly #ids: { readonly clusterId: bigint; readonly memberId: bigint };
  #leader = 0n;
  readonly #options: MemberOptions;
  readonly #replica: Replica;
  readonly #loop: RaftLoop;
  readonly #applier: Applier;
  readonly #peers: Peers;
  readonly #leases: LeaseKeeper;
  readonly #tokens = new TokenTable();
  readonly #proposer: Proposer;
  readonly #membership: MembershipKeeper;
  readonly #barrier: ReadBarrier;
  readonly #listeners = new Set<() => void>();
  readonly #questions: LeaderQuestions;
  readonly #record: OwnRecord;
  #softState: SoftState = { lead: 0, role: 'StateFollower' };
  #fail: (error: unknown) => void = () => undefined;

  constructor(opened: OpenedMember, options: MemberOptions) {
    const { identity, disk } = opened;
    const { environment } = options;
    this.#identity = identity;
    this.#ids = { clusterId: BigInt(identity.clusterId), memberId: BigInt(identity.memberId) };
    this.#options = options;
    this.state = opened.state;
    this.#record = new OwnRecord({
      identity,
      name: options.name,
      clientUrls: options.clientUrls,
      disk,
      publish: async (attributes) => this.propose({ attributes }),
      onFailed: (error) => this.#fail(error),
    });
    this.#replica = new Replica(opened, options, this.#makeReplicaOwner());
    this.#loop = this.#replica.loop;
    this.#applier = this.#replica.applier;
    this.#proposer = this.#makeProposer();
    this.#membership = this.#makeMembership();
    this.#barrier = new ReadBarrier((context) => this.#loop.readIndex(context), environment.randomBytes(8));
    this.#leases = new LeaseKeeper(this.state.leases, (id) =>
      this.#proposer.proposeAsLeader({ leaseRevoke: { id }, caller: MEMBER }),
    );
    this.#questions = new LeaderQuestions({
      environment,
      isLeader: () => this.#isLeader,
      leaderLink: () => this.#peers.link(this.#softState.lead),
      leases: this.#leases,
      readBarrier: () => this.readBarrier(),
      change: async (change) => this.#membership.change(change),
    });
    this.#peers = this.#makePeers();
  }

  /** Takes part until `signal` is aborted. @throws what the disk throws; Error when the member was removed */
  async run(signal: AbortSignal): Promise<void> {
    this.#linkPeers();
    this.#endIfRemoved();
    this.#replica.start();
    try {
      await new Promise<void>((resolve, reject) => {
        this.#fail = reject;
        signal.addEventListener('abort', () => resolve(), { once: true });
        if (signal.aborted) resolve();
      });
      if (this.#isLeader) await this.#loop.resign();
    } finally {
      this.#loop.stop();
      this.#peers.close();
      this.#proposer.fail(new EtcdError('Stopped'));
      this.#barrier.fail(new EtcdError('Stopped'));
      await this.#record.idle();
      await this.#replica.close();
    }
  }

  get status(): RaftStatus {
    const { memberId } = this.#identity;
    return {
      ...this.#ids,
      leader: this.#leader,
      term: this.#loop.term,
      index: this.#loop.commit,
      appliedIndex: this.#applier.committedIndex,
      isLearner: this.#applier.confState.learners.includes(memberId),
    };
  }

  get members(): readonly ApiMember[] {
    return this.#membership.apiMembers;
  }

  get clusterId(): number {
    return this.#identity.clusterId;
  }

  get info(): ClusterInfo {
    return this.#membership.info;
  }

  /** Whether the state holds renewals that Raft has not committed yet. */
  get isAhead(): boolean {
    return this.#applier.isAhead;
  }

  /** What the member measures of itself. */
  get measures(): Measures {
    return this.#replica.measures;
  }

  async propose(change: Change): Promise<Applied> {
    // A member of release 0.1.0 would go on without users, and let everybody in.
    if (change.auth !== undefined && this.state.auth.isBlank) await this.#peers.checkKnowUsers(this.state.members);
    const isDeferred = this.#options.defersRenewals === true && isRenewal(this.state.store, change);
    return this.#proposer.propose(isDeferred ? { ...change, isRenewal: true } : change);
  }

  async readBarrier(): Promise<void> {
    return this.#barrier.wait(this.#nowMs);
  }

  async changeMembers(change: MemberChange): Promise<ApiMember | undefined> {
    const { memberId } = await this.#questions.ask({ changeMembers: encodeMemberChange(change) });
    // The change is in force at the leader; wait until it is known here.
    await this.readBarrier();
    return this.members.find(({ id }) => id === memberId);
  }

  async moveLeader(id: bigint): Promise<void> {
    if (!this.#isLeader) throw new EtcdError('NotLeader');
    await this.#membership.moveLeader(id);
  }

  async renewLease(id: bigint): Promise<number> {
    return (await this.#questions.ask({ renewLease: id })).time;
  }

  async leaseRemainingMs(id: bigint): Promise<number> {
    return (await this.#questions.ask({ leaseRemaining: id })).time;
  }

  userOfToken(token: string): string | undefined {
    return this.#tokens.use(token, this.#nowMs);
  }

  onProgress(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  receive(message: Message): void {
    // This is meant for the member that had the address before and was replaced because its log was damaged.
    if (message.to !== this.#identity.memberId) return;
    this.#loop.receive(message);
  }

  async receiveSnapshot(message: Message, state: readonly Buffer[]): Promise<void> {
    if (message.snapshot === null || message.to !== this.#identity.memberId) return;
    this.#options.log.info('snapshot received', { index: message.snapshot.index, bytes: lengthOf(state) });
    await this.#replica.offerSnapshot(message, message.snapshot, state);
  }

  async answerAsLeader(request: LeaderRequest): Promise<Partial<LeaderResponse>> {
    return this.#questions.answer(request);
  }

  #onRead({ context, index }: ReadState): void {
    this.#barrier.confirmed(context, index, this.#nowMs);
    this.#releaseReads();
  }

  #onSoftState(state: SoftState): void {
    const isNewLeader = state.lead !== this.#softState.lead && state.lead !== 0;
    const { term } = this.#loop;
    this.#options.log.info('raft role', { role: state.role, leader: state.lead.toString(16), term });
    this.#softState = state;
    this.#leader = BigInt(state.lead);
    const nowMs = this.#nowMs;
    this.#leases.leadershipChanged(this.#isLeader, nowMs);
    if (isNewLeader) {
      this.#proposer.leaderChanged(nowMs);
      this.#barrier.leaderChanged(nowMs);
    }
    this.#notify();
  }

  #onTick(): void {
    const nowMs = this.#nowMs;
    this.#proposer.tick(nowMs);
    this.#barrier.tick(nowMs);
    this.#leases.tick(nowMs);
    this.#peers.keepOpen();
    if (this.#softState.lead !== 0) this.#record.publish(this.state.members);
  }

  get #nowMs(): number {
    return this.#options.environment.monotonicMs();
  }

  get #isLeader(): boolean {
    return this.#softState.role === 'StateLeader';
  }

  #makeProposer(): Proposer {
    return new Proposer({
      environment: this.#options.environment,
      memberId: this.#identity.memberId,
      state: this.state,
      loop: this.#loop,
      hasLeader: () => this.#softState.lead !== 0,
      quotaBytes: this.#options.quotaBytes,
      softQuotaBytes: this.#options.softQuotaBytes ?? Infinity,
      requestBytesMax: this.#options.requestBytesMax,
    });
  }

  #makeMembership(): MembershipKeeper {
    return new MembershipKeeper({
      environment: this.#options.environment,
      clusterId: this.#identity.clusterId,
      members: this.state.members,
      confState: () => this.#applier.confState,
      status: () => this.#loop.raw.status(),
      proposer: this.#proposer,
      transferLeader: (to) => this.#loop.transferLeader(to),
      leader: () => this.#softState.lead,
    });
  }

  #makeReplicaOwner(): ReplicaOwner {
    return {
      send: (messages, stateOf) => this.#peers.send(messages, stateOf),
      proposeNothing: async () => this.#proposer.propose({ caller: MEMBER }),
      onRead: (read) => this.#onRead(read),
      onSoftState: (state) => this.#onSoftState(state),
      onTick: () => this.#onTick(),
      onApplied: (session, id, applied) => this.#proposer.applied(session, id, applied),
      onMembers: () => this.#membersChanged(),
      onLeaseGranted: (id) => this.#leases.granted(id, this.#nowMs),
      onAuthChanged: (change) => this.#tokens.changed(change, this.#nowMs),
      onProgress: () => {
        this.#releaseReads();
        this.#notify();
      },
      onFailed: (error) => this.#fail(error),
    };
  }

  #makePeers(): Peers {
    return new Peers({
      ownId: this.#identity.memberId,
      clusterId: this.#identity.clusterId,
      log: this.#options.log,
      openLink: this.#options.openLink,
      onUnreachable: (id) => this.#loop.raw.reportUnreachable(id),
      onLost: (id) => {
        if (id === this.#softState.lead) this.#loop.leaderLost();
      },
      onSnapshotSent: (id, isSent) => {
        this.#loop.raw.reportSnapshot(id, isSent);
        this.#loop.schedule();
      },
    });
  }

  #releaseReads(): void {
    this.#barrier.applied(this.#applier.indexIn(this.#loop.term));
  }

  #linkPeers(): void {
    const contacts = new Map((this.#identity.contacts ?? []).map((info) => [info.id, info]));
    this.#peers.update(this.state.members.size > 0 ? this.state.members : contacts);
  }

  #membersChanged(): void {
    this.#linkPeers();
    this.#record.remember(this.state.members);
    this.#endIfRemoved();
  }

  /** A member that joins knows of no others yet. */
  #endIfRemoved(): void {
    const { members } = this.state;
    if (members.size === 0 || members.has(this.#identity.memberId)) return;
    const end = (): void => this.#fail(new Error('this member was removed from the cluster'));
    this.#options.environment.after(REMOVED_MS, end);
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
