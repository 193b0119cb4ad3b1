import { hash } from 'node:crypto';

/** How requests wait at one priority level (LimitedPriorityLevelConfiguration's `queuing`). */
export interface Queuing {
  readonly queues: number;
  /** How many queues a flow has. It waits in the shortest: one that floods fills its own, and hardly all of another's. */
  readonly handSize: number;
  readonly queueLengthLimit: number;
}

interface Queue<T> {
  readonly waiting: T[];
  /** How much this queue has been served; the least served one is next. */
  served: number;
}

/** Queues that are served in turn, each in order, however many wait in one (KEP-1040, shuffle sharding and fair queuing). */
export class FairQueues<T> {
  readonly #queues: readonly Queue<T>[];
  readonly #handSize: number;
  readonly #lengthMax: number;
  /** Service of the queue that was served last. A queue that comes back starts from it: nothing is owed for its absence. */
  #now = 0;
  #length = 0;

  constructor({ queues, handSize, queueLengthLimit }: Queuing) {
    this.#queues = Array.from({ length: queues }, () => ({ waiting: [], served: 0 }));
    this.#handSize = handSize;
    this.#lengthMax = queueLengthLimit;
  }

  get length(): number {
    return this.#length;
  }

  /** False when the flow's queues are full. */
  add(flow: string, item: T): boolean {
    const hand = this.#handOf(flow);
    const queue = hand.reduce((best, one) => (one.waiting.length < best.waiting.length ? one : best));
    if (queue.waiting.length >= this.#lengthMax) return false;
    if (queue.waiting.length === 0) queue.served = Math.max(queue.served, this.#now);
    queue.waiting.push(item);
    this.#length += 1;
    return true;
  }

  /** Takes the one whose turn it is, if it may go. @param cost what it weighs against the others of its queue */
  take(mayGo: (item: T) => boolean, cost: (item: T) => number): T | undefined {
    if (this.#length === 0) return undefined;
    const filled = this.#queues.filter(({ waiting }) => waiting.length > 0);
    const queue = filled.reduce((best, one) => (one.served < best.served ? one : best));
    const [next] = queue.waiting;
    if (next === undefined || !mayGo(next)) return undefined;
    queue.waiting.shift();
    this.#length -= 1;
    this.#now = queue.served;
    queue.served += cost(next);
    return next;
  }

  /** Takes out a request that waits no longer. */
  remove(item: T): void {
    for (const { waiting } of this.#queues) {
      const at = waiting.indexOf(item);
      if (at < 0) continue;
      waiting.splice(at, 1);
      this.#length -= 1;
      return;
    }
  }

  /** The same few queues for a flow each time, others for most other flows. */
  #handOf(flow: string): [Queue<T>, ...Queue<T>[]] {
    const deck = [...this.#queues];
    let rest = BigInt(`0x${hash('sha256', flow, 'hex').slice(0, 30)}`);
    const hand: Queue<T>[] = [];
    while (hand.length < this.#handSize && deck.length > 0) {
      const size = BigInt(deck.length);
      hand.push(...deck.splice(Number(rest % size), 1));
      rest /= size;
    }
    const [first, ...others] = hand;
    if (first === undefined) throw new Error('a priority level has at least one queue');
    return [first, ...others];
  }
}
