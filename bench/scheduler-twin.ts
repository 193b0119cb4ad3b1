import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiClient } from '../src/client/api-client.ts';
import { coreEvents, pods } from '../src/client/resources.ts';
import { startApiServer, startScheduler, startStore, type Maker } from '../test/cli/twin/twin-cluster.ts';
import { until } from '../test/controller/real-cluster.ts';
import { each } from './api-load.ts';
import { MAKERS, openReleasedCluster } from './build.ts';
import { cpuSeconds, residentMib } from './cpu-seconds.ts';
import { ALL_SHAPES, arrange, arrive, settle, type Shape } from './scheduler-load.ts';

/**
 * Our scheduler as a process before our API server, and in turn kube-scheduler where BRAMBLE_TWIN_DIR names the folder of it:
 * `node bench/scheduler-twin.ts [nodes=100] [pods per node=30] [shapes]`. The nodes have their pods already, and more wait when
 * the scheduler starts, or the clock would measure who makes them. Pods per second count from its first write until the last has
 * its node, or for a minute. Processor time counts until its Events are written, too.
 */
const [nodeCount = '100', podsPerNode = '30', shapes = ALL_SHAPES.join(',')] = process.argv.slice(2);
const load = { nodes: Number(nodeCount), podsPerNode: Number(podsPerNode) };
const WITHIN_MS = 600_000;
const RUN_MS = 60_000;
/** kube-scheduler without the limits on its own requests. */
const UPSTREAM_FLAGS = ['--kube-api-qps=5000', '--kube-api-burst=5000', '--leader-elect=false'];

/** It would be renewed all the while: more often by ours, and longer on a busy machine. */
const WITHOUT_LEASE = {
  apiVersion: 'kubescheduler.config.k8s.io/v1',
  kind: 'KubeSchedulerConfiguration',
  leaderElection: { leaderElect: false },
};

/** Figures by their units. */
type Result = Readonly<Record<string, number>>;

/** What a scheduler has done to pods. */
class Deeds {
  readonly placed = new Set<string>();
  readonly preempted: string[] = [];
  hasBegun = false;

  async follow(from: ApiClient, resourceVersion: string, signal: AbortSignal): Promise<void> {
    for await (const event of from.watch(pods, { resourceVersion, signal })) {
      if (event.type !== 'MODIFIED' && event.type !== 'DELETED') continue;
      const { name = '', labels } = event.object.metadata ?? {};
      this.hasBegun = true;
      if (event.type === 'DELETED') this.preempted.push(name);
      else if (labels?.['is'] === 'new' && event.object.spec?.nodeName !== undefined) this.placed.add(name);
    }
  }
}

const cluster = await openReleasedCluster();
const port = await startApiServer(cluster, 'bramble', await startStore(cluster, 'bramble'));
const client = await cluster.client(port);
try {
  await until(async () => client.request('GET', '/readyz').then(Boolean, () => false), WITHIN_MS);
  await arrange(client, load);
  writeFileSync(cluster.file('scheduler.yaml'), JSON.stringify(WITHOUT_LEASE));
  for (const shape of shapes.split(',') as Shape[]) {
    const results: Result[] = [];
    for (const maker of MAKERS) results.push(await round(maker, shape));
    const [ours = {}, theirs] = results;
    const figures = Object.entries(ours).map(([unit, value]) => {
      const times = value / (theirs?.[unit] ?? NaN);
      const ratio = times > 0 && Number.isFinite(times) ? ` (${times.toFixed(2)} ×)` : '';
      return `${Number(value.toPrecision(3))} ${unit}${ratio}`;
    });
    if (theirs?.['pods per second'] === 0) figures.push("upstream's placed none");
    console.log(`${load.nodes} nodes, ${shape}: ${figures.join(', ')}`);
  }
} finally {
  await cluster.close();
}

/** Leaves the pods of the cluster as it found them. */
async function round(maker: Maker, shape: Shape): Promise<Result> {
  const names = await arrive(client, shape);
  const [deeds, stop] = [new Deeds(), new AbortController()];
  const { resourceVersion = '' } = (await client.list(pods, { limit: 1 })).metadata;
  const following = deeds.follow(client, resourceVersion, stop.signal);
  const result = await measure(maker, deeds, names.length);
  await sleep(1000); // its last deletes
  stop.abort();
  await following;
  await each(names.length, async (i) => client.delete(pods, { namespace: 'default', name: names[i] ?? '' }));
  await each(deeds.preempted.length, async (i) => settle(client, load, deeds.preempted[i] ?? ''));
  return result;
}

async function measure(maker: Maker, deeds: Deeds, count: number): Promise<Result> {
  const eventsBefore = await countEvents();
  const flags = maker === 'bramble' ? [`--config=${cluster.file('scheduler.yaml')}`] : UPSTREAM_FLAGS;
  const scheduler = await startScheduler(cluster, maker, port, flags);
  const { pid = 0 } = scheduler;
  const startMs = performance.now();
  await until(async () => deeds.hasBegun, WITHIN_MS);
  const [firstMs, cpuBefore] = [performance.now(), cpuSeconds(pid)];
  await until(async () => deeds.placed.size === count || performance.now() - firstMs > RUN_MS, WITHIN_MS);
  const perSecond = (deeds.placed.size * 1000) / (performance.now() - firstMs);
  let events = await countEvents();
  for (let before = -1; deeds.placed.size === count && events > before; events = await countEvents()) {
    before = events;
    await sleep(500);
  }
  const result = {
    'pods per second': perSecond,
    'per CPU second': deeds.placed.size / (cpuSeconds(pid) - cpuBefore),
    'Events per pod': (events - eventsBefore) / deeds.placed.size,
    's to start': (firstMs - startMs) / 1000,
    MiB: residentMib(pid),
  };
  scheduler.kill('SIGKILL');
  await once(scheduler, 'exit');
  return result;
}

async function countEvents(): Promise<number> {
  const { items, metadata } = await client.list(coreEvents, { limit: 1 });
  return items.length + (metadata.remainingItemCount ?? 0);
}
