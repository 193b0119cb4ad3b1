import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import type { Storage } from '../storage/storage.ts';
import { WatchCache } from './watch-cache.ts';

/** The caches by prefix, each begun when it is first asked for. */
export class WatchCaches {
  readonly #caches = new Map<string, WatchCache>();
  readonly #running = new Set<Promise<void>>();
  readonly #ends = new Map<string, AbortController>();
  readonly #stop = new AbortController();
  readonly #storage: Storage;
  readonly #clock: Clock;
  readonly #log: Log;

  constructor(storage: Storage, clock: Clock, log: Log) {
    this.#storage = storage;
    this.#clock = clock;
    this.#log = log;
  }

  /** The cache of the objects below `/registry/<storagePrefix>/`. May not have its first list yet: waitFor(0). */
  of(prefix: string): WatchCache {
    const known = this.#caches.get(prefix);
    if (known !== undefined) return known;
    const cache = new WatchCache({ storage: this.#storage, prefix, clock: this.#clock, log: this.#log });
    this.#caches.set(prefix, cache);
    const end = new AbortController();
    this.#ends.set(prefix, end);
    const run = cache.run(AbortSignal.any([this.#stop.signal, end.signal]));
    this.#running.add(run);
    void run.finally(() => this.#running.delete(run));
    return cache;
  }

  /** Ends the cache of a kind that is served no more, and with it all watches of its objects. */
  end(prefix: string): void {
    this.endReaders(prefix);
    this.#ends.get(prefix)?.abort();
    this.#ends.delete(prefix);
    this.#caches.delete(prefix);
  }

  /** Ends the watches of a kind whose form has changed: clients take them up anew. */
  endReaders(prefix: string): void {
    this.#caches.get(prefix)?.endReaders();
  }

  /** The cache's own object of this key, if a cache has been begun and has that revision of it. */
  at(prefix: string, key: string, revision: number): CachedObject | undefined {
    const object = this.#caches.get(prefix)?.get(key);
    return object?.revision === revision ? object : undefined;
  }

  /** How many objects are known below a prefix; 0 while nobody has asked for them. */
  sizeOf(prefix: string): number {
    return this.#caches.get(prefix)?.size ?? 0;
  }

  all(): Iterable<[prefix: string, cache: WatchCache]> {
    return this.#caches.entries();
  }

  /** Ends all watches; settles when they are gone. */
  async close(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#running);
  }
}
