import type { CachedObject } from '../storage/cached-object.ts';

/** Objects in key order, and the revision at which they were so. */
export interface ObjectsAt {
  readonly objects: readonly CachedObject[];
  readonly revision: number;
}

/** Clients ask for the next page at once. One that comes later, or was pushed out, gets its page from the store. */
const KEPT_MS = 10_000;
const LISTS_MAX = 4;

/** The states of a cache that clients are reading page by page. Each costs a pointer per object. */
export class PagedLists {
  #lists: (ObjectsAt & { readonly prefix: string })[] = [];

  keep(prefix: string, { objects, revision }: ObjectsAt): void {
    if (this.find(prefix, revision) !== undefined) return;
    this.#lists = [{ prefix, objects, revision }, ...this.#lists].slice(0, LISTS_MAX);
    setTimeout(() => (this.#lists = this.#lists.filter((list) => list.revision > revision)), KEPT_MS).unref();
  }

  find(prefix: string, revision: number): ObjectsAt | undefined {
    return this.#lists.find((list) => list.prefix === prefix && list.revision === revision);
  }
}
