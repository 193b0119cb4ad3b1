import type { Environment } from '../../host/environment.ts';
import type { Entry } from '../../raft/entry.ts';
import { createMessage } from '../../raft/message.ts';
import type { Message } from '../../raft/message.ts';
import type { RawNode } from '../../raft/raw-node.ts';
import { HeldAppends } from './held-appends.ts';
import { Holders } from './holders.ts';
import { Recovery, type RecoveryOwner } from './recovery.ts';
import { isRenewalEntry, UNFLUSHED_MAX } from './renewal.ts';

/** The state that renewals are applied to. */
export interface RenewalsOwner extends RecoveryOwner {
  /** The last entry in the state, committed or not. */
  appliedIndex(): number;
  /** Applies entries that Raft has not committed yet. */
  applyEarly(entries: readonly Entry[]): void;
  /** The state holds entries that the log has lost: the member must start again from its disk. */
  onMisled(): void;
}

/** The loop that drives Raft. */
export interface RenewalsLoop {
  readonly raw: RawNode;
  readonly environment: Environment;
  write(append: Message): void;
  send(messages: readonly Message[]): void;
  schedule(): void;
}

/** Renewals are flushed together after this long. */
const FLUSH_MS = 180_000;
/** A renewal that not all members hold after this long takes the usual way, over the disks. */
const PATIENCE_MS = 150;
/** How long all renewals take the usual way after that. */
const REST_MS = 5000;
/** A follower holds writes back for this long after its leader last said that it may. */
const PERMIT_MS = 1000;
const LOOK_MS = 200;
/**
 * Members tell each other in fields of heartbeats and their answers that Raft, and so every older release, ignores:
 * `rejectHint` is 1 from a leader that holds writes back and from a follower that can; `index` is how far renewals may be
 * applied, or are held; `logTerm` is 1 in a message that is sent for this alone, and is kept from Raft.
 */
const YES = 1;

/**
 * Keeps renewals of Kubernetes' Leases off the card. Their entries wait in memory for a later flush, and are applied, ahead of
 * Raft's commit index, as soon as every member holds them. See "Renewals of Leases" in ../README.md.
 */
export class Renewals {
  readonly recovery: Recovery;
  readonly #loop: RenewalsLoop;
  readonly #owner: RenewalsOwner;
  readonly #id: number;
  readonly #appends: HeldAppends;
  #lastIndex: number;
  #isMisled = false;
  #lookAtMs = 0;
  // All that follows is of one term.
  #term: number;
  #holders = new Holders();
  /** Whether an entry of this term has been committed and applied. */
  #isCurrent = false;
  /** The last entry of this term that we have: the log up to it is the leader's. */
  #heldIndex = 0;
  /** Every member has held the entries up to here. At most UNFLUSHED_MAX beyond the leader's commit index. */
  #earlyIndex = 0;
  /** Renewals that are not applied yet, with the time when each came. */
  #waiting: { readonly entry: Entry; readonly sinceMs: number }[] = [];
  /** Until when writes may be held back; Infinity on a leader that has turned it on. */
  #holdsUntilMs = 0;

  constructor(loop: RenewalsLoop, owner: RenewalsOwner) {
    const { id, lastIndex, hardState } = loop.raw.status();
    this.#loop = loop;
    this.#owner = owner;
    this.#id = id;
    this.#lastIndex = lastIndex;
    this.#term = hardState.term;
    this.#appends = new HeldAppends((append) => loop.write(append));
    this.recovery = new Recovery(loop.raw, owner);
  }

  /** A leader's reads must wait for this entry, beside the commit index. */
  get readIndex(): number {
    return Math.max(this.#earlyIndex, this.recovery.endIndex);
  }

  /** To be called with Raft's term before each round of its work. */
  enter(term: number): void {
    if (term === this.#term) return;
    this.#term = term;
    this.#holders = new Holders();
    this.#isCurrent = false;
    this.#waiting = [];
    [this.#heldIndex, this.#earlyIndex, this.#holdsUntilMs] = [0, 0, 0];
    this.recovery.newTerm();
  }

  /** Takes a write to the log from Raft. */
  append(append: Message): void {
    const { entries, snapshot } = append;
    const first = entries[0]?.index ?? Infinity;
    if (snapshot === null && first <= this.#owner.appliedIndex() && !this.#isMisled) {
      this.#isMisled = true;
      this.#owner.onMisled();
    }
    if (this.#isMisled) return;
    if (snapshot !== null || first <= this.#lastIndex) this.recovery.doubt();
    const last = entries.at(-1);
    this.#lastIndex = last?.index ?? snapshot?.index ?? this.#lastIndex;
    if (last?.term === this.#term) this.#heldIndex = last.index;
    const nowMs = this.#nowMs;
    const renewals = entries.filter((entry) => entry.term === this.#term && isRenewalEntry(entry));
    for (const entry of renewals) this.#waiting.push({ entry, sinceMs: nowMs });
    const holds = nowMs < this.#holdsUntilMs;
    this.#appends.add(append, holds && renewals.length === entries.length, nowMs);
    const { lead } = this.#loop.raw.softState();
    if (holds && renewals.length > 0 && lead !== this.#id && lead !== 0) this.#tell('MsgHeartbeatResp', [lead]);
  }

  /** Raft's messages as they are to be sent. */
  outgoing(messages: readonly Message[]): Message[] {
    return messages.filter((message) => !this.#isNeedless(message)).map((message) => this.#marked(message));
  }

  /** Takes a message from another member. @returns whether Raft is to have it too */
  receive(message: Message): boolean {
    const { type, term, from, index, rejectHint, logTerm } = message;
    if (type !== 'MsgHeartbeat' && type !== 'MsgHeartbeatResp') return true;
    if (term === this.#term && type === 'MsgHeartbeat') {
      this.#earlyIndex = Math.max(this.#earlyIndex, index);
      this.#holdsUntilMs = rejectHint === YES ? this.#nowMs + PERMIT_MS : 0;
      if (rejectHint !== YES) this.#appends.release();
    } else if (term === this.#term && rejectHint === YES) this.#holders.heard(from, index, this.#nowMs);
    return logTerm !== YES;
  }

  /** Raft has had these committed entries applied. */
  applied(entries: readonly Entry[]): void {
    this.#isCurrent ||= entries.at(-1)?.term === this.#term;
  }

  /** Applies what may be applied by now; to be called after each round of Raft's work. */
  advance(): void {
    if (this.#isMisled) return;
    if (this.recovery.advance(this.#isCurrent)) this.#loop.schedule();
    if (this.#waiting.length === 0) return;
    const applied = this.#owner.appliedIndex();
    this.#waiting = this.#waiting.filter(({ entry }) => entry.index > applied);
    // Any other entry in between must be committed first.
    const next = this.#waiting.map(({ entry }) => entry).filter(({ index }, i) => index === applied + 1 + i);
    if (next.length > 0 && this.#isOn) this.#agree(applied + next.length);
    const due = next.filter(({ index }) => index <= this.#earlyIndex);
    if (due.length === 0) return;
    this.#waiting.splice(0, due.length);
    this.#owner.applyEarly(due);
  }

  tick(): void {
    const nowMs = this.#nowMs;
    this.advance();
    const isLate = nowMs - (this.#waiting[0]?.sinceMs ?? nowMs) > PATIENCE_MS;
    if (this.#isOn && isLate) this.flush(REST_MS);
    else if (this.#isOn && this.#appends.ageMs(nowMs) > FLUSH_MS) this.flush();
    else if (nowMs >= this.#holdsUntilMs) this.#appends.release();
    if (nowMs < this.#lookAtMs) return;
    this.#lookAtMs = nowMs + LOOK_MS;
    if (this.#isOn || this.#loop.raw.softState().role === 'StateLeader') this.#look(nowMs);
  }

  /** Has all members write what they hold. @param restMs how long nothing is held back after that */
  flush(restMs = LOOK_MS): void {
    const wasOn = this.#isOn;
    this.#holdsUntilMs = 0;
    this.#lookAtMs = this.#nowMs + restMs;
    this.#appends.release();
    if (wasOn) this.#tellAll();
  }

  get #nowMs(): number {
    return this.#loop.environment.monotonicMs();
  }

  get #isOn(): boolean {
    return this.#holdsUntilMs === Infinity;
  }

  /** A leader holds writes back while all members are there, and begins when all have all of its log on their disks. */
  #look(nowMs: number): void {
    const status = this.#loop.raw.status();
    const isWell =
      status.softState.role === 'StateLeader' && status.transferee === 0 && this.#holders.areAllThere(status, nowMs);
    if (this.#isOn && !isWell) return this.flush();
    const isEven = status.progress.values().every(({ match }) => match === status.lastIndex);
    if (this.#isOn || !isWell || !isEven || !this.#isCurrent || this.recovery.isDue) return;
    this.#holdsUntilMs = Infinity;
    this.#tellAll();
  }

  /** As the leader, lets the renewals up to `index` be applied as far as all members hold them. */
  #agree(index: number): void {
    const status = this.#loop.raw.status();
    if (status.softState.role !== 'StateLeader') return this.flush();
    const indexMax = status.hardState.commit + UNFLUSHED_MAX;
    const agreed = Math.min(index, indexMax, this.#holders.leastIndex(status));
    if (agreed > this.#earlyIndex) {
      this.#earlyIndex = agreed;
      this.#tellAll();
    }
    if (index >= indexMax) this.flush();
  }

  #tellAll(): void {
    const others = [...this.#loop.raw.status().progress.keys()].filter((id) => id !== this.#id);
    this.#tell('MsgHeartbeat', others);
  }

  #tell(type: 'MsgHeartbeat' | 'MsgHeartbeatResp', members: readonly number[]): void {
    const notice = { type, from: this.#id, term: this.#term, logTerm: YES };
    if (members.length > 0) this.#loop.send(members.map((to) => this.#marked(createMessage({ ...notice, to }))));
  }

  #marked(message: Message): Message {
    const { type, term, index } = message;
    if (type === 'MsgReadIndexResp') return { ...message, index: Math.max(index, this.readIndex) };
    if (term !== this.#term) return message;
    if (type === 'MsgHeartbeat') return { ...message, index: this.#earlyIndex, rejectHint: this.#isOn ? YES : 0 };
    return type === 'MsgHeartbeatResp' ? { ...message, index: this.#heldIndex, rejectHint: YES } : message;
  }

  /** After each heartbeat Raft asks a member again whose disk lags. */
  #isNeedless({ type, to, index, entries }: Message): boolean {
    return (
      type === 'MsgApp' &&
      entries.length === 0 &&
      this.#appends.ageMs(this.#nowMs) > 0 &&
      this.#isOn &&
      this.#holders.indexOf(to) >= index
    );
  }
}
