import { rm } from 'node:fs/promises';
import type { CopyPlace } from '../api/mirror-record.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import { Turns } from '../process/turns.ts';

/** The facts that a start without the API needs. */
export interface Known {
  /** This board's copies, by volume. */
  readonly copies: Readonly<Record<string, CopyPlace>>;
  /** Addresses of the boards that have the other copies. */
  readonly addresses: Readonly<Record<string, string>>;
}

const NOTHING: Known = { copies: {}, addresses: {} };

/** Keeps those facts in a file, which is written on change only and exists only while the board has a copy. */
export class KnownCopies {
  readonly #file: string;
  readonly #turns = new Turns();
  #known = NOTHING;
  #written = '';

  constructor(file: string) {
    this.#file = file;
  }

  get now(): Known {
    return this.#known;
  }

  /** Reads the file. A damaged one counts as missing. */
  async load(): Promise<void> {
    try {
      this.#written = (await readFileIfThere(this.#file)) ?? '';
      this.#known = { ...NOTHING, ...(JSON.parse(this.#written) as Known) };
    } catch {
      this.#known = NOTHING;
    }
  }

  async save(known: Known): Promise<void> {
    this.#known = known;
    const text = Object.keys(known.copies).length === 0 ? '' : JSON.stringify(known);
    await this.#turns.run('', async () => {
      if (text === this.#written) return;
      await (text === '' ? rm(this.#file, { force: true }) : writeFileAtomic(this.#file, text));
      this.#written = text;
    });
  }
}
