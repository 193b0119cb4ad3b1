import type { Pod } from '../../api/objects.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { namespaces, pods, serviceAccounts } from '../../client/resources.ts';
import { PAUSE_IMAGE } from '../../images/pause-image.ts';
import { systemClock } from '../../process/clock.ts';
import type { Progress } from '../progress.ts';
import { measureRequests, median, type RequestFigures } from './bench-requests.ts';
import { restFigures, type RestFigures } from './bench-rest.ts';
import type { UsageLink } from './board-usage.ts';
import { secondsToReady } from './pods-to-ready.ts';

/** How much is measured. */
export interface BenchSizes {
  readonly restSeconds: number;
  readonly requests: number;
  /** Started at once; with 0 no pod is started at all. */
  readonly pods: number;
}

/** All figures of a shelf. Nothing in it names a board, an address or an app. */
export interface BenchReport {
  readonly sizes: BenchSizes;
  /** The owner's, which ran meanwhile. */
  readonly runningPods: number;
  readonly boards: readonly RestFigures[];
  readonly requests: readonly RequestFigures[];
  readonly podSeconds?: { readonly one: number; readonly all: number };
}

/** The cluster that is measured. */
export interface BenchShelf {
  readonly client: ApiClient;
  readonly boards: readonly UsageLink[];
  readonly progress: Progress;
}

const SINGLE_PODS = 3;
const ACCOUNT_TRIES = 100;

/** Measures the boards at rest, then the API and the start of pods in a namespace that it deletes again, also when aborted. */
export async function benchShelf(shelf: BenchShelf, sizes: BenchSizes, signal: AbortSignal): Promise<BenchReport> {
  const { client, progress } = shelf;
  const runningPods = (await client.list(pods, { fieldSelector: 'status.phase=Running', signal })).items.length;
  const boards = await progress.stage('at rest', async () => measureRest(shelf.boards, sizes.restSeconds, signal));
  const metadata = { generateName: 'bramble-bench-' };
  const namespace =
    (await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata })).metadata?.name ?? '';
  try {
    const plan = {
      client,
      namespace,
      count: sizes.requests,
      cpuSeconds: async () => serverSeconds(shelf.boards),
      signal,
    };
    const report = {
      sizes,
      runningPods,
      boards,
      requests: await progress.stage('requests', async () => measureRequests(plan)),
    };
    if (sizes.pods === 0) return report;
    return {
      ...report,
      podSeconds: await progress.stage('pods', async () => measurePods(client, namespace, sizes.pods, signal)),
    };
  } finally {
    await client.delete(namespaces, { namespace: '', name: namespace });
  }
}

async function measureRest(links: readonly UsageLink[], seconds: number, signal: AbortSignal): Promise<RestFigures[]> {
  const starts = await Promise.all(links.map(async (link) => ({ link, before: await link.usage() })));
  await systemClock.sleepMs(seconds * 1000, signal);
  return Promise.all(starts.map(async ({ link, before }) => restFigures(link.isControl, before, await link.usage())));
}

async function serverSeconds(links: readonly UsageLink[]): Promise<number> {
  const usages = await Promise.all(links.filter(({ isControl }) => isControl).map(async (link) => link.usage()));
  return usages.reduce(
    (sum, { parts }) => sum + (parts['store']?.cpuSeconds ?? 0) + (parts['server']?.cpuSeconds ?? 0),
    0,
  );
}

async function measurePods(
  client: ApiClient,
  namespace: string,
  count: number,
  signal: AbortSignal,
): Promise<{ one: number; all: number }> {
  for (let left = ACCOUNT_TRIES; left > 0; left -= 1) {
    if ((await client.list(serviceAccounts, { namespace, signal })).items.length > 0) break;
    await systemClock.sleepMs(100, signal);
  }
  const singles: number[] = [];
  for (let i = 0; i < SINGLE_PODS; i += 1)
    singles.push(await secondsToReady(client, [pausePod(namespace, `one-${i}`)], signal));
  const many = Array.from({ length: count }, (_, i) => pausePod(namespace, `many-${i}`));
  return { one: median(singles), all: await secondsToReady(client, many, signal) };
}

/** Its image is on every board, and it takes no other pod's place. */
function pausePod(namespace: string, name: string): Pod {
  const securityContext = {
    runAsNonRoot: true,
    runAsUser: 65_535,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' as const },
  };
  const containers = [{ name: 'pause', image: PAUSE_IMAGE, securityContext }];
  return { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name }, spec: { containers } };
}
