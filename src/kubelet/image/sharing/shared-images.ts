import { isDeepStrictEqual } from 'node:util';
import { readFileIfThere, writeFileAtomic } from '../../../host/file.ts';
import { type Blob, blobsOf } from './content-store.ts';

/** How this board got an image, which decides who else may have it. */
export interface Access {
  /** A registry gave it out without credentials. */
  readonly isPublic: boolean;
  /** The pull secrets that it was pulled with, as `namespace/name`. */
  readonly secrets: readonly string[];
}

/** An image that has a wanted blob. */
export interface Holder extends Access {
  readonly reference: string;
  readonly blob: Blob;
}

const SECRETS_MAX = 16;

/** The images that this board has pulled, by `name@digest`, in one JSON file. Any other image is given to nobody. */
export class SharedImages {
  readonly #file: string;
  readonly #folder: string;
  readonly #access: Map<string, Access>;
  readonly #blobs = new Map<string, Promise<readonly Blob[]>>();

  private constructor(file: string, folder: string, access: Map<string, Access>) {
    this.#file = file;
    this.#folder = folder;
    this.#access = access;
  }

  /** @param folder of containerd's blobs */
  static async open(file: string, folder: string): Promise<SharedImages> {
    const entries = await readFileIfThere(file)
      .then((text) => Object.entries(JSON.parse(text ?? '{}') as Record<string, Access>))
      .catch(() => []);
    return new SharedImages(file, folder, new Map(entries));
  }

  /** Notes a pull, and forgets the images that are gone. Writes only what is new. */
  async add(references: readonly string[], { isPublic, secrets }: Access): Promise<void> {
    const before = new Map(this.#access);
    for (const reference of references) {
      const known = before.get(reference);
      this.#blobs.delete(reference);
      this.#access.set(reference, {
        isPublic: isPublic || known?.isPublic === true,
        secrets: [...new Set([...(known?.secrets ?? []), ...secrets])].slice(-SECRETS_MAX),
      });
    }
    if (isDeepStrictEqual(before, this.#access)) return;
    this.#blobs.clear();
    for (const reference of this.#access.keys())
      if ((await this.#blobsOf(reference)).length === 0) this.#access.delete(reference);
    await writeFileAtomic(this.#file, JSON.stringify(Object.fromEntries(this.#access)));
  }

  async holdersOf(digest: string): Promise<readonly Holder[]> {
    const holders: Holder[] = [];
    for (const [reference, access] of this.#access) {
      const blob = (await this.#blobsOf(reference)).find((one) => one.digest === digest);
      if (blob !== undefined) holders.push({ ...access, reference, blob });
    }
    return holders;
  }

  async #blobsOf(reference: string): Promise<readonly Blob[]> {
    const blobs = this.#blobs.get(reference) ?? blobsOf(this.#folder, reference);
    this.#blobs.set(reference, blobs);
    return blobs;
  }
}
