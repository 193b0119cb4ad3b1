import t from 'tap';
import type { DaemonSet } from '../../../src/api/objects.ts';
import { isPodReady } from '../../../src/api/pod-facts.ts';
import { daemonSets, nodes, pods } from '../../../src/client/resources.ts';
import { createDaemonSetController } from '../../../src/controller/workloads/daemon-set.ts';
import { targetNodeOf } from '../../../src/controller/workloads/daemon-set-rules.ts';
import { type FakeCluster, startCluster } from '../cluster.ts';

const KEY = { namespace: 'ns', name: 'agent' };

function daemonSet(spec: Partial<DaemonSet['spec'] & object> = {}, image = 'one'): DaemonSet {
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: KEY,
    spec: {
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
      selector: { matchLabels: { app: 'agent' } },
      template: { metadata: { labels: { app: 'agent' } }, spec: { containers: [{ name: 'c', image }] } },
      ...spec,
    },
  };
}

async function addNode({ client }: FakeCluster, name: string, taints: object[] = []): Promise<void> {
  await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name }, spec: { taints } as never });
}

/** `node image`, sorted. */
async function podsOf({ client }: FakeCluster): Promise<readonly string[]> {
  const { items } = await client.list(pods);
  return items.map((pod) => `${targetNodeOf(pod)} ${pod.spec?.containers[0]?.image}`).sort();
}

async function boards(cluster: FakeCluster): Promise<void> {
  for (const pod of (await cluster.client.list(pods)).items) {
    const { name = '', deletionTimestamp } = pod.metadata ?? {};
    if (deletionTimestamp !== undefined)
      await cluster.client.delete(pods, { namespace: 'ns', name }, { gracePeriodSeconds: 0 });
    else if (pod.spec?.nodeName === undefined)
      await cluster.client.update(pods, {
        ...pod,
        spec: { containers: [], ...pod.spec, nodeName: targetNodeOf(pod) ?? '' },
      });
  }
  await cluster.startPods();
}

void t.test('a DaemonSet has a pod on each Node that fits, and follows Nodes and their taints', async (t) => {
  const cluster = startCluster(t, [createDaemonSetController]);
  const { client } = cluster;
  await addNode(cluster, 'a');
  await addNode(cluster, 'b', [{ key: 'only', value: 'x', effect: 'NoSchedule' }]);
  await addNode(cluster, 'c', [{ key: 'node.kubernetes.io/disk-pressure', effect: 'NoSchedule' }]);
  await client.create(daemonSets, daemonSet());
  await cluster.settle();
  t.same(await podsOf(cluster), ['a one', 'c one'], 'a board in trouble has one, too');
  await boards(cluster);
  await cluster.settle();
  const { status } = await client.get(daemonSets, 'ns', 'agent');
  t.match(status, { desiredNumberScheduled: 2, currentNumberScheduled: 2, numberReady: 2, numberAvailable: 2 });
  await addNode(cluster, 'd');
  await client.patch(nodes, { namespace: '', name: 'b' }, { type: 'merge', body: { spec: { taints: null } } });
  const taints = [{ key: 'out', effect: 'NoExecute' }];
  await client.patch(nodes, { namespace: '', name: 'a' }, { type: 'merge', body: { spec: { taints } } });
  await cluster.settle();
  await boards(cluster);
  await cluster.settle();
  t.same(await podsOf(cluster), ['b one', 'c one', 'd one']);
});

for (const [name, rollingUpdate, bounds] of [
  ['replaces pods one by one', { maxUnavailable: 1, maxSurge: 0 }, { ready: 2, pods: 3 }],
  ['makes new ones beside the old ones first', { maxUnavailable: 0, maxSurge: 1 }, { ready: 3, pods: 4 }],
] as const)
  void t.test(`a DaemonSet's rollout ${name}`, async (t) => {
    const cluster = startCluster(t, [createDaemonSetController]);
    const { client } = cluster;
    for (const node of ['a', 'b', 'c']) await addNode(cluster, node);
    await client.create(daemonSets, daemonSet({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } }));
    await cluster.settle();
    await boards(cluster);
    await cluster.settle();
    const body = { spec: { template: daemonSet({}, 'two').spec?.template } };
    await client.patch(daemonSets, KEY, { type: 'merge', body });
    let [fewest, most] = [3, 0];
    for (let round = 0; round < 12; round += 1) {
      await cluster.settle();
      const { items } = await client.list(pods);
      fewest = Math.min(fewest, items.filter((pod) => isPodReady(pod) && !pod.metadata?.deletionTimestamp).length);
      most = Math.max(most, items.filter(({ metadata }) => metadata?.deletionTimestamp === undefined).length);
      await boards(cluster);
    }
    t.same(await podsOf(cluster), ['a two', 'b two', 'c two']);
    t.same({ ready: fewest, pods: most }, bounds);
  });
