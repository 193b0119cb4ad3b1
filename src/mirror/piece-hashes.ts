import { hash } from 'node:crypto';
import { exec } from '../host/exec.ts';
import { PIECE_BYTES, type Range } from './block-set.ts';
import type { NbdClient } from './nbd-client.ts';

/** So much of an image is hashed for one request: a few seconds of a card. */
export const STRETCH_BYTES = 64 * PIECE_BYTES;

interface Extent {
  readonly start: number;
  readonly length: number;
  readonly zero: boolean;
}

/** A hash for each piece of a stretch of an image. Pieces that were never written are not read. */
export async function pieceHashes(image: string, reader: NbdClient, { offset, length }: Range): Promise<string[]> {
  const where = [`--start-offset=${offset}`, `--max-length=${length}`];
  const { stdout } = await exec(['qemu-img', 'map', '--force-share', '--output=json', '-f', 'raw', ...where, image]);
  const holes = (JSON.parse(stdout) as Extent[]).filter(({ zero }) => zero);
  const ofZeros = hashOf(Buffer.alloc(PIECE_BYTES));
  const hashes: string[] = [];
  for (let at = offset; at < offset + length; at += PIECE_BYTES) {
    const isHole = holes.some((hole) => hole.start <= at && at + PIECE_BYTES <= hole.start + hole.length);
    hashes.push(isHole ? ofZeros : hashOf(await reader.read(at, PIECE_BYTES)));
  }
  return hashes;
}

function hashOf(piece: Buffer): string {
  return hash('sha256', piece, 'base64');
}
