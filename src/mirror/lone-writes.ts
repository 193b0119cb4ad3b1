import type { Leg } from './nbd-leg.ts';

/** A disk with a cache, which a write can pass by. */
export interface CachingDisk extends Leg {
  /** @param isDurable has it settle only when these bytes are on the disk (FUA); earlier writes are not flushed with it */
  write(offset: number, data: Buffer, isDurable?: boolean): Promise<void>;
}

/**
 * Spares a commit one of its two round trips. A database's log, and the commit block of a journal, are one write and a flush.
 * When such a write goes past the cache, its flush has nothing left to do.
 *
 * A write is taken for a lone one if the flush before the last had only one: that fits a log, and a journal whose blocks and commit
 * block take turns. A wrong guess costs the other disk one more flush, and never a write's safety.
 */
export class LoneWrites implements Leg {
  readonly #disk: CachingDisk;
  #writesSinceFlush = 0;
  #writesOfLastFlush = 0;
  #expectsLoneWrite = false;
  /** Whether a write has settled in the cache since the latest flush was sent. At first that is unknown. */
  #hasCached = true;
  #latestFlush = Promise.resolve();

  constructor(disk: CachingDisk) {
    this.#disk = disk;
  }

  async write(offset: number, data: Buffer): Promise<void> {
    const isDurable = (this.#writesSinceFlush += 1) === 1 && this.#expectsLoneWrite;
    await this.#disk.write(offset, data, isDurable);
    if (!isDurable) this.#hasCached = true;
  }

  flush(): Promise<void> {
    this.#expectsLoneWrite = this.#writesOfLastFlush === 1;
    this.#writesOfLastFlush = this.#writesSinceFlush;
    this.#writesSinceFlush = 0;
    if (this.#hasCached) this.#latestFlush = this.#disk.flush();
    this.#hasCached = false;
    return this.#latestFlush;
  }
}
