/** The part of the NBD protocol that both of our ends speak: fixed newstyle, one export, simple replies (NBD's doc/proto.md). */
import type { Readable } from 'node:stream';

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

/** Gives a function that reads exactly so many bytes; one call at a time. It throws when the stream ends first. */
export function byteReader(stream: Readable): (count: number) => Promise<Buffer> {
  const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  let rest: Buffer = Buffer.alloc(0);
  return async (count) => {
    const parts: Buffer[] = [];
    for (let missing = count; missing > 0;) {
      if (rest.length === 0) {
        const next = await chunks.next();
        if (next.done === true) throw new Error('the connection was closed');
        rest = next.value;
      }
      const part = rest.subarray(0, missing);
      parts.push(part);
      rest = rest.subarray(part.length);
      missing -= part.length;
    }
    return parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts);
  };
}

/** A number as the protocol writes it: big-endian. */
export function bigEndian(value: number, bytes: 2 | 4 | 8): Buffer {
  const buffer = Buffer.alloc(8);
  buffer.writeBigUInt64BE(BigInt(value));
  return buffer.subarray(8 - bytes);
}
