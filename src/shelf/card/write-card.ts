import { createHash, randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import { errorText } from '../../api/error-text.ts';
import { type Card, readWhole } from './open-card.ts';

/** Something is wrong with the card, not with what is written: another one may do. */
export class CardError extends Error {
  override readonly name = 'CardError';
}

interface Step {
  readonly what: 'writing' | 'checking';
  readonly doneBytes: number;
  readonly allBytes: number;
}

const CHUNK_BYTES = 4 * 2 ** 20;
/** What is written waits in memory: with more of it on the way, progress would not say how fast the card is. */
const FLUSH_BYTES = 64 * 2 ** 20;
const MARK_BYTES = 4096;
const GIB = 2 ** 30;

/**
 * Writes an image to a card and reads it back. Its first part, with the partition table, goes last: a card that was not
 * written to its end never boots.
 * @throws CardError when the card is at fault
 */
export async function writeCard(
  image: string,
  card: Card,
  tell: (step: Step) => void,
  signal: AbortSignal,
): Promise<void> {
  const source = await open(image, 'r');
  try {
    const { size } = await source.stat();
    if (size > card.bytes)
      throw new CardError(`it is too small: it holds ${inGb(card.bytes)}, and the image has ${inGb(size)}`);
    const first = Buffer.alloc(Math.min(CHUNK_BYTES, size));
    await readWhole(source, first, 0);
    const places = Array.from({ length: Math.ceil(size / CHUNK_BYTES) - 1 }, (_, index) => (index + 1) * CHUNK_BYTES);
    const chunk = Buffer.alloc(CHUNK_BYTES);
    const written = createHash('sha256');
    const read = createHash('sha256');
    try {
      await checkSize(card);
      await card.write(Buffer.alloc(first.length), 0);
      for (const at of places) {
        signal.throwIfAborted();
        const part = chunk.subarray(0, await readWhole(source, chunk, at));
        written.update(part);
        await card.write(part, at);
        if (at % FLUSH_BYTES === 0) await card.flush();
        tell({ what: 'writing', doneBytes: at + part.length, allBytes: size });
      }
      await card.flush();
      for (const at of places) {
        signal.throwIfAborted();
        const part = chunk.subarray(0, Math.min(CHUNK_BYTES, size - at));
        await card.read(part, at);
        read.update(part);
        tell({ what: 'checking', doneBytes: at + part.length, allBytes: size });
      }
      if (!read.digest().equals(written.digest())) throw new CardError('it gives back something else than was written');
      await writeAndCheck(card, first, 0);
    } catch (error) {
      if (error instanceof CardError || signal.aborted) throw error;
      throw new CardError(whyFailed(error), { cause: error });
    }
  } finally {
    await source.close();
  }
}

async function writeAndCheck(card: Card, data: Buffer, at: number): Promise<void> {
  await card.write(data, at);
  await card.flush();
  const found = Buffer.alloc(data.length);
  await card.read(found, at);
  if (!found.equals(data)) throw new CardError('it gives back something else than was written');
}

/**
 * A card that lies about its size takes all writes, and keeps those beyond its end at its beginning or nowhere: marks at
 * doubling distances and at the end must all be there afterwards.
 */
async function checkSize(card: Card): Promise<void> {
  const end = (Math.floor(card.bytes / MARK_BYTES) - 1) * MARK_BYTES;
  const places = [0];
  for (let at = GIB; at < end; at *= 2) places.push(at);
  places.push(end);
  const marks = places.map((at) => ({ at, mark: randomBytes(MARK_BYTES) }));
  for (const { at, mark } of marks) await card.write(mark, at);
  await card.flush();
  const found = Buffer.alloc(MARK_BYTES);
  for (const { at, mark } of marks) {
    await card.read(found, at);
    if (!found.equals(mark)) throw new CardError(`it holds less than the ${inGb(card.bytes)} that it claims`);
  }
}

function whyFailed(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  if (code === 'ENXIO' || code === 'ENODEV' || code === 'ENOMEDIUM') return 'it was pulled out';
  return code === 'EIO' ? 'it fails to read or write, or was pulled out' : errorText(error);
}

/** As makers count. */
export function inGb(bytes: number): string {
  return `${(bytes / 1e9).toFixed(1)} GB`;
}
