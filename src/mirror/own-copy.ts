import { randomBytes } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { errorText } from '../api/error-text.ts';
import { copyOn, type MirrorWriter } from '../api/mirror-record.ts';
import {
  type CopyNote,
  giveUp,
  open,
  partialNote,
  release,
  resume,
  resumedNote,
  whyNoLink,
  whyNoResume,
} from '../api/mirror-rules.ts';
import { sizeOf } from '../api/persistent-volume.ts';
import { parseUnits } from '../api/quantity.ts';
import type { SeenVolume } from '../client/read-mirror.ts';
import { pause } from '../process/pause.ts';
import { PIECE_BYTES } from './block-set.ts';
import { CopyFiles } from './copy-files.ts';
import type { LeftSession } from './handover.ts';
import type { MirrorContext } from './mirror-context.ts';
import { type RecordStore, Refusal } from './record-store.ts';
import { type LentCopy, Replica } from './replica.ts';
import { takeBack } from './trash.ts';
import { requireKernel } from './volume-mount.ts';
import { Writer, type WriterOptions } from './writer.ts';

/** The record, with this board's copy as it is on disk. */
export interface Look {
  readonly seen: SeenVolume;
  readonly files: CopyFiles;
  readonly note: CopyNote | undefined;
}

/** A loan of the copy, with the session in its note. */
export interface Loan {
  readonly replica: Replica;
  readonly session: string;
}

/** Who hears of a writer's trouble. */
type Listeners = Pick<WriterOptions, 'onFailure' | 'tell'>;

const API_LOOK_MS = 2_000;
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
    const note = await files.readNote();
    const isBack = note === undefined && (await files.hasDisk()) && (await takeBack(seen, copy, files));
    return { seen, files, note: isBack ? await files.readNote() : note };
  }

  /** Makes this board the writer. @throws Refusal, or Error that says what the board lacks */
  async open({ seen, files, note: found }: Look, listeners: Listeners): Promise<Writer> {
    const { board } = this.#context;
    const identity = { board, session: newSession() };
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
        listeners.tell('Warning', 'VolumeResizeFailed', `${board}: ${errorText(error)}`);
        bytes = seen.record.bytes;
      });
    // Decided again: formatting takes its time, and others change the volume's object too.
    const record = await this.#store.swap((now) => {
      const next = now.record.content === seen.record.content ? open(now, identity, note) : 'the record has changed';
      return typeof next === 'string' ? next : { ...next, bytes: Math.max(bytes, next.bytes) };
    });
    return this.#write({ files, record, identity, ...listeners }, async (writer) => writer.start(note.session));
  }

  /** Makes this board the writer again, without the API. Gives up when the API returns: open() is quicker. @throws Error */
  async resume(listeners: Listeners): Promise<Writer> {
    const { board, clock } = this.#context;
    const { files, note } = await this.#recall();
    const record = resume(note);
    if (typeof record === 'string') throw new Refusal(record);
    await requireKernel();
    await this.#replica?.close();
    const identity = { board, session: newSession(), resumes: record.epoch };
    return this.#write({ files, record, identity, ...listeners }, async (writer) => {
      const done = new AbortController();
      const watch = async (): Promise<void> => {
        while (!done.signal.aborted && !(await this.#hasApi())) await pause(clock, API_LOOK_MS, done.signal);
        if (!done.signal.aborted) writer.fail({ why: 'the API is back', isDisk: false });
      };
      void watch();
      await writer.resume().finally(() => done.abort());
    });
  }

  /** Makes an earlier process's session this one's. @throws Error, and the writer has failed then */
  async carryOn({ process, place, record, identity }: LeftSession, listeners: Listeners): Promise<void> {
    const files = new CopyFiles(this.#volume, place);
    await this.#write({ files, record, identity, ...listeners }, async (writer) => writer.carryOn(process));
  }

  /** Lends the copy to a writer on another board, in place of any earlier one. @throws Error when it has no right to it */
  async lend({ seen, files, note }: Look, writer: MirrorWriter): Promise<Loan> {
    const { record } = seen;
    await this.#vacate(whyNoLink(seen, writer, this.#context.board, note));
    await files.allocate(record.bytes);
    // The session stays: this writer alone can know it, and knows what the copy has missed since.
    const [known, session] = [partialNote(record), note?.session ?? ''];
    if (copyOn(record, this.#context.board)?.state === 'partial') await files.writeNote({ ...known, session });
    return { replica: await this.#serve({ files, bytes: record.bytes, known }, writer), session };
  }

  /** Lends the copy to the last writer, by the notes alone and only while this board has no API either. @throws Error */
  async lendResumed(writer: MirrorWriter): Promise<Loan> {
    const { files, note } = await this.#recall();
    await this.#vacate(whyNoResume(note, writer) ?? ((await this.#hasApi()) ? 'it has the API' : undefined));
    const known = resumedNote(note, newSession());
    await files.writeNote(known);
    const { size: bytes } = await stat(files.image);
    return { replica: await this.#serve({ files, bytes, known }, writer), session: known.session };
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

  async #write(
    options: Omit<WriterOptions, 'context' | 'volume' | 'store'>,
    start: (writer: Writer) => Promise<void>,
  ): Promise<Writer> {
    const writer = new Writer({ ...options, context: this.#context, volume: this.#volume, store: this.#store });
    this.#writer = writer;
    await start(writer).catch((error: unknown) => {
      writer.fail({ why: errorText(error), isDisk: false });
      throw new Error(writer.failure?.why, { cause: error });
    });
    return writer;
  }

  /** Ends an earlier loan. @throws Error with the rule's refusal, or when the copy is open here */
  async #vacate(refusal: string | undefined): Promise<void> {
    if (this.#writer !== undefined) throw new Error(`it is still open on ${this.#context.board}`);
    if (refusal !== undefined) throw new Error(refusal);
    await this.#replica?.close();
  }

  async #serve(copy: LentCopy, writer: MirrorWriter): Promise<Replica> {
    const replica = (this.#replica = new Replica(this.#context, copy, writer));
    await replica.start().catch(async (error: unknown) => {
      await replica.close();
      throw error;
    });
    return replica;
  }

  /** The copy, found without the API. */
  async #recall(): Promise<{ readonly files: CopyFiles; readonly note: CopyNote }> {
    const place = this.#context.known.now.copies[this.#volume];
    const files = place === undefined ? undefined : new CopyFiles(this.#volume, place);
    const note = await files?.readNote();
    if (files === undefined || note === undefined)
      throw new Refusal(`${this.#context.board} finds no copy on its disk`);
    return { files, note };
  }

  async #hasApi(): Promise<boolean> {
    return this.#store.read().then(
      () => true,
      () => false,
    );
  }
}

function newSession(): string {
  return randomBytes(8).toString('hex');
}
