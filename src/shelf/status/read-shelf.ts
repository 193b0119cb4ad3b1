import type { Lease, ListOf } from '../../api/objects.ts';
import { isReason, StatusError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { appsOf } from './apps.ts';
import { type Forecast, ifLost, leaseListPath } from './if-lost.ts';
import { shelfStatus } from './shelf-status.ts';
import { type Metrics, parseMetrics } from './metric-text.ts';
import { emptyShelf, LIST_NAMES, LIST_PATHS, type ListName, type Shelf } from './shelf.ts';

/** A board that does not answer by then is shown without its metrics. */
const BOARD_MS = 5000;

/**
 * Reads the cluster once.
 * @throws StatusError Forbidden only for nodes and pods: any other list that is refused is named in `refused`
 */
export async function readShelf(client: ApiClient, kubeconfigEndsMs?: number): Promise<Shelf> {
  const lists = await Promise.all(LIST_NAMES.map(async (name) => [name, await readList(client, name)] as const));
  const shelf: Shelf = {
    ...emptyShelf(Date.now()),
    ...Object.fromEntries(lists.filter(([, items]) => items !== undefined)),
    refused: lists.filter(([, items]) => items === undefined).map(([name]) => name),
    kubeconfigEndsMs,
  };
  const metrics = new Map<string, Metrics>();
  await Promise.all(
    shelf.nodes.map(async ({ metadata }) => {
      const name = metadata?.name ?? '';
      const text = await boardMetrics(client, name);
      if (text !== undefined) metrics.set(name, parseMetrics(text));
    }),
  );
  return { ...shelf, metrics };
}

/** What the loss of a board would do. @throws Error for a name that is no board's */
export async function readForecast(client: ApiClient, shelf: Shelf, board: string): Promise<Forecast> {
  const status = shelfStatus(shelf);
  const names = status.boards.map(({ name }) => name);
  if (!names.includes(board)) throw new Error(`there is no board "${board}": the shelf has ${names.join(', ')}`);
  const { items } = (await client.request('GET', leaseListPath(board))) as ListOf<Lease>;
  return ifLost(board, { shelf, status, apps: appsOf(shelf), lease: items?.[0] });
}

async function readList(client: ApiClient, name: ListName): Promise<readonly unknown[] | undefined> {
  try {
    return ((await client.request('GET', LIST_PATHS[name])) as { items?: unknown[] }).items ?? [];
  } catch (error) {
    if (isReason(error, 'Forbidden') && name !== 'nodes' && name !== 'pods') return undefined;
    throw error;
  }
}

/** Undefined when the board does not answer, or the reader may not ask it. */
async function boardMetrics(client: ApiClient, name: string): Promise<string | undefined> {
  try {
    const path = `/api/v1/nodes/${name}/proxy/metrics`;
    return String(await client.request('GET', path, undefined, AbortSignal.timeout(BOARD_MS)));
  } catch (error) {
    if (error instanceof StatusError || (error instanceof Error && error.name === 'TimeoutError')) return undefined;
    throw error;
  }
}
