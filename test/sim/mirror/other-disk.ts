import type { Link } from '../../../src/mirror/peer-copy.ts';
import type { Random } from '../raft/random.ts';

/** As `BlockSet` counts. */
export const BLOCK_BYTES = 64 * 1024;
export const BLOCKS = 256;

/** Things that have been begun, and happen in the order that the seed draws. */
export class Agenda {
  readonly #random: Random;
  readonly #due: (() => void)[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  /** Settles at some later step. */
  async later(): Promise<void> {
    return new Promise((resolve) => this.#due.push(resolve));
  }

  step(): void {
    if (this.#due.length > 0) this.#due.splice(this.#random.below(this.#due.length), 1)[0]?.();
  }
}

/** A block holds the number of its last write. On the wire it is these four bytes. */
export function bytesOf(blocks: Uint32Array): Buffer {
  return Buffer.from(blocks.slice().buffer);
}

/** The other board's copy: a disk with a cache, which carries out the requests under way in any order. */
export class OtherDisk {
  readonly cached = new Uint32Array(BLOCKS);
  readonly flushed = new Uint32Array(BLOCKS);
  readonly #agenda: Agenda;
  readonly #heedsFua: boolean;
  /** The one link that it serves. */
  #served: Link | undefined;

  constructor(agenda: Agenda, heedsFua: boolean) {
    this.#agenda = agenda;
    this.#heedsFua = heedsFua;
  }

  link(): Link {
    const ended = Promise.withResolvers<Error>();
    const failed = ended.promise.then((error) => Promise.reject(error));
    failed.catch(() => undefined);
    const carryOut = async (work: () => void): Promise<void> => {
      await this.#agenda.later();
      const isServed = this.#served === link;
      if (isServed) work();
      // The reply is on its way, or the writer runs out of patience.
      await this.#agenda.later();
      if (!isServed) link.close();
      if (!isServed) await failed;
    };
    const link: Link = {
      ended: ended.promise,
      close: () => ended.resolve(new Error('the link is closed')),
      write: async (offset, data, isDurable) =>
        Promise.race([failed, carryOut(() => this.#write(offset, data, isDurable === true))]),
      flush: async () => Promise.race([failed, carryOut(() => this.flushed.set(this.cached))]),
    };
    return (this.#served = link);
  }

  /** Each block that was not flushed is kept or lost. */
  pullPlug(random: Random): void {
    this.#served = undefined;
    for (const [index, value] of this.cached.entries()) if (random.oneIn(2)) this.flushed[index] = value;
    this.cached.set(this.flushed);
  }

  #write(offset: number, data: Buffer, isDurable: boolean): void {
    const blocks = new Uint32Array(data.buffer);
    this.cached.set(blocks, offset / BLOCK_BYTES);
    if (isDurable && this.#heedsFua) this.flushed.set(blocks, offset / BLOCK_BYTES);
  }
}
