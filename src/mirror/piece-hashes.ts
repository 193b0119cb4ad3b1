import { hash } from 'node:crypto';
import { exec } from '../host/exec.ts';
import { PIECE_BYTES, type Range } from './block-set.ts';
import { DiskError, type NbdClient } from './nbd-client.ts';
import { freeSpent } from './spent-buffers.ts';

/** So much of an image is hashed for one request: a few seconds of a card. */
export const STRETCH_BYTES = 64 * PIECE_BYTES;
/** In place of the hash of a piece that the disk cannot read. */
export const UNREADABLE = 'unreadable';

/** The stretches of an image, in order. */
export function* stretchesOf(bytes: number): Generator<Range> {
  for (let offset = 0; offset < bytes; offset += STRETCH_BYTES)
    yield { offset, length: Math.min(STRETCH_BYTES, bytes - offset) };
}

/** The parts of a range that were never written. */
export async function holesOf(image: string, { offset, length }: Range): Promise<readonly Range[]> {
  const where = [`--start-offset=${offset}`, `--max-length=${length}`];
  const { stdout } = await exec(['qemu-img', 'map', '--force-share', '--output=json', '-f', 'raw', ...where, image]);
  const extents = JSON.parse(stdout) as { start: number; length: number; zero: boolean }[];
  return extents.filter(({ zero }) => zero).map((hole) => ({ offset: hole.start, length: hole.length }));
}

/** A hash for each piece of a stretch of an image. Pieces that were never written are not read. */
export async function pieceHashes(image: string, connect: () => NbdClient, range: Range): Promise<string[]> {
  const holes = await holesOf(image, range);
  const ofZeros = hashOf(Buffer.alloc(PIECE_BYTES));
  const hashes: string[] = [];
  let reader = connect();
  const unreadable = (error: unknown): string => {
    if (!(error instanceof DiskError)) throw error;
    reader = connect();
    return UNREADABLE;
  };
  try {
    for (let at = range.offset; at < range.offset + range.length; at += PIECE_BYTES) {
      const isHole = holes.some((hole) => hole.offset <= at && at + PIECE_BYTES <= hole.offset + hole.length);
      hashes.push(isHole ? ofZeros : await reader.read(at, PIECE_BYTES).then(hashOf, unreadable));
    }
  } finally {
    reader.close();
  }
  return hashes;
}

/** Frees the piece. */
function hashOf(piece: Buffer): string {
  const digest = hash('sha256', piece, 'base64');
  freeSpent(piece);
  return digest;
}
