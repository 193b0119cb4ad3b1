import type { Duplex } from 'node:stream';
import { errorText } from '../api/error-text.ts';
import { boardsWith, copyOn, type MirrorWriter } from '../api/mirror-record.ts';
import { type CopyNote, isInDoubt, whyFenced } from '../api/mirror-rules.ts';
import type { ObjectReference } from '../api/objects.ts';
import { sizeOf } from '../api/persistent-volume.ts';
import { parseUnits } from '../api/quantity.ts';
import { StatusError } from '../api/status.ts';
import { Doorbell } from '../process/doorbell.ts';
import { Turns } from '../process/turns.ts';
import { Comparisons } from './comparisons.ts';
import { CopyFate, isDone } from './copy-fate.ts';
import type { LeftSession } from './handover.ts';
import type { MirrorContext, Tell } from './mirror-context.ts';
import { type Loan, type Look, OwnCopy } from './own-copy.ts';
import { RecordStore, Refusal } from './record-store.ts';
import { Repairs } from './repairs.ts';
import type { Replica } from './replica.ts';
import { VolumeHolds } from './volume-holds.ts';
import { type VolumeUser, VolumeUsers } from './volume-users.ts';
import type { Writer } from './writer.ts';

/** Between two looks at a volume that is not as it should be. One that is, is looked at only when its record changes. */
const AGAIN_MS = 3_000;
const AT_REST_MS = 24 * 3_600_000;

/** Looks after one volume on this board: mounts it for pods, lends it to other boards, repairs it, deletes it. */
export class VolumeKeeper {
  readonly #context: MirrorContext;
  readonly #name: string;
  readonly #store: RecordStore;
  readonly #copy: OwnCopy;
  readonly #fate: CopyFate;
  readonly #users: VolumeUsers;
  readonly #repairs: Repairs;
  readonly #comparisons: Comparisons;
  readonly #holds = new VolumeHolds(() => this.ring());
  /** Everything that changes `#copy` or `#users` takes its turn. */
  readonly #turns = new Turns();
  readonly #bell = new Doorbell();
  #claim: ObjectReference | undefined;

  constructor(context: MirrorContext, name: string) {
    this.#context = context;
    this.#name = name;
    this.#store = new RecordStore(context, name);
    this.#copy = new OwnCopy(context, name, this.#store);
    this.#fate = new CopyFate({ context, copy: this.#copy, store: this.#store, tell: this.#tell });
    this.#users = new VolumeUsers(context, name);
    this.#repairs = new Repairs(context, name, this.#tell);
    this.#comparisons = new Comparisons(context, this.#tell);
  }

  /** The loan of the copy to another board, if there is one. */
  get replica(): Replica | undefined {
    return this.#copy.replica;
  }

  /** Has the volume looked at soon. */
  readonly ring = (): void => this.#bell.ring();

  /** Follows the record until aborted, and then closes the volume. To be called before anything else. */
  async run(left: LeftSession | undefined, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#context;
    await this.#inTurn(async () => {
      await this.#users.load(left !== undefined);
      // A failure is the writer's, and is cleared as any other.
      if (left !== undefined) await this.#copy.carryOn(left, this.#listeners).catch(() => undefined);
    });
    while (!signal.aborted) {
      const isAtRest = await this.#reconcile().catch((error: unknown) => {
        log.debug('a volume is looked at again', { volume: this.#name, error });
        return false;
      });
      await this.#bell.wait({ ms: isAtRest ? AT_REST_MS : AGAIN_MS, settleMs: 0, clock }, signal);
    }
    this.#holds.cut('all');
    await this.#inTurn(async () => {
      await this.#copy.close();
      const look = await this.#copy.look();
      if (look !== undefined) await this.#copy.release(look.seen);
    }).catch((error: unknown) => log.warn('a volume was not closed in order', { volume: this.#name, error }));
  }

  /** Opens and mounts the volume unless that is done. @returns the folder for the pod @throws Error for the pod's Event */
  async mount(user: VolumeUser): Promise<string> {
    return this.#inTurn(async () => {
      await this.#clearFailure();
      const writer = await this.#writerForPod();
      const folder = await writer.mount().catch((error: unknown) => {
        writer.fail({ why: errorText(error), isDisk: false });
        throw error;
      });
      await this.#users.add(user);
      return folder;
    }).finally(this.ring);
  }

  /** Notes that a pod has unmounted the volume. It is closed soon after the last one. */
  async unmount(uid: string): Promise<void> {
    await this.#inTurn(async () => {
      const wasUsed = !this.#users.isEmpty;
      await this.#users.remove(uid);
      if (!wasUsed || !this.#users.isEmpty) return;
      // The pod's successor may need the volume on another board.
      this.#holds.cut('snapshots');
      this.#comparisons.giveWay();
    }).finally(this.ring);
  }

  /** Gives the agent the volume's files, or a snapshot of them, until it hangs up. @returns their folder */
  async hold(socket: Duplex, isSnapshot: boolean): Promise<string> {
    return this.#inTurn(async () => {
      await this.#clearFailure();
      return this.#holds.add(this.#copy.writer ?? (await this.#openWhole()), socket, isSnapshot);
    }).finally(this.ring);
  }

  /** Lets pods have a volume that the agent holds and has filled. */
  async filled(): Promise<void> {
    const { writer } = this.#copy;
    if (writer === undefined || this.#holds.isEmpty) throw new Error('the volume was closed meanwhile');
    await writer.amend((record) => ({ ...record, isFilling: undefined }));
  }

  /** Lends the copy to the writer. */
  async lend(writer: MirrorWriter): Promise<Loan> {
    return this.#inTurn(async () => {
      if (writer.resumes === undefined) return this.#copy.lend(await this.#mustLook(), writer);
      await this.#clearFailure();
      return this.#copy.lendResumed(writer);
    });
  }

  /** Notes for the writer that the copy is identical to its own. @throws Error when the loan has ended */
  async noteFresh(replica: Replica, epoch: number): Promise<void> {
    await this.#inTurn(async () => {
      if (!replica.isOpen) throw new Error('the link has ended');
      await replica.noteFresh(epoch);
    });
  }

  /** The copy's note for a board that settles a doubt; nobody is writing to the copy then. */
  async note(asker: string): Promise<CopyNote | null> {
    return this.#inTurn(async () => {
      const { seen, files } = await this.#mustLook();
      if (copyOn(seen.record, asker) === undefined) throw new Error(`${asker} has no copy`);
      if (this.#copy.writer !== undefined) throw new Error('the volume is open');
      await this.#copy.close();
      return (await files.readNote()) ?? null;
    });
  }

  /** @returns whether nothing is left to do until the record changes */
  async #reconcile(): Promise<boolean> {
    // Before the turn: whoever has it may be waiting for a write that only this failure ends.
    const { writer } = this.#copy;
    if (writer !== undefined && writer.failure === undefined) await this.#failIfFenced(writer);
    const look = await this.#inTurn(async () => this.#tidy());
    if (look === undefined) return true;
    const { seen, note } = look;
    if (isInDoubt(seen, note)) return this.#fate.settle(look).then(() => false);
    const isFresh = copyOn(seen.record, this.#context.board)?.state === 'fresh' && note !== undefined;
    const mayRepair = isFresh && (seen.record.writer?.board ?? this.#context.board) === this.#context.board;
    const due = mayRepair ? await this.#repairs.due(seen.record) : [];
    await this.#inTurn(async () => {
      for (const board of due) this.#repairs.start(this.#copy.writer ?? (await this.#open()), board, this.ring);
      if (isFresh && this.#comparisons.isDue(seen))
        this.#comparisons.start(this.#copy.writer ?? (await this.#open()), seen, this.ring);
      const isUsed = !this.#users.isEmpty || !this.#holds.isEmpty || this.#repairs.isBusy || this.#comparisons.isBusy;
      if (this.#copy.writer === undefined || isUsed) return;
      await this.#copy.close();
      this.ring();
    });
    const isWhole = boardsWith(seen.record, 'stale', 'partial').length === 0;
    return !this.#fate.isMissing && (isWhole || !mayRepair);
  }

  async #failIfFenced(writer: Writer): Promise<void> {
    const seen = await this.#store.read();
    const why = seen === undefined ? 'the volume is gone' : whyFenced(seen, writer.identity);
    if (why !== undefined) writer.fail({ why, isDisk: false });
  }

  /** Ends what the record no longer allows. @returns undefined when the record has changed by it, or names no copy here */
  async #tidy(): Promise<Look | undefined> {
    await this.#clearFailure();
    await this.#users.replaceBroken();
    await this.#copy.writer?.adopt();
    const look = await this.#copy.look();
    const { replica } = this.#copy;
    if (replica !== undefined && (look === undefined || whyFenced(look.seen, replica.writer) !== undefined))
      await replica.close();
    if (look === undefined) return undefined;
    const { seen, note } = look;
    this.#claim = seen.volume.spec?.claimRef;
    if (isDone(seen.volume) && this.#users.isEmpty) {
      await this.#fate.delete(look);
      return undefined;
    }
    if (isInDoubt(seen, note)) return look;
    return (await this.#copy.release(seen)) || (await this.#fate.leave(look)) ? undefined : look;
  }

  async #writerForPod(): Promise<Writer> {
    const { writer } = this.#copy;
    if (writer !== undefined && !this.#users.isEmpty) return writer;
    const look = await this.#mustLook().catch((error: unknown) => {
      if (!(error instanceof StatusError)) throw error;
    });
    if (look?.seen.record.isFilling === true) throw new Refusal('it is not yet filled from its backup');
    if (look !== undefined) {
      // A volume grows when it is opened, and the last pod may have left only a moment ago.
      const isSmall = look.seen.record.bytes < parseUnits(sizeOf(look.seen.volume));
      if (writer !== undefined && isSmall && this.#holds.isEmpty) await this.#copy.close();
      return this.#copy.writer ?? this.#openWhole(look);
    }
    if (writer?.identity.resumes !== undefined) return writer;
    if (writer !== undefined) throw new Error('the API is away');
    return this.#copy.resume(this.#listeners).catch((error: unknown) => {
      throw new Error(`the API is away, and it cannot start without: ${errorText(error)}`, { cause: error });
    });
  }

  /** Opens the volume; a new one gets its other copies first. */
  async #openWhole(given?: Look): Promise<Writer> {
    let look = given ?? (await this.#mustLook());
    // A close of a moment ago must be in the record first, or it passes for unclean and costs the other copy its freshness.
    if (await this.#copy.release(look.seen)) look = await this.#mustLook();
    const writer = await this.#open(look);
    if (look.seen.record.content === 'blank') await this.#repairs.fill(writer, look.seen.record, this.ring);
    return writer;
  }

  async #open(look?: Look): Promise<Writer> {
    return this.#copy.open(look ?? (await this.#mustLook()), this.#listeners);
  }

  async #clearFailure(): Promise<void> {
    const failure = this.#copy.writer?.failure;
    if (failure === undefined) return;
    this.#context.log.warn('a volume has failed', { volume: this.#name, why: failure.why });
    if (!this.#users.isEmpty) this.#tell('Warning', 'VolumeFailed', `${this.#context.board}: ${failure.why}`);
    this.#users.break(failure.why);
    this.#holds.cut('all');
    await this.#copy.close();
  }

  async #mustLook(): Promise<Look> {
    const look = await this.#copy.look();
    if (look === undefined) throw new Refusal(`${this.#context.board} has no copy of the volume`);
    this.#claim = look.seen.volume.spec?.claimRef;
    return look;
  }

  async #inTurn<T>(work: () => Promise<T>): Promise<T> {
    return this.#turns.run('', work);
  }

  readonly #tell: Tell = (type, reason, message) => {
    if (this.#claim !== undefined) this.#context.recorder.record(this.#claim, type, reason, message);
  };

  readonly #listeners = { onFailure: this.ring, tell: this.#tell };
}
