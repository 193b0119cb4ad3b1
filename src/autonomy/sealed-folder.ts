import { createCipheriv, createDecipheriv, createHash, hkdfSync, randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';

export interface SealedFolderOptions {
  readonly folder: string;
  /** Made at the first start. It lies outside the folder, so that a copy of the folder alone opens nothing. */
  readonly keyFile: string;
  /** Enters the key: the cluster, the board's name and its chip. Files that were written with another read as missing. */
  readonly boundTo: string;
}

const CIPHER = 'chacha20-poly1305';
const FORMAT = 1;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const HEAD_BYTES = 1 + NONCE_BYTES + TAG_BYTES;

/** The file's name for a key: it shows the group and hides the rest. */
export function sealedName(group: string, key: string): string {
  return `${group}.${createHash('sha256').update(key).digest('hex').slice(0, 24)}`;
}

/** JSON values in files of one folder: compressed, encrypted, and replaced whole or not at all. README.md has the format. */
export class SealedFolder {
  readonly #options: SealedFolderOptions;
  #key: Promise<Buffer> | undefined;

  constructor(options: SealedFolderOptions) {
    this.#options = options;
  }

  /** Undefined when the file is missing, damaged or of another key: the API has it all again. */
  async read(name: string): Promise<unknown> {
    try {
      const bytes = await readFile(join(this.#options.folder, name));
      if (bytes[0] !== FORMAT) return undefined;
      const nonce = bytes.subarray(1, 1 + NONCE_BYTES);
      const decipher = createDecipheriv(CIPHER, await this.#keyOf(name), nonce, { authTagLength: TAG_BYTES });
      decipher.setAuthTag(bytes.subarray(1 + NONCE_BYTES, HEAD_BYTES));
      const packed = Buffer.concat([decipher.update(bytes.subarray(HEAD_BYTES)), decipher.final()]);
      return JSON.parse((await promisify(gunzip)(packed)).toString('utf8'));
    } catch {
      return undefined;
    }
  }

  /** @throws Error of the file system */
  async write(name: string, value: unknown): Promise<void> {
    const { folder } = this.#options;
    const packed = await promisify(gzip)(JSON.stringify(value));
    const nonce = randomBytes(NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, await this.#keyOf(name), nonce, { authTagLength: TAG_BYTES });
    const body = Buffer.concat([cipher.update(packed), cipher.final()]);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await writeFileAtomic(join(folder, name), Buffer.concat([Buffer.of(FORMAT), nonce, cipher.getAuthTag(), body]));
  }

  async names(): Promise<readonly string[]> {
    return readdir(this.#options.folder).catch(() => []);
  }

  async remove(name: string): Promise<void> {
    await rm(join(this.#options.folder, name), { force: true });
  }

  /** Each file has a key of its own, so that none can be passed off as another. */
  async #keyOf(name: string): Promise<Buffer> {
    this.#key ??= this.#loadKey().catch((error: unknown) => {
      this.#key = undefined;
      throw error;
    });
    return Buffer.from(hkdfSync('sha256', await this.#key, this.#options.boundTo, name, 32));
  }

  async #loadKey(): Promise<Buffer> {
    const { keyFile } = this.#options;
    const found = Buffer.from((await readFileIfThere(keyFile)) ?? '', 'base64');
    if (found.length === 32) return found;
    const made = randomBytes(32);
    await writeFileAtomic(keyFile, made.toString('base64'));
    return made;
  }
}
