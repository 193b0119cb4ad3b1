import { randomBytes } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import type { MirrorWriter } from '../api/mirror-record.ts';
import type { CopyNote } from '../api/mirror-rules.ts';
import type { Range } from './block-set.ts';
import type { CopyFiles } from './copy-files.ts';
import type { MirrorContext } from './mirror-context.ts';
import { pieceHashes, STRETCH_BYTES } from './piece-hashes.ts';
import { freeSpent } from './spent-buffers.ts';
import { StorageDaemon } from './storage-daemon.ts';

/** The copy when the loan begins. */
export interface LentCopy {
  readonly files: CopyFiles;
  readonly bytes: number;
  /** The epoch and the boards that this board knows of. */
  readonly known: Pick<CopyNote, 'promised' | 'boards'>;
}

const RECORD_BYTES = 16 * 1024;
const BACKLOG_BYTES_MAX = 2 ** 20;

/** This board's copy, lent to a writer on another board for the life of one connection. Closing it is the fence. */
export class Replica {
  /** Names this loan in the writer's later calls. */
  readonly id: string;
  readonly writer: MirrorWriter;
  readonly #copy: LentCopy;
  readonly #dir: string;
  #daemon: StorageDaemon | undefined;
  #socket: Duplex | undefined;
  #closing: Promise<void> | undefined;

  constructor(context: MirrorContext, copy: LentCopy, writer: MirrorWriter) {
    this.id = randomBytes(8).toString('hex');
    this.writer = writer;
    this.#copy = copy;
    this.#dir = join(context.runDir, 'daemons', this.id);
  }

  /** Whether the writer may still reach the copy. */
  get isOpen(): boolean {
    return this.#closing === undefined;
  }

  /** Starts its daemon. */
  async start(): Promise<void> {
    await mkdir(this.#dir, { recursive: true });
    this.#daemon = await StorageDaemon.start({ dir: this.#dir, image: this.#copy.files.image, role: 'copy' });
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
    daemon.pipe(socket);
    forward(socket, daemon);
  }

  async hashes(range: Range): Promise<readonly string[]> {
    const [{ offset, length }, { files, bytes }, daemon] = [range, this.#copy, this.#daemon];
    const isInside = offset >= 0 && length > 0 && length <= STRETCH_BYTES && offset + length <= bytes;
    if (!isInside || daemon === undefined) throw new Error('the stretch is not in the image');
    return pieceHashes(files.image, () => daemon.connect(bytes), range);
  }

  /** @param epoch of the writer when the copy became identical to its own */
  async noteFresh(epoch: number): Promise<void> {
    if (!Number.isSafeInteger(epoch) || epoch < 0) throw new Error('the epoch is no number');
    const { promised, boards } = this.#copy.known;
    const { session } = this.writer;
    await this.#copy.files.writeNote({ promised: Math.max(epoch, promised), holds: epoch, session, boards });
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

/** As pipe(), but the TLS records of a large write that have arrived together go on in one system call. */
function forward(from: Duplex, to: Duplex): void {
  from.on('data', (chunk: Buffer) => {
    if (chunk.length < RECORD_BYTES && to.writableLength === 0) {
      // Without a callback, as in `sender`. The socket nearly always takes the bytes at once.
      to.write(chunk);
      if (to.writableLength === 0) freeSpent(chunk);
      return;
    }
    if (chunk.length >= RECORD_BYTES && to.writableCorked === 0) {
      to.cork();
      setImmediate(() => to.uncork());
    }
    const isTaken = to.write(chunk, (error) => error ?? freeSpent(chunk));
    if (!isTaken && to.writableLength > BACKLOG_BYTES_MAX) from.pause();
  });
  to.on('drain', () => from.resume());
  from.resume();
}
