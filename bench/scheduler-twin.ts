import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiClient } from '../src/client/api-client.ts';
import { coreEvents, pods } from '../src/client/resources.ts';
import { startApiServer, startScheduler, startStore, type Maker } from '../test/cli/twin-cluster.ts';
import { until } from '../test/controller/real-cluster.ts';
import { openReleasedCluster } from './build.ts';
import { cpuSeconds, residentMib } from './cpu-seconds.ts';
import { ALL_SHAPES, arrange, arrivals, arrive, type Load, type Shape } from './scheduler-load.ts';

/**
 * Our scheduler as a process before our API server, and kube-scheduler at the same where BRAMBLE_TWIN_DIR names the folder of
 * it: `node bench/scheduler-twin.ts [nodes=100] [pods per node=30] [shapes]`. All pods wait when the scheduler starts, or the
 * clock would measure who makes them. From that start until the last has its node: pods per CPU second of the scheduler, and
 * per second of the clock; then its memory, and the Events that it has written, of which both drop some in a burst.
 */
const [nodeCount = '100', podsPerNode = '30', shapes = ALL_SHAPES.join(',')] = process.argv.slice(2);
const WITHIN_MS = 1_800_000;
/** kube-scheduler without the limits on its own requests. */
const UPSTREAM_FLAGS = ['--kube-api-qps=5000', '--kube-api-burst=5000', '--leader-elect=false'];

/** It would be renewed all the while: more often by ours, and longer on a busy machine. */
const WITHOUT_LEASE = {
  apiVersion: 'kubescheduler.config.k8s.io/v1',
  kind: 'KubeSchedulerConfiguration',
  leaderElection: { leaderElect: false },
};

interface Result {
  readonly podsPerCpuSecond: number;
  readonly podsPerSecond: number;
  readonly megabytes: number;
  readonly events: number;
}

for (const shape of shapes.split(',') as Shape[]) {
  const load = { nodes: Number(nodeCount), podsPerNode: Number(podsPerNode), shape };
  const ours = await measure('bramble', load);
  const theirs = process.env['BRAMBLE_TWIN_DIR'] === undefined ? undefined : await measure('upstream', load);
  const beside = (name: keyof Result): string => {
    const ratio = theirs === undefined ? '' : ` (${(ours[name] / theirs[name]).toFixed(2)} ×)`;
    return `${Math.round(ours[name])}${ratio}`;
  };
  console.log(
    `${load.nodes} nodes, ${arrivals(load)} pods, ${shape}: ${beside('podsPerCpuSecond')} pods per CPU second,`,
    `${beside('podsPerSecond')} per second, ${beside('megabytes')} MiB, ${beside('events')} Events`,
  );
}

async function measure(maker: Maker, load: Load): Promise<Result> {
  const cluster = await openReleasedCluster();
  try {
    const port = await startApiServer(cluster, 'bramble', await startStore(cluster, 'bramble'));
    const client = await cluster.client(port);
    const isReady = async (): Promise<boolean> => client.request('GET', '/readyz').then(Boolean, () => false);
    await until(isReady, WITHIN_MS);
    await arrange(client, load);
    const config = cluster.file('scheduler.yaml');
    writeFileSync(config, JSON.stringify(WITHOUT_LEASE));
    await arrive(client, load);
    const count = arrivals(load);
    const flags = maker === 'bramble' ? [`--config=${config}`] : UPSTREAM_FLAGS;
    const { pid = 0 } = await startScheduler(cluster, maker, port, flags);
    const startMs = performance.now();
    await untilAllPlaced(client, count);
    return {
      podsPerCpuSecond: count / cpuSeconds(pid),
      podsPerSecond: (count * 1000) / (performance.now() - startMs),
      megabytes: residentMib(pid),
      events: 1 + ((await client.list(coreEvents, { limit: 1 })).metadata.remainingItemCount ?? 0),
    };
  } finally {
    await cluster.close();
  }
}

/** Asks the more seldom the more pods there are, since each question costs the API server a look at all. */
async function untilAllPlaced(client: ApiClient, count: number): Promise<void> {
  const unbound = { namespace: 'default', fieldSelector: 'spec.nodeName=', limit: 1 };
  const isDone = async (): Promise<boolean> => {
    await sleep(count / 50);
    return (await client.list(pods, unbound)).items.length === 0;
  };
  await until(async () => isDone().catch(() => false), WITHIN_MS);
}
