import { expired, type StatusError } from '../../api/status.ts';
import { nextStepMs } from '../../process/pause.ts';
import { CHUNK_BYTES, chunksOf, joined, type Piece } from '../answer-body.ts';
import { ownBytes } from '../negotiation/in-protobuf.ts';
import type { ObjectEncoder } from '../negotiation/object-encoder.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import type { CacheEvent } from './event-ring.ts';
import type { ObjectFilter } from './object-filter.ts';
import { selectEvent } from './select-event.ts';
import type { WatchCache } from './watch-cache.ts';

/** Where a watch writes; an answer of HTTP, or a test. */
export interface WatchSink {
  /** False when the client has to catch up first. */
  write(bytes: Buffer): boolean;
  /** Resolves when there is room again. Rejects when the signal is aborted. */
  drained(signal: AbortSignal): Promise<void>;
}

export interface WatchStreamOptions {
  readonly cache: WatchCache;
  readonly filter: ObjectFilter;
  readonly encoder: ObjectEncoder;
  readonly sink: WatchSink;
  /** Objects told first as ADDED, and the revision that they are of. */
  readonly initial: { readonly objects: readonly CachedObject[]; readonly revision: number };
  /** Whether a bookmark that ends the initial events is due (WatchList, KEP-3157). */
  readonly hasInitialEnd: boolean;
  readonly hasBookmarks: boolean;
  /** How long the watch runs. */
  readonly timeoutMs: number;
}

/** How long a client may take nothing before it is dropped. */
const DRAIN_TIMEOUT_MS = 30_000;
/** Kube-apiserver's bookmarks come about once a minute. */
const BOOKMARK_MS = 60_000;
const INITIAL_END = { 'k8s.io/initial-events-end': 'true' };

/**
 * Writes events to one client until it is gone, its time is over or it falls behind what the ring holds. A client is a
 * position in the ring and nothing more: however slow it is, it costs no memory.
 */
export class WatchStream {
  readonly #options: WatchStreamOptions;
  #position: number;
  /** What the client has been told of: events up to here are not for it. */
  #revision: number;
  /** Where events begin whose objects cannot be read yet; without a webhook there are none. */
  #unread = Infinity;
  #isFirst = true;
  #isReset = false;
  #wake: (() => void) | undefined;
  /** For the next bookmark; it runs on while events come. */
  #timer: NodeJS.Timeout | undefined;

  constructor(options: WatchStreamOptions) {
    this.#options = options;
    this.#revision = options.initial.revision;
    this.#position = options.cache.ring.after(this.#revision);
  }

  /** Settles when the stream is over; an aborted write rejects, and so does a failing webhook. */
  async run(signal: AbortSignal): Promise<void> {
    const { cache } = this.#options;
    const stop = cache.listen({ onReset: () => this.#onReset() });
    const wake = (): void => this.#wake?.();
    const leave = cache.streams.add(wake);
    signal.addEventListener('abort', wake);
    try {
      await this.#writeInitial(signal);
      await this.#follow(signal);
    } finally {
      stop();
      leave();
      clearTimeout(this.#timer);
      signal.removeEventListener('abort', wake);
    }
  }

  /** A watch cannot go on over a gap; it ends, and the client takes it up anew or lists. */
  #onReset(): void {
    this.#isReset = true;
    this.#wake?.();
  }

  async #writeInitial(signal: AbortSignal): Promise<void> {
    for await (const chunk of chunksOf(this.#initialEvents())) await this.#write(chunk, signal);
  }

  *#initialEvents(): Generator<Piece, void> {
    const { initial, encoder, hasInitialEnd } = this.#options;
    let work = 0;
    for (const object of initial.objects) {
      yield encoder.event('ADDED', object, this.#isFirst);
      this.#isFirst = false;
      work += object.textLength;
      if (work < CHUNK_BYTES) continue;
      work = 0;
      yield ''; // a short event may come from a long object
    }
    if (hasInitialEnd) yield encoder.bookmark(initial.revision, INITIAL_END);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { cache, filter, hasBookmarks, timeoutMs } = this.#options;
    const endMs = performance.now() + timeoutMs;
    let bookmarkAtMs = Math.min(nextBookmarkMs(), endMs);
    while (!signal.aborted && !this.#isReset) {
      if (!cache.ring.has(this.#position)) return this.#writeTooOld(signal);
      if (filter.view.hasWebhook) await this.#load(signal);
      const chunk = this.#nextChunk();
      if (chunk.length > 0) {
        await this.#write(joined(chunk), signal);
        continue;
      }
      if (cache.ring.at(this.#position) !== undefined) continue; // came while the webhook worked
      const leftMs = bookmarkAtMs - performance.now();
      if (leftMs <= 0) {
        if (hasBookmarks) await this.#writeBookmark(signal);
        if (performance.now() >= endMs) return;
        bookmarkAtMs = Math.min(nextBookmarkMs(), endMs);
        continue;
      }
      await this.#sleep(leftMs, signal);
    }
  }

  /** Has the webhook of the kind convert what the next events tell of. */
  async #load(signal: AbortSignal): Promise<void> {
    const { cache, filter } = this.#options;
    const { ring } = cache;
    const end = ring.end;
    const objects = [];
    for (let at = this.#position; at < end; at += 1) {
      const event = ring.at(at);
      if (event !== undefined) objects.push(event.object, ...(event.previous === undefined ? [] : [event.previous]));
    }
    await filter.view.load(objects, signal);
    this.#unread = end;
  }

  /** The next events for this client, as many as go into one write. */
  #nextChunk(): Buffer[] {
    const { ring } = this.#options.cache;
    const chunk: Buffer[] = [];
    let length = 0;
    while (length < CHUNK_BYTES && this.#position < this.#unread) {
      const event = ring.at(this.#position);
      if (event === undefined) break;
      this.#position += 1;
      if (event.revision <= this.#revision) continue;
      const bytes = this.#bytesOf(event, ring.isFresh(this.#position - 1));
      if (bytes === null) continue;
      chunk.push(bytes);
      length += bytes.length;
    }
    if (ring.at(this.#position) === undefined) this.#revision = Math.max(this.#revision, this.#options.cache.revision);
    return chunk;
  }

  #bytesOf(event: CacheEvent, isFresh: boolean): Buffer | null {
    const { filter, encoder } = this.#options;
    const selected = selectEvent(event, filter);
    if (selected === null) return null;
    const key = encoder.key === null ? null : `${encoder.key} ${selected.type}`;
    const known = key === null ? undefined : event.encoded?.get(key);
    if (known !== undefined) return known;
    const bytes = ownBytes(encoder.event(selected.type, selected.object, this.#isFirst));
    this.#isFirst = false;
    if (key !== null && isFresh) (event.encoded ??= new Map<string, Buffer>()).set(key, bytes);
    return bytes;
  }

  async #writeBookmark(signal: AbortSignal): Promise<void> {
    await this.#write(joined([this.#options.encoder.bookmark(this.#revision)]), signal);
  }

  async #writeTooOld(signal: AbortSignal): Promise<void> {
    const { cache, encoder } = this.#options;
    await this.#write(joined([encoder.error(tooOld(this.#revision, cache.ring.floor))]), signal);
  }

  async #write(bytes: Buffer, signal: AbortSignal): Promise<void> {
    const { sink } = this.#options;
    if (sink.write(bytes)) return;
    await sink.drained(AbortSignal.any([signal, AbortSignal.timeout(DRAIN_TIMEOUT_MS)]));
  }

  async #sleep(ms: number, signal: AbortSignal): Promise<void> {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#wake?.();
    }, ms);
    if (!signal.aborted) await new Promise<void>((resolve) => (this.#wake = resolve));
  }
}

/** All watches get theirs at one moment, which wakes each client once. */
function nextBookmarkMs(): number {
  return nextStepMs(performance.now() + BOOKMARK_MS / 2, BOOKMARK_MS);
}

/** `too old resource version: 5 (10)`: what a watch from before the ring gets. */
export function tooOld(revision: number, floor: number): StatusError {
  return expired(`too old resource version: ${revision} (${floor})`);
}
