import { PIECE_BYTES, type Range } from './block-set.ts';
import type { CopyFiles } from './copy-files.ts';
import type { NbdClient } from './nbd-client.ts';
import type { PeerLink } from './peer-link.ts';
import { pieceHashes, stretchesOf, UNREADABLE } from './piece-hashes.ts';

/** Our copy and a fresh one on another board. */
export interface CompareOptions {
  readonly link: PeerLink;
  readonly files: CopyFiles;
  /** A new connection to our image. */
  readonly connect: () => NbdClient;
  readonly bytes: number;
  /** Runs work while no write is under way. */
  readonly quiet: <T>(work: () => Promise<T>) => Promise<T>;
}

/** Which copy of a piece was written anew, and why. */
export type Mend = 'ours was unreadable' | 'theirs was unreadable' | 'they differed';

/** Reads both copies whole while the pod goes on writing, and mends each piece that is unreadable or differs. */
export async function compare(options: CompareOptions, signal: AbortSignal): Promise<readonly Mend[]> {
  const mends: Mend[] = [];
  for (const stretch of stretchesOf(options.bytes)) {
    signal.throwIfAborted();
    for (const { offset } of await suspects(options, stretch)) {
      // Most of them were written between the two reads: a second look saves the freeze.
      const isStill = (await suspects(options, { offset, length: PIECE_BYTES })).length > 0;
      const mend = isStill ? await mendPiece(options, offset) : undefined;
      if (mend !== undefined) mends.push(mend);
    }
  }
  return mends;
}

/**
 * Makes both copies of one piece alike. A readable one mends an unreadable one. Between two readable ones ours wins: it is
 * the one that the pod has been reading.
 *
 * @throws Error when neither can be read
 */
export async function mendPiece(options: CompareOptions, offset: number): Promise<Mend | undefined> {
  const { link, files, connect, quiet } = options;
  return quiet(async () => {
    const [piece] = await suspects(options, { offset, length: PIECE_BYTES });
    if (piece === undefined) return undefined;
    if (piece.ours === UNREADABLE) {
      if (piece.theirs === UNREADABLE) throw new Error(`neither copy can be read at byte ${offset}`);
      await files.overwrite(offset, await link.read(offset, PIECE_BYTES));
      return 'ours was unreadable';
    }
    const reader = connect();
    await link.write(offset, await reader.read(offset, PIECE_BYTES).finally(() => reader.close()));
    await link.flush();
    return piece.theirs === UNREADABLE ? 'theirs was unreadable' : 'they differed';
  });
}

async function suspects(
  { link, files, connect }: CompareOptions,
  range: Range,
): Promise<readonly { offset: number; ours: string; theirs: string | undefined }[]> {
  const [own, others] = await Promise.all([pieceHashes(files.image, connect, range), link.hashes(range)]);
  return own
    .map((ours, index) => ({ offset: range.offset + index * PIECE_BYTES, ours, theirs: others[index] }))
    .filter(({ ours, theirs }) => ours === UNREADABLE || ours !== theirs);
}
