import { X509Certificate } from 'node:crypto';
import type { Command } from 'commander';
import { isReason, StatusError } from '../api/status.ts';
import { boardFiles } from '../bootstrap/board-files.ts';
import type { ApiClient } from '../client/api-client.ts';
import { loadKubeconfig } from '../client/kubeconfig.ts';
import { coreEvents, leases, nodes, pods, services } from '../client/resources.ts';
import { asAdministrator } from './board-commands.ts';
import { table } from './table.ts';
import { withClient } from './with-client.ts';
import { type Metrics, parseMetrics } from '../shelf/status/metric-text.ts';
import { type BoardStatus, type Shelf, type ShelfStatus, shelfStatus } from '../shelf/status/shelf-status.ts';

/** A board that does not answer by then is shown without what it would say. */
const BOARD_MS = 5000;

/** Adds `bramble status`. */
export function registerStatusCommand(program: Command): void {
  program
    .command('status')
    .description('the shelf at a glance: boards, who holds which address, what is wrong and what to do')
    .option('--kubeconfig <file>', 'how to reach the cluster (default: $KUBECONFIG, on a control board its own)')
    .option('--json', 'print it for programs')
    .action(async ({ kubeconfig = process.env['KUBECONFIG'], json }: { kubeconfig?: string; json?: true }) => {
      const endsMs = kubeconfig === undefined ? undefined : await kubeconfigEnd(kubeconfig);
      const act = async (client: ApiClient): Promise<void> => {
        const status = shelfStatus(await readShelf(client, endsMs));
        process.stdout.write(`${json === true ? JSON.stringify(status, null, 2) : statusText(status)}\n`);
      };
      await (kubeconfig === undefined ? asAdministrator(boardFiles(), act) : withClient(kubeconfig, 'status', act));
    });
}

/** When the client certificate ends; undefined with a token. */
async function kubeconfigEnd(path: string): Promise<number | undefined> {
  const { cert } = await (await loadKubeconfig(path)).load();
  return cert === undefined ? undefined : new X509Certificate(cert).validToDate.getTime();
}

async function readShelf(client: ApiClient, kubeconfigEndsMs: number | undefined): Promise<Shelf> {
  const [allNodes, allPods, allServices, events, apiLease] = await Promise.all([
    client.list(nodes),
    client.list(pods),
    client.list(services),
    client.list(coreEvents, { fieldSelector: 'reason=AddressAnnounced' }),
    client.get(leases, 'kube-system', 'bramble-api-address').catch((error: unknown) => {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    }),
  ]);
  const metrics = new Map<string, Metrics>();
  await Promise.all(
    allNodes.items.map(async ({ metadata }) => {
      const name = metadata?.name ?? '';
      const text = await boardMetrics(client, name);
      if (text !== undefined) metrics.set(name, parseMetrics(text));
    }),
  );
  return {
    nodes: allNodes.items,
    pods: allPods.items,
    services: allServices.items,
    events: events.items,
    apiLease,
    metrics,
    kubeconfigEndsMs,
    nowMs: Date.now(),
  };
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

function statusText({ boards, addresses, problems }: ShelfStatus): string {
  const headings = ['BOARD', 'ROLE', 'ADDRESS', 'STATE', 'PODS', 'HEAT', 'WRITES/DAY', 'STORE', 'VERSION'];
  const parts = [table(headings, boards.map(boardRow))];
  const rows = addresses.map(({ address, use, board }) => [address, use, board ?? '-']);
  if (rows.length > 0) parts.push(table(['SHARED ADDRESS', 'USE', 'HELD BY'], rows));
  const lines = problems.map(({ about, text, next }) => `- ${about}: ${text}${next === '' ? '' : `\n    ${next}`}`);
  parts.push(lines.length === 0 ? 'All is well.' : `What is wrong, and what to do:\n${lines.join('\n')}`);
  return parts.join('\n\n');
}

function boardRow(board: BoardStatus): string[] {
  const { name, role, address, isReady, pods: count, temperatureCelsius, writtenBytesPerDay, store, version } = board;
  const heat = temperatureCelsius === null ? '-' : `${Math.round(temperatureCelsius)} °C`;
  const writes = writtenBytesPerDay === null ? '-' : `${(writtenBytesPerDay / 1e9).toFixed(1)} GB`;
  return [name, role, address, isReady ? 'ready' : 'NOT READY', String(count), heat, writes, store ?? '-', version];
}
