import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { ApiClient } from '../src/client/api-client.ts';
import { configMaps, pods } from '../src/client/resources.ts';
import { median } from '../src/shelf/bench/bench-requests.ts';
import { secondsToReady } from '../src/shelf/bench/pods-to-ready.ts';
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

async function start(client: ApiClient, prefix: string, count: number): Promise<number> {
  const wanted = Array.from({ length: count }, (_, i) => smallPod(`${prefix}-${i}`, NODE));
  return secondsToReady(client, wanted, WAIT.signal);
}

async function measure(client: ApiClient, pid: number): Promise<Figures> {
  await start(client, 'first', 1);
  const singles: number[] = [];
  for (let i = 0; i < SINGLES; i += 1) singles.push(await start(client, `single-${i}`, 1));
  const before = cpuSeconds(pid);
  const figures = {
    'one pod, median, s': median(singles),
    [`${AT_ONCE} pods at once, s`]: await start(client, 'many', AT_ONCE),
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
