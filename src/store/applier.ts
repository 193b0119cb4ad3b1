import { decodeConfChange } from '../raft/conf-change.ts';
import type { ConfChange } from '../raft/conf-change.ts';
import type { Entry } from '../raft/entry.ts';
import type { ConfState } from '../raft/snapshot.ts';
import type { AuthChange } from './auth/auth-change.ts';
import { command } from './command.ts';
import { EtcdError } from './etcd-api/etcd-error.ts';
import { changeContext } from './membership-change.ts';
import type { Applied, StateMachine } from './state-machine.ts';

/** What applying tells its owner. */
export interface ApplyListener {
  /** A proposal of a session was applied, or had been before. */
  onApplied(session: number, id: number, applied: Applied): void;
  /** Puts a change into force in Raft; gives the configuration now. */
  applyConfChange(change: ConfChange): ConfState;
  /** The members or the configuration changed. */
  onMembers(): void;
  onLeaseGranted(id: bigint): void;
  /** Users, roles or tokens changed. */
  onAuthChanged(change: AuthChange): void;
}

/** Applies committed entries to the state, in order, and knows how far it is. */
export class Applier {
  readonly #state: StateMachine;
  readonly #listener: ApplyListener;
  /** The last entry in the state. */
  index: number;
  /** The last entry that Raft has had applied; less than `index` while renewals are applied ahead of their commit. */
  committedIndex: number;
  confState: ConfState;
  /** The term of the entries beyond `committedIndex`. */
  #earlyTerm = 0;

  constructor(state: StateMachine, index: number, confState: ConfState, listener: ApplyListener) {
    this.#state = state;
    this.#listener = listener;
    this.index = index;
    this.committedIndex = index;
    this.confState = confState;
  }

  /** Whether the state holds entries that may yet be lost: it must not be written anywhere then. */
  get isAhead(): boolean {
    return this.index > this.committedIndex;
  }

  /** How far the state is known to be that of this term's leader. */
  indexIn(term: number): number {
    return term === this.#earlyTerm ? this.index : this.committedIndex;
  }

  /** The state was replaced by a snapshot. */
  restored(index: number, confState: ConfState): void {
    this.index = index;
    this.committedIndex = index;
    this.confState = confState;
  }

  /** Applies committed entries; those that are in the state already are passed over. */
  apply(entries: readonly Entry[]): void {
    this.committedIndex = Math.max(this.committedIndex, entries.at(-1)?.index ?? 0);
    this.#applyNew(entries);
  }

  /** Applies renewals that are not committed yet. */
  applyEarly(entries: readonly Entry[]): void {
    this.#earlyTerm = entries[0]?.term ?? this.#earlyTerm;
    this.#applyNew(entries);
  }

  #applyNew(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (entry.index <= this.index) continue;
      this.index = entry.index;
      if (entry.type !== 'EntryNormal') this.#applyConfChange(entry);
      else if (entry.data.length > 0) this.#applyCommand(entry.data);
    }
  }

  #applyCommand(data: Uint8Array): void {
    const { session, id, ...change } = command.decode(data);
    if (!this.#state.sessions.enter(session, id)) {
      // It came with a snapshot, without its result: whoever still waits for that must be told.
      this.#listener.onApplied(session, id, { error: new EtcdError('Timeout') });
      return;
    }
    const applied = this.#state.apply(change);
    if (change.leaseGrant !== undefined && applied.error === undefined)
      this.#listener.onLeaseGranted(change.leaseGrant.id);
    if (change.attributes !== undefined) this.#listener.onMembers();
    if (change.auth !== undefined && applied.error === undefined) this.#listener.onAuthChanged(change.auth);
    this.#listener.onApplied(session, id, applied);
  }

  #applyConfChange(entry: Entry): void {
    const change = decodeConfChange(entry);
    if (change === null) return;
    const [step] = change.steps;
    const { session, id, member } = changeContext.decode(change.context);
    // An entry that is there twice must not undo what came in between.
    if (step !== undefined && !this.#state.sessions.enter(session, id)) return;
    this.confState = this.#listener.applyConfChange(change);
    if (step === undefined) return;
    const { members } = this.#state;
    if (step.type === 'remove') members.delete(step.id);
    else if (member !== undefined) {
      // A promotion was planned before the member may have told its name: that is kept.
      const known = members.get(step.id);
      members.set(step.id, known === undefined ? member : { ...known, peerUrls: member.peerUrls });
    }
    this.#listener.onMembers();
    this.#listener.onApplied(session, id, {});
  }
}
