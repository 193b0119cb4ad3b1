import { BlockSet, type Range } from './block-set.ts';
import { type CachingDisk, LoneWrites } from './lone-writes.ts';
import type { Leg } from './nbd-leg.ts';

/** A connection to another board's copy. Once a call has failed, all later ones fail. */
export interface Link extends CachingDisk {
  /** Gives the reason once it has ended. */
  readonly ended: Promise<Error>;
  close(): void;
}

interface Unflushed extends Range {
  isWritten: boolean;
}

/** A file system that never flushes must not fill the memory: beyond this, writes count as missed until the next repair. */
const UNFLUSHED_MAX = 8192;

/**
 * Another board's copy as the writer sees it, and the one place that decides whether a write may go on without it.
 *
 * Invariants:
 * 1. From require() on, write() and flush() settle only when the copy has confirmed, or `markStale` has settled.
 * 2. While the copy's note has the session `base`, it differs from ours at most in `#behind` and `#unflushed`.
 */
export class PeerCopy implements Leg {
  /** Undefined: nothing is known of the copy, and a repair must compare it whole. */
  base: string | undefined;
  readonly #bytes: number;
  readonly #markStale: (why: Error) => Promise<void>;
  readonly #unflushed = new Set<Unflushed>();
  #behind: BlockSet;
  /** Set for as long as the record may call the copy fresh. */
  #required: { readonly link: Link; readonly leg: Leg } | undefined;
  #losing: Promise<void> | undefined;

  /** @param markStale settles once the record says so, and the writer's note too; rejects when that can never be */
  constructor(bytes: number, markStale: (why: Error) => Promise<void>) {
    this.#bytes = bytes;
    this.#markStale = markStale;
    this.#behind = new BlockSet(bytes);
  }

  /** Whether writes wait for this copy. */
  get isRequired(): boolean {
    return this.#required !== undefined;
  }

  /** Whether writes go by this link, and it has not failed. */
  isLinkedBy(link: Link): boolean {
    return this.#required?.link === link && this.#losing === undefined;
  }

  /** Bytes that a repair would have to send. */
  get behindBytes(): number {
    return this.#behind.bytes;
  }

  /** Has all writes wait for the copy from now on. It must be identical to ours, and no write under way. */
  require(link: Link): void {
    this.#required = { link, leg: new LoneWrites(link) };
    this.#losing = undefined;
    // The writer learns from markStale itself when that fails.
    void link.ended.then(async (why) => this.#lose(link, why)).catch(() => undefined);
  }

  /** Hands the blocks to a repair. No write may be under way: its bytes might not be in our own image yet. */
  takeBehind(): BlockSet {
    const behind = this.#behind;
    this.#behind = new BlockSet(this.#bytes);
    return behind;
  }

  /** Takes back blocks that a repair did not get onto the copy's disk. */
  giveBack(blocks: BlockSet): void {
    for (const range of blocks.ranges()) this.#behind.add(range);
  }

  async write(offset: number, data: Buffer): Promise<void> {
    const [required, range] = [this.#required, { offset, length: data.length, isWritten: false }];
    if (required === undefined || this.#losing !== undefined || this.#unflushed.size >= UNFLUSHED_MAX)
      this.#behind.add(range);
    else this.#unflushed.add(range);
    if (required === undefined) return;
    await required.leg.write(offset, data).catch(async (why: Error) => this.#lose(required.link, why));
    range.isWritten = true;
  }

  async flush(): Promise<void> {
    if (this.#required === undefined) return;
    const { link, leg } = this.#required;
    const covered = [...this.#unflushed].filter(({ isWritten }) => isWritten);
    await leg.flush().catch(async (why: Error) => this.#lose(link, why));
    for (const range of covered) this.#unflushed.delete(range);
  }

  /** Gives the copy up although it answers. */
  async drop(why: Error): Promise<void> {
    if (this.#required !== undefined) await this.#lose(this.#required.link, why);
  }

  async #lose(link: Link, why: Error): Promise<void> {
    if (this.#required?.link !== link) return;
    this.#losing ??= (async () => {
      link.close();
      for (const range of this.#unflushed) this.#behind.add(range);
      this.#unflushed.clear();
      await this.#markStale(why);
      this.#required = undefined;
    })();
    return this.#losing;
  }
}
