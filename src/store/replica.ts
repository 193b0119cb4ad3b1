import type { Environment } from '../host/environment.ts';
import type { Log } from '../process/log.ts';
import { entriesSize } from '../raft/entry.ts';
import type { Message } from '../raft/message.ts';
import type { Snapshot } from '../raft/snapshot.ts';
import { AppendQueue } from './append-queue.ts';
import { Applier, type ApplyListener } from './applier.ts';
import { encodeCheckpoint, restoreCheckpoint } from './checkpoint.ts';
import { Checkpointer } from './checkpointer.ts';
import type { SegmentedLog } from './log/segmented-log.ts';
import { LogStorage } from './log-storage.ts';
import { randomId } from './member-info.ts';
import type { MemberSizes } from './member-sizes.ts';
import type { OpenedMember } from './open-member.ts';
import type { Peers } from './peer/peers.ts';
import { RaftLoop, type RaftOwner } from './raft-loop.ts';
import { recoveryCommands } from './renewals/renewal.ts';
import type { RenewalsOwner } from './renewals/renewals.ts';
import type { Measures } from './server/http-endpoints.ts';
import { SnapshotStates } from './snapshot-states.ts';
import type { StateMachine } from './state-machine.ts';

export interface ReplicaOptions {
  readonly environment: Environment;
  readonly sizes: MemberSizes;
  /** See StoreOptions. */
  readonly defersRenewals?: boolean;
  readonly log: Log;
}

/** The member that a replica works for. */
export interface ReplicaOwner
  extends
    Pick<RaftOwner, 'onRead' | 'onSoftState' | 'onTick'>,
    Omit<ApplyListener, 'applyConfChange'>,
    Pick<RenewalsOwner, 'proposeNothing'>,
    Pick<Peers, 'send'> {
  /** The state has moved on, by entries or by a snapshot. */
  onProgress(): void;
  onFailed(error: unknown): void;
}

/** Why a member ends that outlived a power cut of most others. */
export const MISLED = 'the other members have lost renewals that this one has applied: it starts again from its log';

/** A member's log and state, as its Raft core drives them: appends, applies, checkpoints and snapshots. */
export class Replica {
  readonly loop: RaftLoop;
  readonly applier: Applier;
  readonly #state: StateMachine;
  readonly #owner: ReplicaOwner;
  readonly #log: SegmentedLog;
  readonly #storage: LogStorage;
  readonly #queue: AppendQueue;
  readonly #states: SnapshotStates;
  readonly #checkpointer: Checkpointer;

  constructor(opened: OpenedMember, options: ReplicaOptions, owner: ReplicaOwner) {
    // No closure may name `opened`: it would keep the entries that were read.
    const { identity, meta, log, disk, hardState, state } = opened;
    const { environment, sizes } = options;
    this.#state = state;
    this.#owner = owner;
    this.#log = log;
    this.#checkpointer = new Checkpointer({
      disk,
      log,
      state,
      checkpointLogBytes: sizes.checkpointLogBytes,
      checkpointBytes: opened.checkpointBytes,
      loggedBytes: Math.max(entriesSize(opened.entries), log.releasableBytes),
      onFailed: (error) => owner.onFailed(error),
      onFull: (error) => options.log.warn('no room on the disk for a checkpoint: the log grows on', { error }),
    });
    this.#states = new SnapshotStates(environment);
    this.#storage = new LogStorage(() => this.#captureSnapshot(), sizes);
    this.#storage.restore(hardState, meta, opened.entries);
    const raft = { id: identity.memberId, storage: this.#storage, applied: meta.index, log: options.log.part('raft') };
    const renewals = options.defersRenewals === true ? this.#makeRenewalsOwner(environment) : undefined;
    this.loop = new RaftLoop({ ...raft, environment, renewals }, this.#makeRaftOwner(environment));
    this.applier = new Applier(state, meta.index, meta.confState, {
      ...owner,
      applyConfChange: (change) => this.loop.raw.applyConfChange(change),
    });
    this.#queue = new AppendQueue(
      { log, disk, environment, hardState },
      {
        onDurable: (append) => this.#durable(append),
        onFlushed: (ms) => this.loop.timeouts.flushed(ms),
        takeSnapshotState: (snapshot) => this.#states.accepted(snapshot),
      },
    );
  }

  get measures(): Measures {
    const entriesWaiting = this.loop.commit - this.applier.committedIndex;
    const { flushMs } = this.loop.timeouts;
    return { flushMs, flushes: this.#queue.flushes, appendedBytes: this.#log.appendedBytes, entriesWaiting };
  }

  start(): void {
    this.loop.start();
    this.#queue.failed.catch((error: unknown) => this.#owner.onFailed(error));
  }

  /** Waits for the writes that are under way, and closes the log. The loop must have been stopped. */
  async close(): Promise<void> {
    await this.#checkpointer.idle();
    await this.#queue.idle();
    await this.#log.close();
  }

  /** Hands a leader's snapshot to Raft, and holds its state until Raft has taken or dropped it. */
  async offerSnapshot(message: Message, { index }: Snapshot, state: readonly Buffer[]): Promise<void> {
    await this.#states.offer(index, state, () => this.loop.receive(message));
  }

  #makeRaftOwner(environment: Environment): RaftOwner {
    const owner = this.#owner;
    return {
      append: (message) => {
        if (message.snapshot !== null) this.#states.accept(message.snapshot);
        this.#queue.push(message);
      },
      apply: (message) => this.#apply(message),
      send: (messages) => owner.send(messages, ({ snapshot }) => this.#states.outgoing(snapshot)),
      onRead: (read) => owner.onRead(read),
      onSoftState: (state) => owner.onSoftState(state),
      onTick: () => {
        this.#storage.tick(environment.monotonicMs(), this.applier.committedIndex);
        owner.onTick();
      },
    };
  }

  #makeRenewalsOwner(environment: Environment): RenewalsOwner {
    return {
      appliedIndex: () => this.applier.index,
      applyEarly: (entries) => {
        this.applier.applyEarly(entries);
        this.#owner.onProgress();
      },
      onMisled: () => this.#owner.onFailed(new Error(MISLED)),
      recoveryCommands: () => recoveryCommands(this.#state.store, randomId(environment)),
      proposeNothing: async () => this.#owner.proposeNothing(),
    };
  }

  #apply({ entries }: Message): void {
    this.applier.apply(entries);
    this.#storage.trim(this.applier.committedIndex);
    if (!this.applier.isAhead) this.#checkpointer.maybeWrite(() => this.#position());
    this.#owner.onProgress();
  }

  #durable(append: Message): void {
    const { snapshot, entries } = append;
    if (snapshot !== null) {
      const chunks = this.#states.accepted(snapshot);
      this.#states.settle(snapshot);
      restoreCheckpoint(this.#state, chunks);
      this.#storage.applySnapshot(snapshot);
      this.applier.restored(snapshot.index, snapshot.confState);
      this.#checkpointer.replaced(lengthOf(chunks));
      this.#owner.onMembers();
    }
    this.#storage.append(entries);
    this.loop.respond(append);
    if (snapshot !== null) this.#owner.onProgress();
  }

  #captureSnapshot(): Snapshot | undefined {
    if (this.applier.isAhead) return undefined; // a member that lags ends that within a moment
    const snapshot: Snapshot = { ...this.#position(), data: new Uint8Array(0) };
    this.#states.capture(snapshot, encodeCheckpoint(this.#state));
    return snapshot;
  }

  #position(): Omit<Snapshot, 'data'> {
    const { index, confState } = this.applier;
    return { index, term: this.#storage.termOfApplied(index), confState };
  }
}

export function lengthOf(chunks: readonly Buffer[]): number {
  return chunks.reduce((bytes, { length }) => bytes + length, 0);
}
