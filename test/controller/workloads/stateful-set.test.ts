import t from 'tap';
import type { Pod, StatefulSet } from '../../../src/api/objects.ts';
import {
  controllerRevisions,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  statefulSets,
} from '../../../src/client/resources.ts';
import { createStatefulSetController } from '../../../src/controller/workloads/stateful-set.ts';
import { volumeOf } from '../../fake/storage-objects.ts';
import { type FakeCluster, startCluster } from '../cluster.ts';

const KEY = { namespace: 'ns', name: 'web' };

function statefulSet(spec: Partial<StatefulSet['spec'] & object> = {}, image = 'one'): StatefulSet {
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: KEY,
    spec: {
      replicas: 3,
      serviceName: 'headless',
      podManagementPolicy: 'OrderedReady',
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
      selector: { matchLabels: { app: 'web' } },
      template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'c', image }] } },
      ...spec,
    },
  };
}

async function podsOf({ client }: FakeCluster): Promise<readonly string[]> {
  const { items } = await client.list(pods);
  return items.map((pod) => `${pod.metadata?.name} ${pod.spec?.containers[0]?.image}`).sort();
}

/** Boards that start and end everything. */
async function untilDone(cluster: FakeCluster): Promise<void> {
  for (let round = 0; round < 15; round += 1) {
    await cluster.settle();
    for (const { metadata: { name = '', deletionTimestamp } = {} } of (await cluster.client.list(pods)).items)
      if (deletionTimestamp !== undefined)
        await cluster.client.delete(pods, { namespace: 'ns', name }, { gracePeriodSeconds: 0 });
    await cluster.startPods();
  }
}

void t.test('a StatefulSet makes its pods one after the other, each with its name, labels and claim', async (t) => {
  const cluster = startCluster(t, [createStatefulSetController]);
  const { client } = cluster;
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'] } }] as never;
  await client.create(statefulSets, statefulSet({ volumeClaimTemplates, ordinals: { start: 2 } }));
  await cluster.settle();
  t.same(await podsOf(cluster), ['web-2 one'], 'the next waits until this one is ready');
  const pod: Pod = await client.get(pods, 'ns', 'web-2');
  t.match(pod.metadata?.labels, { 'apps.kubernetes.io/pod-index': '2', 'statefulset.kubernetes.io/pod-name': 'web-2' });
  t.match(pod.spec, { hostname: 'web-2', subdomain: 'headless' });
  t.same(pod.spec?.volumes, [{ name: 'data', persistentVolumeClaim: { claimName: 'data-web-2' } }]);
  await untilDone(cluster);
  t.same(await podsOf(cluster), ['web-2 one', 'web-3 one', 'web-4 one']);
  t.equal((await client.list(persistentVolumeClaims)).items.length, 3);
  const set = await client.get(statefulSets, 'ns', 'web');
  t.match(set.status, { replicas: 3, readyReplicas: 3, currentReplicas: 3, updatedReplicas: 3, availableReplicas: 3 });
});

void t.test('a StatefulSet rolls out from the last pod to the partition, and back by an old revision', async (t) => {
  const cluster = startCluster(t, [createStatefulSetController]);
  const { client } = cluster;
  await client.create(statefulSets, statefulSet());
  await untilDone(cluster);
  const { template } = statefulSet({}, 'two').spec ?? {};
  const change = async (spec: object): Promise<void> => {
    await client.patch(statefulSets, KEY, { type: 'merge', body: { spec } });
  };
  await change({ template, updateStrategy: { rollingUpdate: { partition: 2 } } });
  await cluster.settle();
  t.ok((await client.list(pods)).items.length >= 2, 'one at a time');
  await untilDone(cluster);
  t.same(await podsOf(cluster), ['web-0 one', 'web-1 one', 'web-2 two']);
  const { status } = await client.get(statefulSets, 'ns', 'web');
  t.match(status, { currentReplicas: 2, updatedReplicas: 1 });
  t.not(status?.currentRevision, status?.updateRevision);
  await client.delete(pods, { namespace: 'ns', name: 'web-0' }, { gracePeriodSeconds: 0 });
  await untilDone(cluster);
  t.same(await podsOf(cluster), ['web-0 one', 'web-1 one', 'web-2 two'], 'below it a pod comes back as it was');
  await change({ updateStrategy: { rollingUpdate: { partition: 0 } } });
  await untilDone(cluster);
  t.same(await podsOf(cluster), ['web-0 two', 'web-1 two', 'web-2 two']);
  await change({ template: statefulSet().spec?.template });
  await untilDone(cluster);
  t.same(await podsOf(cluster), ['web-0 one', 'web-1 one', 'web-2 one']);
  const revisions = (await client.list(controllerRevisions)).items.map(({ revision }) => revision);
  t.same(new Set(revisions), new Set([2, 3]), 'the old revision has come to the front');
});

void t.test('a StatefulSet shrinks from its end, and its claims go as its policy says', async (t) => {
  const cluster = startCluster(t, [createStatefulSetController]);
  const { client } = cluster;
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: {} }] as never;
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete', whenDeleted: 'Delete' };
  const set = statefulSet({
    volumeClaimTemplates,
    persistentVolumeClaimRetentionPolicy,
    podManagementPolicy: 'Parallel',
  });
  await client.create(statefulSets, set);
  await cluster.settle();
  t.equal((await client.list(pods)).items.length, 3, 'in parallel none waits for another');
  await untilDone(cluster);
  const ownersOf = async (name: string): Promise<readonly string[]> => {
    const claim = await client.get(persistentVolumeClaims, 'ns', name);
    return (claim.metadata?.ownerReferences ?? []).map((reference) => `${reference.kind}/${reference.name}`);
  };
  t.same(await ownersOf('data-web-2'), ['StatefulSet/web']);
  await client.patch(statefulSets, KEY, { type: 'merge', body: { spec: { replicas: 2 } } });
  await cluster.settle();
  t.same(await ownersOf('data-web-2'), ['Pod/web-2'], 'it goes with its pod');
  t.same(await ownersOf('data-web-1'), ['StatefulSet/web']);
  await untilDone(cluster);
  t.same(await podsOf(cluster), ['web-0 one', 'web-1 one']);
});

void t.test('pods that fail at once are replaced ever later', async (t) => {
  const cluster = startCluster(t, [createStatefulSetController]);
  const { client, clock } = cluster;
  await client.create(statefulSets, statefulSet({ replicas: 1 }));
  const seen = new Set<string>();
  for (let second = 0; second < 120; second += 1) {
    for (const pod of (await client.list(pods)).items) {
      seen.add(pod.metadata?.uid ?? '');
      if (pod.status?.phase !== 'Failed')
        await client.update(pods, { ...pod, status: { phase: 'Failed' } }, { subresource: 'status' });
    }
    for (let step = 0; step < 4; step += 1) await clock.advance(250);
  }
  t.ok(seen.size >= 5 && seen.size <= 9, `${seen.size} pods in two minutes`);
});

void t.test('under the policy Parallel a revision that never gets ready can be taken back', async (t) => {
  const cluster = startCluster(t, [createStatefulSetController]);
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 0, maxUnavailable: 1 } } as const;
  await cluster.client.create(statefulSets, statefulSet({ podManagementPolicy: 'Parallel', updateStrategy }));
  await untilDone(cluster);
  const rollTo = async (image: string): Promise<readonly string[]> => {
    const body = { spec: { template: statefulSet({}, image).spec?.template } };
    await cluster.client.patch(statefulSets, KEY, { type: 'merge', body });
    await cluster.settle();
    for (const { metadata: { name = '', deletionTimestamp } = {} } of (await cluster.client.list(pods)).items)
      if (deletionTimestamp !== undefined)
        await cluster.client.delete(pods, { namespace: 'ns', name }, { gracePeriodSeconds: 0 });
    await cluster.settle();
    return podsOf(cluster);
  };
  t.same(await rollTo('bad'), ['web-0 one', 'web-1 one', 'web-2 bad']);
  t.same(await rollTo('one'), ['web-0 one', 'web-1 one', 'web-2 one']);
});

void t.test(
  'a StatefulSet makes the claim that a volume of `bramble claim` remembers, in place of its template',
  async (t) => {
    const cluster = startCluster(t, [createStatefulSetController]);
    const { client } = cluster;
    const annotations = {
      'pv.kubernetes.io/provisioned-by': 'local.bramble',
      'bramble/claim': JSON.stringify({ annotations: { 'bramble/copy': 'nightly' } }),
    };
    const claimRef = { namespace: 'ns', name: 'data-web-0' };
    client.seed(persistentVolumes, volumeOf({ name: 'ahead', annotations }, { storageClassName: 'new', claimRef }));
    await cluster.settle();
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { storageClassName: 'old' } }] as never;
    await client.create(statefulSets, statefulSet({ replicas: 1, volumeClaimTemplates }));
    await cluster.settle();
    const { metadata, spec } = await client.get(persistentVolumeClaims, 'ns', 'data-web-0');
    t.same(
      [spec?.storageClassName, spec?.volumeName, metadata?.annotations, metadata?.labels],
      ['new', 'ahead', { 'bramble/copy': 'nightly' }, { app: 'web' }],
    );
  },
);
