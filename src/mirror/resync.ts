import { type BlockSet, PIECE_BYTES, type Range } from './block-set.ts';
import type { NbdClient } from './nbd-client.ts';
import type { PeerCopy } from './peer-copy.ts';
import type { PeerLink } from './peer-link.ts';
import { pieceHashes, STRETCH_BYTES } from './piece-hashes.ts';

/** What one resync works with. */
export interface ResyncOptions {
  readonly peer: PeerCopy;
  readonly link: PeerLink;
  /** Our own image, by name and by connection. */
  readonly image: string;
  readonly reader: NbdClient;
  readonly bytes: number;
  /** Runs work while no write is under way. */
  readonly quiet: <T>(work: () => Promise<T>) => Promise<T>;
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
  const { link, image, reader, bytes } = options;
  let sent = 0;
  for (let offset = 0; offset < bytes; offset += STRETCH_BYTES) {
    const stretch = { offset, length: Math.min(STRETCH_BYTES, bytes - offset) };
    const [ours, theirs] = await Promise.all([pieceHashes(image, reader, stretch), link.hashes(stretch)]);
    const differing = ours.flatMap((hash, index) =>
      hash === theirs[index] ? [] : [{ offset: offset + index * PIECE_BYTES, length: PIECE_BYTES }],
    );
    sent += await send(options, differing.values());
  }
  // Here, so that the pod does not wait for it in the last pass.
  await link.flush();
  return sent;
}

async function send({ link, reader }: ResyncOptions, ranges: IterableIterator<Range>): Promise<number> {
  let sent = 0;
  const work = async (): Promise<void> => {
    for (const { offset, length } of ranges) {
      await link.write(offset, await reader.read(offset, length));
      sent += length;
    }
  };
  await Promise.all(Array.from({ length: COPIES_AT_ONCE }, work));
  return sent;
}
