/** Bytes of an image, from `offset` on. */
export interface Range {
  readonly offset: number;
  readonly length: number;
}

/** Images are whole pieces, and are compared and copied piece by piece. */
export const PIECE_BYTES = 2 ** 20;
const BLOCK_BYTES = 64 * 1024;

/** Blocks of an image that were written: one bit for 64 KiB, so 200 kB for 100 GB. */
export class BlockSet {
  readonly #bits: Uint8Array;
  #count = 0;

  constructor(imageBytes: number) {
    this.#bits = new Uint8Array(Math.ceil(imageBytes / BLOCK_BYTES / 8));
  }

  /** Size of all its blocks together. */
  get bytes(): number {
    return this.#count * BLOCK_BYTES;
  }

  add({ offset, length }: Range): void {
    for (let block = Math.floor(offset / BLOCK_BYTES); block * BLOCK_BYTES < offset + length; block += 1) {
      if (!this.#has(block)) this.#count += 1;
      this.#bits[block >> 3] = (this.#bits[block >> 3] ?? 0) | (1 << (block & 7));
    }
  }

  /** Runs of neighbouring blocks in order, each of one piece at most. */
  *ranges(): Generator<Range> {
    for (let block = 0; block < this.#bits.length * 8; block += 1) {
      if (!this.#has(block)) continue;
      const offset = block * BLOCK_BYTES;
      let length = BLOCK_BYTES;
      for (; length < PIECE_BYTES && this.#has(block + 1); block += 1) length += BLOCK_BYTES;
      yield { offset, length };
    }
  }

  #has(block: number): boolean {
    return ((this.#bits[block >> 3] ?? 0) & (1 << (block & 7))) !== 0;
  }
}
