import { LogDamagedError } from './block.ts';

/** In front of each frame, big-endian. */
export const LENGTH_BYTES = 4;

/** The frames in a stream of pieces that are cut anywhere, without their lengths. @throws LogDamagedError */
export async function* framesOf(pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const piece of pieces) {
    const known = Buffer.concat([rest, piece]);
    let at = 0;
    while (known.length - at >= LENGTH_BYTES) {
      const end = at + LENGTH_BYTES + known.readUInt32BE(at);
      if (end > known.length) break;
      yield known.subarray(at + LENGTH_BYTES, end);
      at = end;
    }
    rest = known.subarray(at);
  }
  if (rest.length > 0) throw new LogDamagedError('the checkpoint ends within a chunk');
}

/** The bytes with their length in front. */
export function frameOf(bytes: Buffer): Buffer {
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}
