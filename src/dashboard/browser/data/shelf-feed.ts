import { isConditionTrue } from '../../../api/condition.ts';
import type { KubeObject, Node } from '../../../api/objects.ts';
import { isReason } from '../../../api/status.ts';
import { emptyShelf, LIST_NAMES, LIST_PATHS, type ListName, type Shelf } from '../../../shelf/status/shelf.ts';
import type { Pulse } from '../../messages.ts';
import { lines, rest, sentenceOf } from './api.ts';
import { WatchedList } from './watched-list.ts';

/** The cluster as the browser knows it. */
export interface Snapshot {
  readonly shelf: Shelf;
  readonly isLoaded: boolean;
  /** Present while the state is old. */
  readonly away?: { readonly sinceMs: number; readonly board?: string };
}

interface FeedOptions {
  /** Empty: all namespaces. */
  readonly namespace: string;
  readonly onSnapshot: (snapshot: Snapshot) => void;
  readonly onSignedOut: (why: string) => void;
}

const TICK_MS = 250;
/** Three pulses are missing. Ticks are counted, not time: a browser that was busy or asleep has not missed them. */
const AWAY_TICKS = 7;
const GIVE_UP_TICKS = 40;
/** Ages on the page move on at least this often. */
const REDRAW_TICKS = 40;
const RETRY_MS = 300;
const CLUSTER_WIDE: readonly ListName[] = ['nodes', 'volumes', 'leases'];

/** Keeps the shelf current by watches, and by the server's pulse, whose absence shows a dead connection. */
export class ShelfFeed {
  readonly #options: FeedOptions;
  readonly #lists: ReadonlyMap<ListName, WatchedList<KubeObject>>;
  #pulse: Pulse = { nowMs: Date.now() };
  /** The browser's clock at the last pulse. Ages are by the server's clock. */
  #heardMs = Date.now();
  #ticksUnheard = 0;
  #isAway = false;
  #isChanged = true;
  #connection = new AbortController();

  constructor(options: FeedOptions) {
    this.#options = options;
    const changed = (): void => void (this.#isChanged = true);
    this.#lists = new Map(LIST_NAMES.map((name) => [name, new WatchedList(pathOf(name, options.namespace), changed)]));
  }

  /** May run again after it was aborted. */
  async run(signal: AbortSignal): Promise<void> {
    let ticks = 0;
    this.#ticksUnheard = 0;
    const timer = setInterval(() => this.#tick((ticks += 1)), TICK_MS);
    signal.addEventListener('abort', () => this.#connection.abort());
    while (!signal.aborted) {
      const connection = (this.#connection = new AbortController());
      try {
        await this.#follow(connection.signal);
      } catch (error) {
        if (isReason(error, 'Unauthorized')) this.#options.onSignedOut(sentenceOf(error));
      }
      connection.abort();
      await rest(RETRY_MS, signal);
    }
    clearInterval(timer);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    let isWatching = false;
    for await (const batch of lines('/page/live', signal)) {
      if (!isWatching) for (const list of this.#lists.values()) void list.run(signal);
      isWatching = true;
      for (const line of batch) {
        const pulse = JSON.parse(line) as Pulse;
        this.#isChanged ||= this.#isAway || Object.keys(pulse).length > 1;
        this.#pulse = { ...this.#pulse, ...pulse };
      }
      [this.#heardMs, this.#ticksUnheard, this.#isAway] = [Date.now(), 0, false];
    }
  }

  #tick(ticks: number): void {
    this.#ticksUnheard += 1;
    const isAway = this.#ticksUnheard >= AWAY_TICKS;
    // The board that took over the address resets the old connection only when a packet reaches it.
    if (isAway && ticks % 2 === 0) void fetch('/page/about', { signal: AbortSignal.timeout(1000) }).catch(() => 0);
    if (this.#ticksUnheard % GIVE_UP_TICKS === 0) this.#connection.abort();
    const isOld = isAway || typeof this.#pulse.apiAwaySinceMs === 'number';
    const isDue = this.#isChanged || (isAway && !this.#isAway) || ticks % (isOld ? 4 : REDRAW_TICKS) === 0;
    this.#isAway ||= isAway;
    this.#isChanged = false;
    if (isDue) this.#options.onSnapshot(this.#snapshot());
  }

  #snapshot(): Snapshot {
    const { nowMs: pulseMs, servedBy, silent = {}, metrics = {}, apiAwaySinceMs } = this.#pulse;
    const lists = [...this.#lists];
    const listed: Shelf = {
      ...emptyShelf(pulseMs + Date.now() - this.#heardMs),
      ...Object.fromEntries(lists.map(([name, { items }]) => [name, items])),
      refused: lists.filter(([, { state }]) => state === 'refused').map(([name]) => name),
    };
    const since = new Map(Object.entries(silent));
    const answering = Object.entries(metrics).filter(([board]) => !since.has(board));
    const shelf = {
      ...listed,
      nodes: since.size === 0 ? listed.nodes : listed.nodes.map((node) => silenced(node, since)),
      metrics: new Map(answering.map(([board, values]) => [board, new Map(Object.entries(values))])),
    };
    const isLoaded = lists.every(([, { state }]) => state !== 'loading');
    if (this.#isAway) return { shelf, isLoaded, away: { sinceMs: apiAwaySinceMs ?? pulseMs, board: servedBy } };
    return { shelf, isLoaded, away: typeof apiAwaySinceMs === 'number' ? { sinceMs: apiAwaySinceMs } : undefined };
  }
}

function pathOf(name: ListName, namespace: string): string {
  const path = LIST_PATHS[name];
  if (namespace === '' || CLUSTER_WIDE.includes(name)) return path;
  return path.replace('/v1/', () => `/v1/namespaces/${namespace}/`);
}

/** A board that answers no knock is shown as its Node will be in a few seconds. */
function silenced(node: Node, since: ReadonlyMap<string, number>): Node {
  const sinceMs = since.get(node.metadata?.name ?? '');
  if (sinceMs === undefined || !isConditionTrue(node, 'Ready')) return node;
  const ready = { type: 'Ready', status: 'Unknown', lastTransitionTime: new Date(sinceMs).toISOString() };
  return { ...node, status: { ...node.status, conditions: [ready] } };
}
