import { Readable } from 'node:stream';
import { createGzip } from 'node:zlib';

/**
 * The body of an answer. A list is the pieces of its text, most of which the cache holds anyway: joined, it would stand in
 * memory three times over before its first byte is sent.
 */
export type AnswerBody = string | Buffer | readonly string[];

/** What is written at once: TLS makes a copy of it, and keeps that until the client has taken it. */
export const CHUNK_BYTES = 64 * 1024;

export function byteLengthOf(body: AnswerBody): number {
  if (typeof body === 'string' || Buffer.isBuffer(body)) return Buffer.byteLength(body);
  return body.reduce((sum, piece) => sum + Buffer.byteLength(piece), 0);
}

export function bytesOf(body: AnswerBody): Buffer {
  return Buffer.isBuffer(body) ? body : Buffer.from(typeof body === 'string' ? body : body.join(''));
}

/** The bytes, each chunk made when it is asked for. */
export function* chunksOf(body: AnswerBody): Generator<Buffer, void> {
  if (typeof body === 'string' || Buffer.isBuffer(body)) {
    const bytes = bytesOf(body);
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.subarray(at, at + CHUNK_BYTES);
    return;
  }
  let text = '';
  for (const piece of body) {
    if (text.length + piece.length > CHUNK_BYTES) {
      yield* chunksOf(text);
      text = '';
    }
    text += piece;
  }
  yield* chunksOf(text);
}

export async function gzipped(body: AnswerBody): Promise<Buffer> {
  const packed = Readable.from(chunksOf(body), { objectMode: false }).pipe(createGzip({ level: 1 }));
  return Buffer.concat(await Array.fromAsync<Buffer>(packed));
}
