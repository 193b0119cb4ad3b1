import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../api/objects.ts';
import type { IndexFunction } from './indexed-cache.ts';
import type { ChangeHandler, Informer, Lister } from './informer.ts';

/** Shows another informer's objects as a function corrects them, for a board that knows better than the API for a while. */
export class AdjustedInformer<T extends KubeObject> implements Informer<T> {
  readonly lister: Lister<T>;
  readonly #source: Informer<T>;
  readonly #adjust: (object: T) => T;
  /** By the source's object; only those that differ from it. */
  readonly #adjusted = new WeakMap<T, T>();
  readonly #handlers = new Set<ChangeHandler<T>>();

  /** @param adjust returns the object itself when there is nothing to correct; must not change what indexes look at */
  constructor(source: Informer<T>, adjust: (object: T) => T) {
    this.#source = source;
    this.#adjust = adjust;
    const shown = (object: T): T => this.#shown(object);
    this.lister = {
      get: (namespace, name) => {
        const found = source.lister.get(namespace, name);
        return found && shown(found);
      },
      list: (namespace) => source.lister.list(namespace).map(shown),
      byIndex: (index, value) => source.lister.byIndex(index, value).map(shown),
    };
    source.onChange((before, now) => this.#tell(before && shown(before), now && this.#renew(now)));
  }

  get version(): number {
    return this.#source.version;
  }

  /** To be called when `adjust` may give other results than before. */
  readjust(): void {
    for (const object of this.#source.lister.list()) {
      const before = this.#shown(object);
      const now = this.#renew(object);
      if (before !== now && !isDeepStrictEqual(before, now)) this.#tell(before, now);
    }
  }

  addIndex(name: string, of: IndexFunction<T>): void {
    this.#source.addIndex(name, of);
  }

  onChange(handler: ChangeHandler<T>): () => void {
    for (const object of this.lister.list()) handler(undefined, object);
    this.#handlers.add(handler);
    return () => this.#handlers.delete(handler);
  }

  async synced(...args: Parameters<Informer<T>['synced']>): Promise<void> {
    return this.#source.synced(...args);
  }

  async run(signal: AbortSignal): Promise<void> {
    return this.#source.run(signal);
  }

  #shown(object: T): T {
    return this.#adjusted.get(object) ?? object;
  }

  #renew(object: T): T {
    const adjusted = this.#adjust(object);
    if (adjusted === object) this.#adjusted.delete(object);
    else this.#adjusted.set(object, adjusted);
    return adjusted;
  }

  #tell(before: T | undefined, now: T | undefined): void {
    for (const handler of this.#handlers) handler(before, now);
  }
}
