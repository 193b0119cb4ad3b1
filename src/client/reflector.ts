import type { KubeObject } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import { backoffMs } from '../process/backoff.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import type { ApiClient, Resource } from './api-client.ts';

/** The writing side of a cache. */
export interface ReflectorSink<T extends KubeObject> {
  /** All up to this resourceVersion is known with what comes next: a list, an event, or nothing. */
  moved(resourceVersion: string): void;
  /** The form in which an object is kept. Asked page by page, so that no whole list is ever held as it came. */
  slim(object: T): T;
  replace(objects: readonly T[]): void;
  put(object: T): void;
  remove(namespace: string, name: string, last?: T): void;
}

/** What to keep equal to what. */
export interface ReflectorOptions<T extends KubeObject> {
  readonly client: ApiClient;
  readonly resource: Resource<T>;
  readonly scope: { readonly namespace?: string; readonly labelSelector?: string; readonly fieldSelector?: string };
  readonly sink: ReflectorSink<T>;
  readonly clock: Clock;
  readonly log: Log;
  /** Objects per page of a list. */
  readonly pageSize: number;
  /** 0 up to 1; spreads the retries of many watchers. */
  readonly random: () => number;
}

/** Between tries, doubling, each lengthened by up to itself at random. On one LAN the servers' peace needs no more. */
const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 10_000;
/** While no server answers: it costs none anything, and after a power cut all boards wait for the first. */
const AWAY_RETRY_MAX_MS = 2_000;
/** A watch that lived this long was a good one: the next failure starts from the shortest retry. */
const HEALTHY_MS = 5000;
/** The server ends a watch after one to two times this, so that watchers spread over the API servers again. */
const WATCH_TIMEOUT_SECONDS = 300;

/**
 * Keeps `sink` equal to the server's objects until `signal` is aborted: list, watch, and after a lost connection watch on
 * from the last resourceVersion seen, bookmarks included. Lists again only when the server has forgotten that version (410).
 */
export async function runReflector<T extends KubeObject>(
  options: ReflectorOptions<T>,
  signal: AbortSignal,
): Promise<void> {
  const { clock, resource, log } = options;
  let position: string | undefined;
  let failures = 1;
  const retryMs = (): number => backoffMs(failures, RETRY_MIN_MS, RETRY_MAX_MS);
  const moved = (next: string): void => {
    position = next;
    options.sink.moved(next);
  };
  while (!signal.aborted) {
    const startMs = clock.monotonicMs();
    let maxMs = RETRY_MAX_MS;
    try {
      position ??= await listAll(options, signal);
      await watchFrom(options, position, moved, signal);
    } catch (error) {
      if (signal.aborted) return;
      // 410 Gone only says that the watch is too old to resume: list again.
      if (isReason(error, 'Expired') || isReason(error, 'Gone')) position = undefined;
      // Without a server no watch works: one line for all, as they are alike.
      else if (isReason(error, 'ServiceUnavailable')) {
        maxMs = AWAY_RETRY_MAX_MS;
        log.warn('a watch failed', { retryMs: retryMs(), error });
      } else log.warn('watch failed', { resource: resource.plural, retryMs: retryMs(), error });
    }
    if (clock.monotonicMs() - startMs >= HEALTHY_MS) failures = 1;
    await pause(clock, Math.min(retryMs(), maxMs) * (1 + options.random()), signal);
    failures += 1;
  }
}

/** Fills the sink and gives the resourceVersion of the list. */
async function listAll<T extends KubeObject>(options: ReflectorOptions<T>, signal: AbortSignal): Promise<string> {
  const { client, resource, scope, sink, pageSize } = options;
  let items: T[] = [];
  let page = await client.list(resource, { ...scope, limit: pageSize, signal });
  for (;;) {
    for (const item of page.items) items.push(sink.slim(item));
    const { continue: next = '', resourceVersion = '' } = page.metadata;
    if (next === '') {
      sink.moved(resourceVersion);
      sink.replace(items);
      return resourceVersion;
    }
    try {
      page = await client.list(resource, { ...scope, limit: pageSize, continue: next, signal });
    } catch (error) {
      if (!isReason(error, 'Expired')) throw error;
      // Compaction overtook the paging: one list without pages cannot be overtaken.
      items = [];
      page = await client.list(resource, { ...scope, signal });
    }
  }
}

async function watchFrom<T extends KubeObject>(
  options: ReflectorOptions<T>,
  resourceVersion: string,
  moved: (resourceVersion: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const { client, resource, scope, sink, random } = options;
  const timeoutSeconds = Math.round(WATCH_TIMEOUT_SECONDS * (1 + random()));
  const watch = { ...scope, resourceVersion, allowWatchBookmarks: true, timeoutSeconds, signal };
  for await (const { type, object } of client.watch(resource, watch)) {
    const { namespace = '', name = '', resourceVersion: version = '' } = object.metadata ?? {};
    if (version !== '') moved(version);
    if (type === 'ADDED' || type === 'MODIFIED') sink.put(sink.slim(object));
    else if (type === 'DELETED') sink.remove(namespace, name, object);
  }
}
