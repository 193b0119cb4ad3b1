import { once } from 'node:events';
import { isPodReady } from '../src/api/pod-facts.ts';
import { pods } from '../src/client/resources.ts';
import { openTwinCluster, startControllers, startScheduler } from '../test/cli/twin/twin-cluster.ts';
import { startContainerd } from '../test/contract/cri-containerd.ts';
import { until } from '../test/rack/harness.ts';
import { isApart } from './apart.ts';
import { startServers } from './api-load.ts';
import { closeNode, NODE, prepareNamespaces, smallPod, startKubelet } from './one-node.ts';
import { electLeaders } from './operators.ts';

/**
 * The peer of rest.ts, which starts it with TMPDIR on a card: etcd, kube-apiserver, the controller manager, the scheduler and
 * the kubelet on one Node with one pod. It says `ready`, starts ten operators at its first line of input, and ends with its input.
 */
export async function serve(): Promise<void> {
  prepareNamespaces();
  const stop = new AbortController();
  const [containerd, cluster] = [await startContainerd(), await openTwinCluster()];
  try {
    const { port } = await startServers(cluster, 'upstream', 0);
    await startControllers(cluster, 'upstream', port, ['--leader-elect']);
    await startScheduler(cluster, 'upstream', port);
    await startKubelet(cluster, 'upstream', port, containerd);
    const client = await cluster.client(port);
    await client.create(pods, smallPod('rest', NODE));
    const wait = { timeoutMs: 300_000, signal: stop.signal };
    await until('the pod is Ready', async () => isPodReady(await client.get(pods, 'default', 'rest')), wait);
    console.log('ready');
    process.stdin.once('data', () => void electLeaders(client, stop.signal));
    await once(process.stdin, 'end');
  } finally {
    stop.abort();
    await closeNode(cluster, containerd);
  }
}

if (import.meta.main && isApart()) await serve();
