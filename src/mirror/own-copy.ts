import { randomBytes } from 'node:crypto';
import { errorText } from '../api/error-text.ts';
import { copyOn, type MirrorRecord } from '../api/mirror-record.ts';
import { type CopyNote, giveUp, open, partialNote, release, whyFenced } from '../api/mirror-rules.ts';
import { sizeOf } from '../api/persistent-volume.ts';
import { parseUnits } from '../api/quantity.ts';
import type { SeenVolume } from '../client/read-mirror.ts';
import { PIECE_BYTES } from './block-set.ts';
import { CopyFiles } from './copy-files.ts';
import type { MirrorContext, Tell } from './mirror-context.ts';
import { type RecordStore, Refusal } from './record-store.ts';
import { Replica } from './replica.ts';
import { requireKernel } from './volume-mount.ts';
import { Writer } from './writer.ts';

/** The record, with this board's copy as it is on disk. */
export interface Look {
  readonly seen: SeenVolume;
  readonly files: CopyFiles;
  readonly note: CopyNote | undefined;
}

/** ext4 with a journal needs some room. */
const BYTES_MIN = 16 * PIECE_BYTES;

/**
 * This board's copy of one volume: at rest, open for writing here, or lent to a writer elsewhere; never two of these.
 * The owner calls one method at a time.
 */
export class OwnCopy {
  readonly #context: MirrorContext;
  readonly #volume: string;
  readonly #store: RecordStore;
  #writer: Writer | undefined;
  #replica: Replica | undefined;
  /** A session that has ended here, until the record has heard how. */
  #ended: { readonly session: string; readonly content: 'clean' | 'unclean'; readonly isDisk: boolean } | undefined;

  constructor(context: MirrorContext, volume: string, store: RecordStore) {
    this.#context = context;
    this.#volume = volume;
    this.#store = store;
  }

  get writer(): Writer | undefined {
    return this.#writer;
  }

  get replica(): Replica | undefined {
    return this.#replica?.isOpen === true ? this.#replica : undefined;
  }

  /** Undefined when the record gives this board no copy. @throws StatusError */
  async look(): Promise<Look | undefined> {
    const seen = await this.#store.read();
    const copy = seen === undefined ? undefined : copyOn(seen.record, this.#context.board);
    if (seen === undefined || copy === undefined) return undefined;
    const files = new CopyFiles(this.#volume, copy);
    return { seen, files, note: await files.readNote() };
  }

  /** Makes this board the writer. @throws Refusal, or Error that says what the board lacks */
  async open({ seen, files, note: found }: Look, onFailure: () => void, tell: Tell): Promise<Writer> {
    const { board } = this.#context;
    const identity = { board, session: randomBytes(8).toString('hex') };
    const note = found ?? partialNote(seen.record);
    const opened = open(seen, identity, note);
    if (typeof opened === 'string') throw new Refusal(opened);
    await requireKernel();
    // The fence: the old writer gets no further acknowledgement, and none of its bytes arrives later.
    await this.#replica?.close();
    const wished = Math.max(BYTES_MIN, Math.ceil(parseUnits(sizeOf(seen.volume)) / PIECE_BYTES) * PIECE_BYTES);
    let bytes = Math.max(wished, seen.record.bytes);
    if (seen.record.content === 'blank') {
      await files.format(bytes);
      await files.writeNote(note);
    } else if (found === undefined) throw new Refusal(`the copy on ${board} is missing from its disk`);
    else
      await files.allocate(bytes).catch((error: unknown) => {
        tell('Warning', 'VolumeResizeFailed', `${board}: ${errorText(error)}`);
        bytes = seen.record.bytes;
      });
    // Decided again: formatting takes its time, and others change the volume's object too.
    const record = await this.#store.swap((now) => {
      const next = now.record.content === seen.record.content ? open(now, identity, note) : 'the record has changed';
      return typeof next === 'string' ? next : { ...next, bytes: Math.max(bytes, next.bytes) };
    });
    const options = { context: this.#context, volume: this.#volume, store: this.#store, files, record, identity };
    const writer = (this.#writer = new Writer({ ...options, onFailure, tell }));
    await writer.start(note.session).catch((error: unknown) => {
      writer.fail({ why: errorText(error), isDisk: false });
      throw error;
    });
    return writer;
  }

  /** Lends the copy to a writer on another board, in place of any earlier one. @throws Error when it has no right to it */
  async lend({ seen, files, note }: Look, writer: NonNullable<MirrorRecord['writer']>): Promise<Replica> {
    const why = this.#writer === undefined ? whyFenced(seen, writer) : `it is still open on ${this.#context.board}`;
    if (why !== undefined || seen.record.writer?.board !== writer.board) throw new Error(why ?? 'it is not the writer');
    await this.#replica?.close();
    const replica = (this.#replica = new Replica(this.#context, files, seen.record, writer));
    await replica.start(seen, this.#context.board, note).catch(async (error: unknown) => {
      await replica.close();
      throw error;
    });
    return replica;
  }

  /** Brings the copy to rest. Needs no API; release() tells the record. */
  async close(): Promise<void> {
    await this.#replica?.close();
    const writer = this.#writer;
    if (writer === undefined) return;
    const content = await writer.close();
    this.#ended = { session: writer.identity.session, content, isDisk: writer.failure?.isDisk === true };
    this.#writer = undefined;
  }

  /** Takes this board's name out of the record, if it stands there without a writer here. @returns whether it did */
  async release(seen: SeenVolume): Promise<boolean> {
    const { board } = this.#context;
    const { writer } = seen.record;
    if (writer?.board !== board || this.#writer !== undefined) return false;
    const ended = this.#ended?.session === writer.session ? this.#ended : undefined;
    const record = release(seen, writer, ended?.content ?? 'unclean');
    // A failing disk hands the volume to another board, if one can have it.
    const stale =
      typeof record === 'object' && ended?.isDisk === true ? giveUp({ ...seen, record }, board, 'stale') : '';
    await this.#store.put(seen, typeof stale === 'string' ? record : stale);
    return true;
  }
}
