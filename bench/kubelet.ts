import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { isPodReady } from '../src/api/pod-facts.ts';
import type { ApiClient } from '../src/client/api-client.ts';
import { configMaps, pods } from '../src/client/resources.ts';
import type { Maker } from '../test/cli/twin/twin-cluster.ts';
import { startContainerd } from '../test/contract/cri-containerd.ts';
import { until } from '../test/rack/harness.ts';
import { isApart } from './apart.ts';
import { startServers } from './api-load.ts';
import { MAKERS, openReleasedCluster } from './build.ts';
import { cpuSeconds, residentMib } from './cpu-seconds.ts';
import { closeNode, NODE, prepareNamespaces, smallPod, startKubelet } from './one-node.ts';

/**
 * From a created pod to Ready, with our kubelet and in turn with upstream's where BRAMBLE_TWIN_DIR names the folder of it, on one
 * containerd and before one API server: `sudo node bench/kubelet.ts [at once=50] [rounds=2]`. Each round begins with a pod that
 * is not counted.
 */
const AT_ONCE = Number(process.argv[2] ?? 50);
const ROUNDS = Number(process.argv[3] ?? 2);
const SINGLES = 5;
const WAIT = { timeoutMs: 300_000, everyMs: 200, signal: new AbortController().signal };

type Figures = Record<string, number>;

/** Creates so many pods; gives the seconds until all are Ready. */
async function secondsToReady(client: ApiClient, prefix: string, count: number): Promise<number> {
  const waiting = new Set(Array.from({ length: count }, (_, i) => `${prefix}-${i}`));
  const { resourceVersion = '' } = (await client.list(pods, { limit: 1 })).metadata;
  const startMs = performance.now();
  await Promise.all([...waiting].map(async (name) => client.create(pods, smallPod(name, NODE))));
  for await (const event of client.watch(pods, { resourceVersion, signal: AbortSignal.timeout(WAIT.timeoutMs) })) {
    if (event.type === 'MODIFIED' && isPodReady(event.object)) waiting.delete(event.object.metadata?.name ?? '');
    if (waiting.size === 0) return (performance.now() - startMs) / 1000;
  }
  throw new Error(`${waiting.size} pods have not become Ready`);
}

async function measure(client: ApiClient, pid: number): Promise<Figures> {
  await secondsToReady(client, 'first', 1);
  const singles: number[] = [];
  for (let i = 0; i < SINGLES; i += 1) singles.push(await secondsToReady(client, `single-${i}`, 1));
  const before = cpuSeconds(pid);
  const figures = {
    'one pod, median, s': singles.toSorted((a, b) => a - b)[SINGLES >> 1] ?? NaN,
    [`${AT_ONCE} pods at once, s`]: await secondsToReady(client, 'many', AT_ONCE),
    'its processor time for them, s': cpuSeconds(pid) - before,
    'its memory, MiB': residentMib(pid),
  };
  await client.request('DELETE', '/api/v1/namespaces/default/pods');
  await until('all pods are gone', async () => (await client.list(pods, {})).items.length === 0, WAIT);
  return figures;
}

async function compare(): Promise<void> {
  prepareNamespaces();
  const [containerd, cluster] = [await startContainerd(), await openReleasedCluster()];
  const sums: Record<Maker, Figures> = { bramble: {}, upstream: {} };
  try {
    const { port } = await startServers(cluster, 'bramble', 0);
    const client = await cluster.client(port);
    const metadata = { namespace: 'default', name: 'kube-root-ca.crt' };
    const data = { 'ca.crt': readFileSync(cluster.file('ca.crt'), 'utf8') };
    await client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
    for (const maker of Array.from({ length: ROUNDS }, () => MAKERS).flat()) {
      const kubelet = await startKubelet(cluster, maker, port, containerd);
      const ended = once(kubelet, 'exit');
      const figures = await Promise.race([measure(client, kubelet.pid ?? 0), ended.then(() => undefined)]);
      if (figures === undefined) throw new Error(`the kubelet has ended:\n${await cluster.log(`kubelet-${maker}`)}`);
      for (const [what, value] of Object.entries(figures))
        sums[maker][what] = (sums[maker][what] ?? 0) + value / ROUNDS;
      kubelet.kill();
      await ended;
    }
  } finally {
    await closeNode(cluster, containerd);
  }
  for (const [what, ours] of Object.entries(sums.bramble)) {
    const theirs = sums.upstream[what];
    const beside = theirs === undefined ? '' : `, upstream's ${theirs.toFixed(2)}: ${(theirs / ours).toFixed(2)} ×`;
    console.log(`${what}: ${ours.toFixed(2)}${beside}`);
  }
}

if (isApart()) await compare();
