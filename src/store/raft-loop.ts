import type { Environment } from '../host/environment.ts';
import { pause } from '../host/environment.ts';
import type { Log } from '../process/log.ts';
import type { MemberId } from '../raft/entry.ts';
import { isLocalThread, LOCAL_APPEND_THREAD } from '../raft/message.ts';
import type { Message } from '../raft/message.ts';
import { RawNode } from '../raft/raw-node.ts';
import type { ReadState, SoftState } from '../raft/ready.ts';
import type { Storage } from '../raft/storage.ts';
import { holdVoteRequests } from '../raft/storage-messages.ts';
import { CommitNotices } from './commit-notices.ts';
import { campaignTurnMs } from './campaign-turn.ts';
import { cutByBytes } from './cut-by-bytes.ts';
import { Renewals, type RenewalsOwner } from './renewals/renewals.ts';
import { AdaptiveTimeouts, HEARTBEAT_TICKS } from './adaptive-timeouts.ts';
import { UNFLUSHED_MAX } from './renewals/renewal.ts';
import { Ticker } from './ticker.ts';

/** Where the loop takes Raft's work. */
export interface RaftOwner {
  /** Writes to the log; the responses go to `step` when durable. */
  append(message: Message): void;
  /** Applies to the state, at once. */
  apply(message: Message): void;
  /** Sends to other members, or drops. */
  send(messages: readonly Message[]): void;
  onRead(read: ReadState): void;
  onSoftState(state: SoftState): void;
  onTick(): void;
}

/** Proposals' bytes that go together, as near as whole ones allow: as Raft's messages, and refused together. */
const BATCH_BYTES_MAX = 1 << 20;
/** Messages to a follower that its disk has not confirmed: each renewal that it holds back is one. */
const INFLIGHT_MAX = UNFLUSHED_MAX + 64;
/** How long news of a commit may wait for something to go along with. */
const NOTICE_MS = 2;
/** How long a leader that stops waits for its heir. */
const RESIGN_MS_MAX = 1000;
/**
 * A leader whose disk finishes nothing for this long hands leadership on. It can go on committing by its followers' disks, but
 * applies nothing: leases and changes of the members wait for it, and the log that it holds in memory grows.
 */
const DISK_SILENCE_MS_MAX = 5000;

/** What a loop drives, and by what. */
export interface RaftLoopOptions {
  readonly id: MemberId;
  readonly storage: Storage;
  /** What the owner's state contains already. */
  readonly applied: number;
  readonly environment: Environment;
  readonly log: Log;
  /** Present: renewals of Leases are kept off the disk for a while. */
  readonly renewals?: RenewalsOwner | undefined;
}

interface Proposal {
  readonly data: Uint8Array;
  /** It is not to be sent on to another leader. */
  readonly isLeadersOwn: boolean;
  readonly onRefused: () => void;
}

/**
 * Drives one RawNode: takes its work to where it is done. All that comes in
 * during one turn of the event loop makes one round of work, so that many
 * clients share one flush and one message.
 */
export class RaftLoop {
  readonly raw: RawNode;
  readonly timeouts = new AdaptiveTimeouts();
  /** The last term and commit index that Raft told. */
  term = 0;
  commit = 0;
  readonly #owner: RaftOwner;
  #proposals: Proposal[] = [];
  #isScheduled = false;
  #electionTicks: number;
  readonly #environment: Environment;
  readonly #ticker: Ticker;
  #forgoCampaign: (() => void) | undefined;
  #heartbeatSentMs = 0;
  /** Writes that the disk has not finished, and when it last finished one, or got the first of these. */
  #writesWaiting = 0;
  #diskHeardMs = 0;
  readonly #log: Log;
  readonly #notices = new CommitNotices();
  #forgoNotice: (() => void) | undefined;
  readonly #renewals: Renewals | undefined;

  constructor({ id, storage, applied, environment, log, renewals }: RaftLoopOptions, owner: RaftOwner) {
    this.#owner = owner;
    this.#environment = environment;
    this.#log = log;
    this.#ticker = new Ticker(environment, { role: () => this.#role(), tick: (count) => this.#tick(count) });
    this.#electionTicks = this.timeouts.electionTicks;
    const { hardState } = storage.initialState();
    this.term = hardState.term;
    this.commit = hardState.commit;
    this.raw = new RawNode({
      id,
      storage,
      applied,
      electionTicks: this.#electionTicks,
      heartbeatTicks: HEARTBEAT_TICKS,
      maxInflightMessages: INFLIGHT_MAX,
      random: (n) => environment.randomBelow(n),
      asyncStorageWrites: true,
      preVote: true,
      checkQuorum: true,
      stepDownOnRemoval: true,
      log: {
        debug: () => undefined,
        info: (line) => log.debug(line),
        warn: (line) => log.warn(line),
        error: (line) => log.error(line),
      },
    });
    const loop = {
      raw: this.raw,
      environment,
      write: (append: Message) => this.#write(append),
      send: (messages: readonly Message[]) => owner.send(messages),
      schedule: () => this.schedule(),
    };
    this.#renewals = renewals === undefined ? undefined : new Renewals(loop, renewals);
  }

  /** Starts the ticks; the first member of all does not wait for a leader that cannot be. */
  start(): void {
    this.#ticker.start();
    const { id, membership } = this.raw.status();
    const { incoming, outgoing } = membership.voters;
    if (incoming.size === 1 && incoming.has(id) && outgoing.size === 0) this.raw.campaign();
    this.schedule();
  }

  stop(): void {
    this.#renewals?.flush();
    this.#forgoCampaign?.();
    this.#forgoNotice?.();
    this.#ticker.stop();
  }

  /** Has the work done that is there, at the end of this turn of the event loop. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#environment.soon(() => {
      this.#isScheduled = false;
      this.#drive();
    });
  }

  /** Proposes an entry, together with all others of this turn. @param onRefused called when Raft does not take it */
  propose(data: Uint8Array, onRefused: () => void): void {
    this.#proposals.push({ data, onRefused, isLeadersOwn: false });
    this.schedule();
  }

  /** As `propose`, but never sent on to another leader. */
  proposeAsLeader(data: Uint8Array, onRefused: () => void): void {
    this.#proposals.push({ data, onRefused, isLeadersOwn: true });
    this.schedule();
  }

  /** Whether this member believes that it leads. */
  get isLeading(): boolean {
    return this.raw.softState().role === 'StateLeader';
  }

  /** Takes in a message from another member. */
  receive(message: Message): void {
    this.schedule();
    if (this.#renewals?.receive(message) === false) return;
    if (this.#isSignOfLife(message)) this.#ticker.heard();
    if (message.type === 'MsgProp') this.#notices.proposed(message.from, this.#nowMs);
    if (message.type === 'MsgHeartbeatResp') this.timeouts.answered(this.#nowMs - this.#heartbeatSentMs);
    if (message.type === 'MsgProp' || message.type === 'MsgReadIndex')
      this.#afterRecovery(() => this.raw.step(message));
    else this.raw.step(message);
  }

  /** Asks for the index that a linearizable read must wait for; the answer goes to `onRead`. */
  readIndex(context: Uint8Array): void {
    this.#afterRecovery(() => this.raw.readIndex(context));
    this.schedule();
  }

  transferLeader(to: MemberId): void {
    this.#renewals?.flush(); // the heir needs all of the log on its disk
    this.raw.transferLeader(to);
    this.schedule();
  }

  /** Delivers the responses of finished storage work: to ourselves, and to others. */
  respond(work: Message): void {
    if (work.to === LOCAL_APPEND_THREAD) {
      this.#writesWaiting -= 1;
      this.#diskHeardMs = this.#nowMs;
    }
    const others: Message[] = [];
    for (const response of work.responses)
      if (response.to === work.from) this.raw.step(response);
      else others.push(response);
    if (others.length > 0) this.#owner.send(others);
    this.schedule();
  }

  /**
   * The connection to the leader is lost: mostly its process has died, and waiting would not bring it back. Campaigns
   * soon, in turn with the others; should the leader live, the others still hear from it, and no pre-vote is given (Raft thesis section 9.6).
   */
  leaderLost(): void {
    const { id, membership } = this.raw.status();
    const { incoming, outgoing } = membership.voters;
    const { lead } = this.raw.softState();
    const waitMs = campaignTurnMs(id, incoming.union(outgoing), lead, this.timeouts.electionMs);
    this.raw.forgetLeader();
    this.schedule();
    this.#forgoCampaign?.();
    this.#forgoCampaign = this.#environment.after(waitMs, () => {
      if (this.raw.softState().lead === 0) this.raw.campaign();
      this.schedule();
    });
  }

  /** Hands leadership on before this member stops; settles when it is done, or cannot be. */
  async resign(): Promise<void> {
    if (!this.#handOn()) return;
    for (const endMs = this.#nowMs + RESIGN_MS_MAX; this.#nowMs < endMs;) {
      if (this.raw.softState().role !== 'StateLeader') return;
      await pause(this.#environment, 10);
    }
  }

  /** Asks the voter that holds most to lead; false when there is none to ask. */
  #handOn(): boolean {
    const { id, membership, progress } = this.raw.status();
    const { incoming } = membership.voters;
    const heirs = [...progress].filter(
      ([other, { isRecentlyActive }]) => other !== id && incoming.has(other) && isRecentlyActive,
    );
    const [heir] = heirs.toSorted(([, a], [, b]) => b.match - a.match);
    if (heir === undefined) return false;
    this.transferLeader(heir[0]);
    return true;
  }

  get #nowMs(): number {
    return this.#environment.monotonicMs();
  }

  #isSignOfLife({ type, from, term }: Message): boolean {
    if (term !== this.term) return false;
    if (type === 'MsgHeartbeatResp') return this.isLeading;
    return (type === 'MsgHeartbeat' || type === 'MsgApp') && from === this.raw.softState().lead;
  }

  #role(): 'alone' | 'leader' | 'other' {
    if (!this.isLeading) return 'other';
    return this.raw.status().progress.size === 1 ? 'alone' : 'leader';
  }

  #tick(count: number): void {
    const { electionTicks } = this.timeouts;
    if (electionTicks !== this.#electionTicks) {
      this.#electionTicks = electionTicks;
      this.raw.setTicks(electionTicks, HEARTBEAT_TICKS);
    }
    for (let i = 0; i < count; i += 1) this.raw.tick();
    this.#lookAtDisk();
    this.#renewals?.tick();
    this.#owner.onTick();
    // Most ticks bring no work: another turn of the event loop for each would cost more than the ticks themselves.
    if (this.raw.hasReady()) this.schedule();
  }

  #lookAtDisk(): void {
    if (this.#writesWaiting === 0 || this.#nowMs - this.#diskHeardMs < DISK_SILENCE_MS_MAX || !this.isLeading) return;
    this.#diskHeardMs = this.#nowMs; // and again after as long
    if (this.#handOn()) this.#log.warn('the disk finishes nothing: another member is to lead');
  }

  #send(outgoing: readonly Message[]): void {
    const now = this.#notices.hold(this.#renewals?.outgoing(outgoing) ?? outgoing, this.#nowMs);
    if (now.length > 0) this.#owner.send(now);
    if (this.#notices.isEmpty || this.#forgoNotice !== undefined) return;
    this.#forgoNotice = this.#environment.after(NOTICE_MS, () => {
      this.#forgoNotice = undefined;
      const held = this.#notices.take();
      if (held.length > 0) this.#owner.send(held);
    });
  }

  /** As few proposals as there may be: each is a message to every follower, and an answer. */
  #proposeAll(): void {
    const { isLeading } = this;
    const isOver = ({ isLeadersOwn }: Proposal): boolean => isLeadersOwn && !isLeading;
    for (const { onRefused } of this.#proposals.filter(isOver)) onRefused();
    const fresh = this.#proposals.filter((proposal) => !isOver(proposal));
    for (const batch of cutByBytes(fresh, ({ data }) => data.length, BATCH_BYTES_MAX)) {
      const refusal = this.raw.proposeAll(batch.map(({ data }) => data));
      if (refusal !== null) for (const { onRefused } of batch) onRefused();
    }
    this.#proposals = [];
  }

  #afterRecovery(work: () => void): void {
    if (this.#renewals === undefined) work();
    else this.#renewals.recovery.whenDone(work);
  }

  #append(work: Message): void {
    if (this.#renewals === undefined) this.#write(work);
    else this.#renewals.append(work);
  }

  #write(work: Message): void {
    if (this.#writesWaiting === 0) this.#diskHeardMs = this.#nowMs;
    this.#writesWaiting += 1;
    this.#owner.append(work);
  }

  #drive(): void {
    if (this.#proposals.length > 0 && this.#renewals?.recovery.isDue !== true) this.#proposeAll();
    while (this.raw.hasReady()) {
      const ready = this.raw.ready();
      if (ready.hardState !== null) {
        this.term = ready.hardState.term;
        this.commit = ready.hardState.commit;
        this.#renewals?.enter(this.term);
      }
      if (ready.softState !== null) {
        this.#ticker.hurry();
        this.#owner.onSoftState(ready.softState);
      }
      const outgoing: Message[] = [];
      const applies: Message[] = [];
      for (const message of holdVoteRequests(ready.messages)) {
        if (message.to === LOCAL_APPEND_THREAD) this.#append(message);
        else if (isLocalThread(message.to)) applies.push(message);
        else outgoing.push(message);
      }
      if (outgoing.some(({ type }) => type === 'MsgHeartbeat')) this.#heartbeatSentMs = this.#nowMs;
      if (outgoing.length > 0) this.#send(outgoing);
      for (const read of ready.readStates)
        this.#owner.onRead({ ...read, index: Math.max(read.index, this.#renewals?.readIndex ?? 0) });
      for (const apply of applies) {
        this.#owner.apply(apply);
        this.#renewals?.applied(apply.entries);
        this.respond(apply);
      }
    }
    this.#renewals?.advance();
  }
}
