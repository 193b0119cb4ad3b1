import t, { type Test } from 'tap';
import type { Pod } from '../../../src/api/objects.ts';
import { releasingOf, SOLE_PODS_END_WITHIN } from '../../../src/api/sole-pod.ts';
import { leases, nodes, persistentVolumeClaims, persistentVolumes, pods } from '../../../src/client/resources.ts';
import { createPodGarbageCollector } from '../../../src/controller/nodes/pod-gc.ts';
import { SolePodRelease } from '../../../src/controller/nodes/sole-pod-release.ts';
import { silentLog as log } from '../../../src/process/log.ts';
import { FakeApiClient } from '../../fake/api-client.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { startCluster } from '../cluster.ts';

const KEY = { namespace: 'default', name: 'db-0' };

/** A StatefulSet's pod that is being deleted, on a board that is silent and has promised to end such pods within 100 s. */
async function startLost(annotations: Record<string, string> = { [SOLE_PODS_END_WITHIN]: '100' }) {
  const clock = createFakeClock();
  const client = new FakeApiClient(() => new Date(clock.nowMs()));
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true };
  await client.create(pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...KEY, ownerReferences: [owner] },
    spec: {
      nodeName: 'w1',
      containers: [{ name: 'db', image: 'db' }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }],
    },
  });
  await client.delete(pods, KEY);
  const metadata = { namespace: 'kube-node-lease', name: 'w1', annotations };
  await client.create(leases, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec: {} });
  const status = { volumesInUse: ['kubernetes.io/csi/disks.example^d1', 'kubernetes.io/csi/disks.example^d2'] };
  client.seed(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' }, status });
  const release = new SolePodRelease({ client, clock, log });
  const look = async (): Promise<boolean> => {
    const pod: Pod = await client.get(pods, KEY.namespace, KEY.name);
    await release.release(pod, new AbortController().signal);
    return (await client.list(pods)).items.length === 0;
  };
  return { client, clock, look };
}

async function claimVolume(client: FakeApiClient, ...hostnames: string[]): Promise<void> {
  const metadata = { namespace: 'default', name: 'data-db-0' };
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: { volumeName: 'v' } } as const;
  await client.create(persistentVolumeClaims, claim);
  const term = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: hostnames } as const] };
  const nodeAffinity = { required: { nodeSelectorTerms: [term] } };
  const csi = { driver: 'disks.example', volumeHandle: 'd1' };
  const spec = hostnames.length === 0 ? { csi } : { nodeAffinity };
  await client.create(persistentVolumes, { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'v' }, spec });
}

void t.test('a pod is given up when its board has been silent for longer than it promised, by any clock', async (t) => {
  const { client, clock, look } = await startLost();
  await claimVolume(client);
  t.notOk(await look(), 'nobody knows yet since when the board is silent');
  await clock.advance(100_000);
  t.notOk(await look(), 'its clock may be slow');
  await clock.advance(6_000);
  t.ok(await look());
  const { status } = await client.get(nodes, '', 'w1');
  t.same(status?.volumesInUse, ['kubernetes.io/csi/disks.example^d2'], 'another board may have its disk');
});

void t.test('a pod stays when its board may run it', async (t) => {
  const wait = async (t: Test, lost: Awaited<ReturnType<typeof startLost>>): Promise<void> => {
    t.notOk(await lost.look());
    await lost.clock.advance(3_600_000);
    t.notOk(await lost.look());
  };
  await t.test('the board has promised nothing, as with the kubelet of upstream', async (t) => {
    const lost = await startLost({});
    await claimVolume(lost.client);
    await wait(t, lost);
  });
  await t.test('its volume is on that board: no other can start it', async (t) => {
    const lost = await startLost();
    await claimVolume(lost.client, 'w1');
    await wait(t, lost);
  });
  await t.test('the board comes back after its Lease was read, and writes to the pod', async (t) => {
    const lost = await startLost();
    await claimVolume(lost.client, 'w1', 'w2');
    lost.client.onCall = async ({ verb }) => {
      const body = { metadata: { annotations: { at: String(lost.clock.nowMs()) } } };
      if (verb === 'delete') await lost.client.patch(pods, KEY, { type: 'merge', body });
    };
    await wait(t, lost);
  });
  await t.test('the answer about its Lease took long: the board may have renewed it since', async (t) => {
    const lost = await startLost();
    await claimVolume(lost.client);
    t.notOk(await lost.look());
    await lost.clock.advance(90_000);
    lost.client.onCall = async ({ plural }) => {
      if (plural === 'leases') await lost.clock.advance(60_000);
    };
    t.notOk(await lost.look());
  });
});

void t.test(
  'the collector releases a pod once its witnesses have given it up, and withdraws its request',
  async (t) => {
    const { client, clock } = startCluster(t, [createPodGarbageCollector]);
    const setLease = (name: string, annotations: Record<string, string>): void =>
      client.seed(leases, {
        apiVersion: 'coordination.k8s.io/v1',
        kind: 'Lease',
        metadata: { namespace: 'kube-node-lease', name, annotations },
      });
    for (const name of ['w1', 'a', 'b', 'old'])
      await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name } });
    setLease('w1', { [SOLE_PODS_END_WITHIN]: '75 unless vouched for' });
    setLease('old', {});
    for (const name of ['a', 'b']) setLease(name, { 'bramble/given-up': '' });
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true };
    const metadata = { ...KEY, ownerReferences: [owner], annotations: { 'bramble/witnesses': 'a,b,old,removed' } };
    const spec = { nodeName: 'w1', containers: [{ name: 'db', image: 'db' }] };
    const uid = (await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec })).metadata?.uid ?? '';
    const state = async () => [
      (await client.list(pods)).items.length,
      [...releasingOf(await client.get(nodes, '', 'w1'))],
    ];
    await clock.advance(100_000);
    await client.delete(pods, KEY);
    await clock.advance(10_000);
    t.same(await state(), [1, [[uid, 75]]], 'a board of the last release and one that was removed are two of three');
    setLease('a', { 'bramble/given-up': uid });
    await clock.advance(5_000);
    t.same(await state(), [0, []], "the board's silence was counted from before the eviction");
  },
);
