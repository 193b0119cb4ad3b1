/** The part of the NBD protocol that both of our ends speak: fixed newstyle, one export, simple replies (NBD's doc/proto.md). */
import type { Readable, Writable } from 'node:stream';
import { freeSpent } from './spent-buffers.ts';

export const GREETING = Buffer.from('NBDMAGICIHAVEOPT');
export const OPTION_MAGIC = GREETING.subarray(8);
/** FIXED_NEWSTYLE and NO_ZEROES. */
export const HANDSHAKE_FLAGS = 3;
export const OPTION_EXPORT_NAME = 1;
export const REQUEST_MAGIC = 0x25_60_95_13;
export const REPLY_MAGIC = 0x67_44_66_98;
export const REQUEST_BYTES = 28;
export const REPLY_BYTES = 16;
/** The protocol's limit for one request. */
export const PAYLOAD_BYTES_MAX = 32 * 2 ** 20;
export const COMMAND = { read: 0, write: 1, disconnect: 2, flush: 3 } as const;
/** HAS_FLAGS and SEND_FLUSH. */
export const CAN_FLUSH = 5;
const SLICE_BYTES = 128 * 1024;

/** A parser: it yields how many bytes it needs next, and is resumed with them. */
export type Parser = Generator<number, void, Buffer>;

/**
 * Feeds a stream to a parser as the bytes arrive, with no promise and one copy for each step. The parser owns that copy.
 * Settles when the parser returns. @throws the parser's error, or Error when the stream ends first
 */
export async function parse(stream: Readable, parser: Parser): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let step = parser.next();
  /** Bytes of a step that spans chunks. */
  let gathered: Buffer | undefined;
  let filled = 0;
  const take = (chunk: Buffer): void => {
    for (let at = 0; step.done !== true && (at < chunk.length || step.value === 0);) {
      const count = Math.min(step.value - filled, chunk.length - at);
      const whole = (gathered ??= Buffer.allocUnsafe(step.value));
      whole.set(chunk.subarray(at, (at += count)), filled);
      if ((filled += count) < step.value) return;
      gathered = undefined;
      filled = 0;
      step = parser.next(whole);
    }
    if (step.done === true) resolve();
  };
  stream.on('data', (chunk: Buffer) => {
    try {
      take(chunk);
      freeSpent(chunk);
    } catch (error) {
      step = { done: true, value: undefined };
      reject(error);
    }
  });
  const onEnd = (): void => reject(new Error('the connection was closed'));
  stream.on('error', reject).on('end', onEnd).on('close', onEnd).resume();
  if (stream.destroyed) onEnd();
  return promise;
}

/**
 * Gives the function that sends a header with its payload. A large payload goes slice by slice, without a copy: a TLS
 * connection keeps a buffer of its largest write for good.
 */
export function sender(stream: Writable): (header: Buffer, payload?: Buffer | void) => void {
  const slices: { readonly bytes: Buffer; readonly isCopy?: true }[] = [];
  let sending: (typeof slices)[number] | undefined;
  const sendNext = (error?: Error | null): void => {
    if (sending?.isCopy === true && !error) freeSpent(sending.bytes);
    sending = stream.destroyed ? undefined : slices.shift();
    if (sending === undefined) slices.length = 0;
    else stream.write(sending.bytes, sendNext);
  };
  return (header, payload) => {
    // A write without a callback spares Node a turn of its tick queue.
    if (!payload && sending === undefined) stream.write(header);
    else if (!payload) slices.push({ bytes: header });
    else if (payload.length < SLICE_BYTES) slices.push({ bytes: Buffer.concat([header, payload]), isCopy: true });
    else {
      slices.push({ bytes: header });
      for (let at = 0; at < payload.length; at += SLICE_BYTES)
        slices.push({ bytes: payload.subarray(at, at + SLICE_BYTES) });
    }
    if (sending === undefined) sendNext();
  };
}

/** A number as the protocol writes it: big-endian. */
export function bigEndian(value: number, bytes: 2 | 4 | 8): Buffer {
  const buffer = Buffer.alloc(8);
  buffer.writeBigUInt64BE(BigInt(value));
  return buffer.subarray(8 - bytes);
}
