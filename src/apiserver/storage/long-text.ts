import { promisify } from 'node:util';
import { deflateRaw, inflateRawSync } from 'node:zlib';

const compress = promisify(deflateRaw);

/** Shorter texts gain little, and are read more often. */
export const LONG_TEXT_LENGTH = 16 * 1024;

/** Longer texts are unpacked for each reader: else one list would put them all on the heap at once. */
const KEPT_LENGTH_MAX = 128 * 1024;

/** A long text that is compressed while nobody reads it: a definition of a custom kind to a tenth. */
export class LongText {
  readonly length: number;
  #text: string | undefined;
  #packed: Buffer | undefined;
  #wasRead = true;

  constructor(text: string) {
    this.length = text.length;
    this.#text = text;
  }

  get isCompressed(): boolean {
    return this.#text === undefined;
  }

  read(): string {
    this.#wasRead = true;
    const text = this.#text ?? inflateRawSync(this.#packed ?? EMPTY).toString();
    // Kept for the next reader until rest() finds that there was none.
    if (this.length <= KEPT_LENGTH_MAX) this.#text = text;
    return text;
  }

  /** Gives the text's memory back if nobody has read it since the last call. */
  async rest(): Promise<void> {
    if (this.#text === undefined) return;
    if (this.#wasRead) {
      this.#wasRead = false;
      return;
    }
    this.#packed ??= await compress(this.#text);
    if (!this.#wasRead) this.#text = undefined;
  }
}

const EMPTY = Buffer.alloc(0);
