import { deflateRawSync, inflateRawSync } from 'node:zlib';

/** The format of a member's segments and checkpoints. In format 2, long batches and the state are compressed. */
export type Format = 1 | 2;

/** @throws RangeError when a later release has written the file */
export function checkFormat(version: number, what: string): Format {
  if (version === 1 || version === 2) return version;
  throw new RangeError(`${what} has format ${version}: this release reads 1 and 2`);
}

/** At the quickest level: it runs on the event loop, and renewals of a Lease differ in a few bytes. */
export function compress(bytes: Buffer): Buffer {
  return deflateRawSync(bytes, { level: 1 });
}

/** Only for bytes whose checksum is right. */
export function expand(bytes: Buffer): Buffer {
  return inflateRawSync(bytes);
}
