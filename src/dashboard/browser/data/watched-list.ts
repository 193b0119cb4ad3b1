import type { KubeObject, ListOf, WatchEvent } from '../../../api/objects.ts';
import { isReason } from '../../../api/status.ts';
import { call, lines, rest } from './api.ts';

const RETRY_MS = 1000;
const REFUSED_RETRY_MS = 60_000;

/** One collection of the API, kept current by list and watch. After a break it resumes without listing again. */
export class WatchedList<T extends KubeObject> {
  state: 'loading' | 'loaded' | 'refused' = 'loading';
  readonly #path: string;
  readonly #onChange: () => void;
  readonly #objects = new Map<string | undefined, T>();
  #items: readonly T[] | undefined;
  #version = '';

  constructor(path: string, onChange: () => void) {
    this.#path = `${path}${path.includes('?') ? '&' : '?'}`;
    this.#onChange = onChange;
  }

  /** The same array until something changes. */
  get items(): readonly T[] {
    return (this.#items ??= [...this.#objects.values()]);
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        if (this.#version === '') await this.#list(signal);
        await this.#watch(signal);
      } catch (error) {
        if (isReason(error, 'Expired')) this.#version = '';
        if (isReason(error, 'Forbidden')) this.#replace([], '', 'refused');
      }
      await rest(this.state === 'refused' ? REFUSED_RETRY_MS : RETRY_MS, signal);
    }
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { items, metadata } = await call<ListOf<T>>(`${this.#path}resourceVersion=0`, { signal });
    this.#replace(items ?? [], metadata?.resourceVersion ?? '', 'loaded');
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const path = `${this.#path}watch=1&allowWatchBookmarks=1&timeoutSeconds=600&resourceVersion=${this.#version}`;
    for await (const batch of lines(path, signal)) {
      for (const line of batch) {
        const event = JSON.parse(line) as WatchEvent<T>;
        // An ERROR carries a Status without a version, so the next round lists again.
        const { object } = event;
        this.#version = object.metadata?.resourceVersion ?? '';
        if (event.type === 'ERROR' || event.type === 'BOOKMARK') continue;
        if (event.type === 'DELETED') this.#objects.delete(object.metadata?.uid);
        else this.#put(object);
        this.#changed();
      }
    }
  }

  #replace(items: readonly T[], version: string, state: 'loaded' | 'refused'): void {
    this.#objects.clear();
    for (const item of items) this.#put(item);
    this.#version = version;
    this.state = state;
    this.#changed();
  }

  #put(object: T): void {
    delete object.metadata?.managedFields;
    this.#objects.set(object.metadata?.uid, object);
  }

  #changed(): void {
    this.#items = undefined;
    this.#onChange();
  }
}
