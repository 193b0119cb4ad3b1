import { type BlockSet, PIECE_BYTES, type Range } from './block-set.ts';
import type { PeerCopy } from './peer-copy.ts';
import type { CompareOptions } from './compare.ts';
import { pieceHashes, stretchesOf, UNREADABLE } from './piece-hashes.ts';
import { freeSpent } from './spent-buffers.ts';

/** What one resync works with. */
export interface ResyncOptions extends CompareOptions {
  readonly peer: PeerCopy;
}

/** Writes wait for the last pass. It begins when this little is left; each pass before doubles that, to outrun a busy pod. */
const LAST_PASS_BYTES = 4 * 2 ** 20;
const COPIES_AT_ONCE = 4;

/**
 * Makes another board's copy identical to ours while the pod goes on writing, and ends with the copy required.
 * @returns bytes sent
 */
export async function resync(options: ResyncOptions): Promise<number> {
  const { peer, link, quiet } = options;
  let sent = 0;
  const pass = async (blocks: BlockSet): Promise<void> => {
    try {
      sent += await send(options, blocks.ranges());
      await link.flush();
    } catch (error) {
      peer.giveBack(blocks);
      throw error;
    }
  };
  if (peer.base !== link.session) {
    peer.base = undefined;
    await quiet(async () => peer.takeBehind());
    sent += await sendDifferences(options);
  }
  for (let limit = LAST_PASS_BYTES; ; limit *= 2) {
    const blocks = await quiet(async () => {
      if (peer.behindBytes > limit) return peer.takeBehind();
      await pass(peer.takeBehind());
      return peer.require(link);
    });
    if (blocks === undefined) return sent;
    await pass(blocks);
  }
}

/** Reads all that both copies hold, and writes only the pieces that differ. */
async function sendDifferences(options: ResyncOptions): Promise<number> {
  const { link, files, connect, bytes } = options;
  let sent = 0;
  for (const stretch of stretchesOf(bytes)) {
    const { offset } = stretch;
    const [ours, theirs] = await Promise.all([pieceHashes(files.image, connect, stretch), link.hashes(stretch)]);
    const differing = ours.flatMap((hash, index) =>
      hash !== UNREADABLE && hash === theirs[index]
        ? []
        : [{ offset: offset + index * PIECE_BYTES, length: PIECE_BYTES }],
    );
    sent += await send(options, differing.values());
  }
  // Here, so that the pod does not wait for it in the last pass.
  await link.flush();
  return sent;
}

async function send({ link, connect }: ResyncOptions, ranges: IterableIterator<Range>): Promise<number> {
  const reader = connect();
  let sent = 0;
  const work = async (): Promise<void> => {
    for (const { offset, length } of ranges) {
      const data = await reader.read(offset, length);
      await link.write(offset, data);
      freeSpent(data);
      sent += length;
    }
  };
  await Promise.all(Array.from({ length: COPIES_AT_ONCE }, work)).finally(() => reader.close());
  return sent;
}
