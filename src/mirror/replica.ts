import { randomBytes } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { copyOn, type MirrorRecord, type MirrorWriter } from '../api/mirror-record.ts';
import { type CopyNote, freshNote, partialNote, type SeenRecord, whyNoLink } from '../api/mirror-rules.ts';
import type { Range } from './block-set.ts';
import type { CopyFiles } from './copy-files.ts';
import type { MirrorContext } from './mirror-context.ts';
import { pieceHashes, STRETCH_BYTES } from './piece-hashes.ts';
import { StorageDaemon } from './storage-daemon.ts';

/** This board's copy, lent to a writer on another board for the life of one connection. Closing it is the fence. */
export class Replica {
  /** Names this loan in the writer's later calls. */
  readonly id: string;
  readonly writer: MirrorWriter;
  readonly #record: MirrorRecord;
  readonly #files: CopyFiles;
  readonly #dir: string;
  #daemon: StorageDaemon | undefined;
  #socket: Duplex | undefined;
  #closing: Promise<void> | undefined;

  constructor(context: MirrorContext, files: CopyFiles, record: MirrorRecord, writer: MirrorWriter) {
    this.id = randomBytes(8).toString('hex');
    this.writer = writer;
    this.#record = record;
    this.#files = files;
    this.#dir = join(context.runDir, 'daemons', this.id);
  }

  /** Whether the writer may still reach the copy. */
  get isOpen(): boolean {
    return this.#closing === undefined;
  }

  /** Readies the image and starts its daemon. @throws Error when the writer has no right to it */
  async start(seen: SeenRecord, board: string, note: CopyNote | undefined): Promise<void> {
    const why = whyNoLink(seen, this.writer, board, note);
    if (why !== undefined) throw new Error(why);
    await this.#files.allocate(seen.record.bytes);
    // The session stays: this writer alone can know it, and knows what the copy has missed since.
    if (copyOn(seen.record, board)?.state === 'partial')
      await this.#files.writeNote({ ...partialNote(seen.record), session: note?.session ?? '' });
    await mkdir(this.#dir, { recursive: true });
    this.#daemon = await StorageDaemon.start({ dir: this.#dir, image: this.#files.image, role: 'copy' });
  }

  /** Joins the writer's connection to the daemon, until either ends. */
  serve(socket: Duplex): void {
    if (this.#daemon === undefined || !this.isOpen || socket.destroyed) {
      socket.destroy();
      return void this.close();
    }
    this.#socket = socket;
    const daemon = connect(this.#daemon.socket);
    for (const end of [socket, daemon]) end.on('error', () => undefined).on('close', () => void this.close());
    socket.pipe(daemon).pipe(socket);
  }

  async hashes(range: Range): Promise<readonly string[]> {
    const { offset, length } = range;
    const isInside = offset >= 0 && length > 0 && length <= STRETCH_BYTES && offset + length <= this.#record.bytes;
    if (!isInside || this.#daemon === undefined) throw new Error('the stretch is not in the image');
    const reader = this.#daemon.connect(this.#record.bytes);
    return pieceHashes(this.#files.image, reader, range).finally(() => reader.close());
  }

  /** @param epoch of the writer when the copy became identical to its own */
  async noteFresh(epoch: number): Promise<void> {
    if (!Number.isSafeInteger(epoch) || epoch < 0) throw new Error('the epoch is no number');
    const note = freshNote({ ...this.#record, epoch }, this.writer.session);
    await this.#files.writeNote({ ...note, promised: Math.max(epoch, this.#record.epoch) });
  }

  /** Settles when no byte of this writer can reach the image any more. Never rejects. */
  async close(): Promise<void> {
    this.#closing ??= (async () => {
      this.#socket?.destroy();
      await this.#daemon?.kill();
      await rm(this.#dir, { recursive: true, force: true }).catch(() => undefined);
    })();
    return this.#closing;
  }
}
