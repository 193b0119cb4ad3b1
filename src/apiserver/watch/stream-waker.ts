import type { StorageEvent } from '../storage/storage.ts';
import { FRESH_EVENTS } from './event-ring.ts';

/** Fewer streams than this are woken for each change. */
const MANY = 10;
/** The rest after a round: some times what it takes to write to one client, for each of them. */
const REST_MS_PER_STREAM = 0.6;
const REST_MS_MAX = 30;
/** What waits for the next round is still fresh in the ring then, and fits one write. */
const EVENTS_MAX = FRESH_EVENTS / 2;
const TEXT_LENGTH_MAX = 64 * 1024;

/**
 * Wakes the watch streams of one kind. A write to a client costs far more than another event in it: where many watch, a change
 * after a quiet time goes out at once, and those that follow it closely go together.
 */
export class StreamWaker {
  readonly #streams = new Set<() => void>();
  #rest: NodeJS.Timeout | undefined;
  #events = 0;
  #textLength = 0;

  /** Gives the function that takes the stream away. */
  add(wake: () => void): () => void {
    this.#streams.add(wake);
    return () => this.#streams.delete(wake);
  }

  /** These events are in the ring now. */
  tell(events: readonly Pick<StorageEvent, 'type' | 'text'>[]): void {
    this.#events += events.length;
    for (const { text } of events) this.#textLength += text.length;
    const isFull = this.#events >= EVENTS_MAX || this.#textLength >= TEXT_LENGTH_MAX;
    // The kind may go right after its last object, and its watches cannot be taken up again.
    const hasDeletion = events.some(({ type }) => type === 'delete');
    if (this.#rest === undefined || isFull || hasDeletion) this.#round();
  }

  #round(): void {
    clearTimeout(this.#rest);
    this.#rest = undefined;
    if (this.#events === 0) return;
    this.#events = 0;
    this.#textLength = 0;
    for (const wake of this.#streams) wake();
    const { size } = this.#streams;
    if (size >= MANY) this.#rest = setTimeout(() => this.#round(), Math.min(size * REST_MS_PER_STREAM, REST_MS_MAX));
  }
}
