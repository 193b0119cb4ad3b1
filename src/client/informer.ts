import type { KubeObject } from '../api/objects.ts';
import { systemClock, type Clock } from '../process/clock.ts';
import { createLog, type Log } from '../process/log.ts';
import { unlessAborted } from '../process/until-aborted.ts';
import type { ApiClient, Resource, SavedList } from './api-client.ts';
import { IndexedCache, type IndexFunction } from './indexed-cache.ts';
import { runReflector } from './reflector.ts';
import { shareParts } from './share-parts.ts';

/** A read-only cache of the server's objects of one kind. Objects in it are shared: never change one. */
export interface Lister<T extends KubeObject> {
  get(namespace: string, name: string): T | undefined;
  /** All, or those of one namespace. */
  list(namespace?: string): readonly T[];
  /** Those whose index function `index` gave `value`. */
  byIndex(index: string, value: string): readonly T[];
}

/** What happened to one object: added (`before` undefined), changed, or deleted (`now` undefined). */
export type ChangeHandler<T extends KubeObject> = (before: T | undefined, now: T | undefined) => void;

/** Keeps a Lister equal to the server and says what changed. Several parts may share one. */
export interface Informer<T extends KubeObject> {
  readonly lister: Lister<T>;
  /** The resourceVersion up to which the lister shows everything; they compare as numbers (KEP-5504). 0 before the first list. */
  readonly version: number;
  /** One more index for `lister.byIndex`; a second one of the same name changes nothing. */
  addIndex(name: string, of: IndexFunction<T>): void;
  /** Tells of each change after this call; of what is already there first, as additions. Returns how to stop it. */
  onChange(handler: ChangeHandler<T>): () => void;
  /** Settles when the first list is in, which may be a saved one unless `fromApi` is set. Rejects when aborted. */
  synced(signal: AbortSignal, options?: { readonly fromApi: true }): Promise<void>;
  /** Lists and watches until aborted. */
  run(signal: AbortSignal): Promise<void>;
}

/** Which objects an informer keeps, and how. */
export interface InformerOptions<T extends KubeObject> {
  /** Absent: all namespaces. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Index functions by the name that `lister.byIndex` takes. */
  readonly indexers?: Readonly<Record<string, IndexFunction<T>>>;
  /** Changes or slims each object before it is kept. The default drops managedFields, which no part of ours reads. */
  readonly transform?: (object: T) => T;
  readonly clock?: Clock;
  readonly log?: Log;
  /** Objects per page of the list; 500. */
  readonly pageSize?: number;
  readonly random?: () => number;
}

/** A cache of one resource that is kept up by list and watch once it is run. */
export function createInformer<T extends KubeObject>(
  client: ApiClient,
  resource: Resource<T>,
  options: InformerOptions<T> = {},
): Informer<T> {
  return new ReflectedCache(client, resource, options);
}

class ReflectedCache<T extends KubeObject> implements Informer<T> {
  readonly #client: ApiClient;
  readonly #resource: Resource<T>;
  readonly #options: InformerOptions<T>;
  readonly #cache: IndexedCache<T>;
  readonly #handlers = new Set<ChangeHandler<T>>();
  readonly #firstList = Promise.withResolvers<undefined>();
  readonly #firstApiList = Promise.withResolvers<undefined>();
  readonly #log: Log;
  /** Has the cache saved; set by the API's first list. */
  #keep: (() => void) | undefined;
  #version = 0;

  constructor(client: ApiClient, resource: Resource<T>, options: InformerOptions<T>) {
    this.#client = client;
    this.#resource = resource;
    this.#options = options;
    this.#log = options.log ?? createLog('informer');
    this.#cache = new IndexedCache<T>((before, now) => {
      this.#keep?.();
      for (const handler of this.#handlers) this.#call(handler, before, now);
    });
    for (const [name, of] of Object.entries(options.indexers ?? {})) this.#cache.addIndex(name, of);
  }

  get lister(): Lister<T> {
    return this.#cache;
  }

  get version(): number {
    return this.#version;
  }

  addIndex(name: string, of: IndexFunction<T>): void {
    this.#cache.addIndex(name, of);
  }

  onChange(handler: ChangeHandler<T>): () => void {
    for (const object of this.#cache.list()) this.#call(handler, undefined, object);
    this.#handlers.add(handler);
    return () => this.#handlers.delete(handler);
  }

  async synced(signal: AbortSignal, options?: { readonly fromApi: true }): Promise<void> {
    signal.throwIfAborted();
    await unlessAborted((options === undefined ? this.#firstList : this.#firstApiList).promise, signal);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { namespace, labelSelector, fieldSelector, transform = dropManagedFields } = this.#options;
    const cache = this.#cache;
    const scope = {
      ...(namespace === undefined ? {} : { namespace }),
      ...(labelSelector === undefined ? {} : { labelSelector }),
      ...(fieldSelector === undefined ? {} : { fieldSelector }),
    };
    const saved = this.#client.savedList?.(this.#resource, scope);
    const listed = new AbortController();
    if (saved !== undefined) void this.#recall(saved, AbortSignal.any([signal, listed.signal]));
    let latest: T | undefined;
    await runReflector<T>(
      {
        client: this.#client,
        resource: this.#resource,
        scope,
        sink: {
          moved: (resourceVersion) => (this.#version = Number(resourceVersion)),
          slim: (object) => {
            const { namespace = '', name = '' } = object.metadata ?? {};
            const before = cache.get(namespace, name);
            const kept = transform(object);
            // What has just changed in this object, its condition for one, has often just changed in the last one too.
            latest = shareParts(before === undefined ? kept : shareParts(kept, before), latest);
            return latest;
          },
          replace: (objects) => {
            listed.abort();
            this.#keep = saved && (() => saved.keep(() => cache.list()));
            cache.replace(objects);
            this.#keep?.();
            this.#firstList.resolve(undefined);
            this.#firstApiList.resolve(undefined);
          },
          put: (object) => cache.put(object),
          remove: (namespace, name, last) => cache.remove(namespace, name, last),
        },
        clock: this.#options.clock ?? systemClock,
        log: this.#log,
        pageSize: this.#options.pageSize ?? 500,
        random: this.#options.random ?? Math.random,
      },
      signal,
    );
  }

  /** Fills the cache from the saved list, unless the API is quicker. Never throws. */
  async #recall(saved: SavedList<T>, signal: AbortSignal): Promise<void> {
    const objects = await saved.recall(signal).catch(() => undefined);
    if (objects === undefined || signal.aborted) return;
    this.#cache.replace(objects);
    this.#firstList.resolve(undefined);
  }

  /** One handler's fault must neither starve the others nor make the reflector list again. */
  #call(handler: ChangeHandler<T>, before: T | undefined, now: T | undefined): void {
    try {
      handler(before, now);
    } catch (error) {
      this.#log.error('a change handler failed', { resource: this.#resource.plural, error });
    }
  }
}

function dropManagedFields<T extends KubeObject>(object: T): T {
  if (object.metadata?.managedFields === undefined) return object;
  // `delete` would turn the rest into a hash table, of several times the size.
  const { managedFields: _dropped, ...metadata } = object.metadata;
  object.metadata = metadata;
  return object;
}
