import type { Readable } from 'node:stream';
import { nextTurn } from './next-turn.ts';

export type Piece = string | Buffer;

/** A body that is made while it is sent. Its pieces can be read once. */
export interface LongBody {
  readonly pieces: Iterable<Piece> | Readable;
  /** Roughly the bytes that it keeps in memory until it is sent. */
  readonly weight: number;
}

export type AnswerBody = Piece | LongBody;

/** Bytes written at once: TLS makes a copy of them, and keeps it until the client has taken them. */
export const CHUNK_BYTES = 64 * 1024;

export function isLong(body: AnswerBody): body is LongBody {
  return typeof body !== 'string' && !Buffer.isBuffer(body);
}

/**
 * The bytes in chunks of at most CHUNK_BYTES, each made when it is asked for, with a turn of the event loop between them.
 * @param pieces an empty one says that much work was done for few bytes, and is a turn too
 */
export async function* chunksOf(pieces: Iterable<Piece>): AsyncGenerator<Buffer, void> {
  let gathered: Piece[] = [];
  let length = 0;
  for (const piece of pieces) {
    gathered.push(piece);
    length += piece.length;
    if (length < CHUNK_BYTES && piece.length > 0) continue;
    yield* cut(joined(gathered));
    gathered = [];
    length = 0;
    await nextTurn();
  }
  yield* cut(joined(gathered));
}

export function joined(pieces: readonly Piece[]): Buffer {
  if (pieces.every((piece) => typeof piece === 'string')) return Buffer.from(pieces.join(''));
  const buffers = pieces.map((piece) => (typeof piece === 'string' ? Buffer.from(piece) : piece));
  return buffers.length === 1 && buffers[0] !== undefined ? buffers[0] : Buffer.concat(buffers);
}

function* cut(bytes: Buffer): Generator<Buffer, void> {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.subarray(at, at + CHUNK_BYTES);
}
