import type { ApiClient } from '../../client/api-client.ts';
import { configMaps } from '../../client/resources.ts';

/** One kind of request. */
export interface RequestFigures {
  readonly what: string;
  readonly medianMs: number;
  readonly perSecond: number;
  /** Processor seconds of all stores and API servers for 1,000 requests, their time at rest included. */
  readonly cpuSecondsPerThousand: number;
}

/** What is asked, where, and how often. */
export interface RequestPlan {
  readonly client: ApiClient;
  readonly namespace: string;
  /** Requests of each row; there are as many ConfigMaps. */
  readonly count: number;
  /** Reads the processor time that all stores and API servers have used so far. */
  readonly cpuSeconds: () => Promise<number>;
  readonly signal: AbortSignal;
}

const DATA = { text: 'x'.repeat(1000) };
const CLIENTS = 8;
/** A list of all of them is as much work as this many small requests. */
const LIST_WEIGHT = 10;

/** Creates, reads, patches and lists ConfigMaps of 1 kB, as one client that asks in turn and as eight at once. */
export async function measureRequests(plan: RequestPlan): Promise<RequestFigures[]> {
  const { client, namespace, count, signal } = plan;
  const key = (i: number) => ({ namespace, name: `bench-${i}` });
  let serial = 0;
  const create = async (i: number): Promise<unknown> =>
    client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata: key(i), data: DATA }, { signal });
  const get = async (i: number): Promise<unknown> => client.get(configMaps, namespace, key(i).name, { signal });
  const patch = async (i: number): Promise<unknown> =>
    client.patch(configMaps, key(i), { type: 'merge', body: { data: { serial: `${(serial += 1)}` } } }, { signal });
  const list = async (): Promise<unknown> => client.list(configMaps, { namespace, signal });
  return [
    await measure(plan, 'create, one client', create, 1),
    await measure(plan, 'get, one client', get, 1),
    await measure(plan, 'patch, one client', patch, 1),
    await measure(plan, `get, ${CLIENTS} clients`, get, CLIENTS),
    await measure(plan, `patch, ${CLIENTS} clients`, patch, CLIENTS),
    await measure({ ...plan, count: Math.ceil(count / LIST_WEIGHT) }, `list of ${count}, one client`, list, 1),
  ];
}

async function measure(
  { count, cpuSeconds }: RequestPlan,
  what: string,
  ask: (index: number) => Promise<unknown>,
  clients: number,
): Promise<RequestFigures> {
  const tookMs: number[] = [];
  const cpuBefore = await cpuSeconds();
  const startMs = performance.now();
  let next = 0;
  const askInTurn = async (): Promise<void> => {
    while (next < count) {
      const askedMs = performance.now();
      await ask(next++);
      tookMs.push(performance.now() - askedMs);
    }
  };
  await Promise.all(Array.from({ length: clients }, askInTurn));
  const perSecond = (1000 * count) / (performance.now() - startMs);
  const cpuSecondsPerThousand = (1000 * ((await cpuSeconds()) - cpuBefore)) / count;
  return { what, medianMs: median(tookMs), perSecond, cpuSecondsPerThousand };
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}
