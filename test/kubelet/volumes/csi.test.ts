import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import type { CSIDriver, Pod, Volume } from '../../../src/api/objects.ts';
import type { ApiClient } from '../../../src/client/api-client.ts';
import {
  csiDrivers,
  csiNodes,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  volumeAttachments,
} from '../../../src/client/resources.ts';
import { createPodVolumes } from '../../../src/kubelet/volumes/pod-volumes.ts';
import type { PodVolumes } from '../../../src/kubelet/volumes/volume-plugin.ts';
import { attachmentName, uniqueVolumesInUse } from '../../../src/kubelet/volumes/csi/volume-data.ts';
import type { GrpcCode } from '../../../src/wire/grpc/grpc-error.ts';
import { type FakeCsiDriver, startCsiDriver } from '../../fake/csi-driver.ts';
import { claimOf, volumeOf } from '../../fake/storage-objects.ts';
import { openVolumeWorld, podWith, type VolumeWorld } from './volume-world.ts';
import { Empty } from '../../empty.ts';

const { signal } = new AbortController();
const skip = process.getuid?.() === 0 ? {} : { skip: 'needs root for mounts' };
const NAME = 'disk.example.com';

interface Board {
  readonly world: VolumeWorld;
  readonly driver: FakeCsiDriver;
  readonly volumes: PodVolumes;
  /** The kubelet starts anew and remembers nothing. */
  readonly restart: () => Promise<PodVolumes>;
}

/** A kubelet beside which a storage driver has come up. */
async function open(t: Test, spec: CSIDriver['spec']): Promise<Board> {
  const world = await openVolumeWorld();
  const { client, rootDir } = world.host;
  const data = join(rootDir, 'data');
  await mkdir(data);
  const driver = await startCsiDriver({ name: NAME, rootDir, data });
  await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' } });
  await client.create(csiDrivers, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: NAME },
    spec,
  });
  let stop = new AbortController();
  let running = Promise.resolve();
  const start = async (): Promise<PodVolumes> => {
    const volumes = createPodVolumes(world.host);
    const before = driver.registrations.length;
    running = volumes.run(stop.signal);
    while (driver.registrations.length === before) await new Promise((resolve) => setImmediate(resolve));
    // The kubelet knows the driver once it has its answer.
    while ((await client.get(csiNodes, '', 'w1')).spec.drivers.length === 0) await Promise.resolve();
    return volumes;
  };
  const end = async (): Promise<void> => {
    stop.abort();
    await running;
    stop = new AbortController();
  };
  t.teardown(async () => {
    await end();
    await driver.close();
    await world.close();
  });
  const restart = async (): Promise<PodVolumes> => {
    await end();
    return start();
  };
  return { world, driver, volumes: await start(), restart };
}

function pod(uid: string, volume: Volume): Pod {
  return { ...podWith([volume]), metadata: { name: uid, namespace: 'default', uid } };
}

/** The claim `data` with the disk vol-1, which is attached. */
async function claimDisk(client: ApiClient): Promise<void> {
  const made = await client.create(
    persistentVolumeClaims,
    claimOf({ namespace: 'default', name: 'data' }, { volumeName: 'v' }),
  );
  await client.update(persistentVolumeClaims, { ...made, status: { phase: 'Bound' } }, { subresource: 'status' });
  const claimRef = { uid: made.metadata?.uid ?? '' };
  await client.create(
    persistentVolumes,
    volumeOf({ name: 'v' }, { csi: { driver: NAME, volumeHandle: 'vol-1' }, claimRef }),
  );
  const attachment = await client.create(volumeAttachments, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name: attachmentName('vol-1', NAME, 'w1') },
    spec: { attacher: NAME, nodeName: 'w1', source: { persistentVolumeName: 'v' } },
  });
  const status = { attached: true, attachmentMetadata: { slot: '3' } };
  await client.update(volumeAttachments, { ...attachment, status }, { subresource: 'status' });
}

void t.test('a driver that comes is told to the cluster', skip, async (t) => {
  const { world, driver } = await open(t, {});
  t.same(driver.registrations, [{ pluginRegistered: true, error: '' }]);
  const csiNode = await world.host.client.get(csiNodes, '', 'w1');
  const topologyKeys = [`topology.${NAME}/node`];
  t.match(csiNode.spec.drivers, [{ name: NAME, nodeID: 'board-1', topologyKeys, allocatable: { count: 7 } }]);
  const node = await world.host.client.get(nodes, '', 'w1');
  t.equal(node.metadata?.labels?.[`topology.${NAME}/node`], 'board-1');
});

void t.test('a claim’s volume is staged while any pod has it, through restarts of the kubelet', skip, async (t) => {
  const { world, driver, volumes, restart } = await open(t, {});
  const { client, rootDir } = world.host;
  await claimDisk(client);
  const claimed = { name: 'd', persistentVolumeClaim: { claimName: 'data' } };
  const path = (await volumes.setupPod(pod('a', claimed), signal)).get('d')?.hostPath ?? '';
  await volumes.setupPod(pod('b', claimed), signal);
  await writeFile(join(path, 'letter'), 'dear');
  t.same(driver.published[0]?.publishContext, { slot: '3' }, 'the driver gets what its controller said');
  t.same(await uniqueVolumesInUse(rootDir), [`kubernetes.io/csi/${NAME}^vol-1`]);

  const after = await restart();
  await after.teardownPod('a', signal);
  t.notOk(driver.calls.includes('unstage vol-1'), 'the other pod still has it');
  await after.teardownPod('b', signal);
  t.equal(driver.calls.at(-1), 'unstage vol-1');
  t.same([await readdir(join(rootDir, 'pods/a')), await uniqueVolumesInUse(rootDir)], [[], []]);
  t.equal(await readFile(join(rootDir, 'data/vol-1/letter'), 'utf8'), 'dear');
});

void t.test('a pod’s own volume: what the driver is told of the pod', skip, async (t) => {
  const { driver, volumes } = await open(t, {
    volumeLifecycleModes: ['Ephemeral'],
    podInfoOnMount: true,
    tokenRequests: [{ audience: 'vault' }],
  });
  const one = pod('a', { name: 's', csi: { driver: NAME, volumeAttributes: { size: 'S' } } });
  await volumes.setupPod(one, signal);
  const context = driver.published[0]?.volumeContext ?? {};
  t.match(context, { size: 'S', 'csi.storage.k8s.io/pod.name': 'a', 'csi.storage.k8s.io/ephemeral': 'true' });
  t.match(JSON.parse(context['csi.storage.k8s.io/serviceAccount.tokens'] ?? ''), { vault: { token: 'token-1' } });
  await volumes.teardownPod('a', signal);
  t.match(driver.calls, [/^publish csi-/, /^unpublish csi-/]);
  await t.rejects(
    volumes.setupPod(pod('b', { name: 's', csi: { driver: 'none' } }), signal),
    /driver name none not found/,
  );
});

void t.test('a driver with requiresRepublish is asked again, with a fresh token', skip, async (t) => {
  const { world, driver, volumes } = await open(t, {
    volumeLifecycleModes: ['Ephemeral'],
    requiresRepublish: true,
    tokenRequests: [{ audience: 'vault' }],
    serviceAccountTokenInSecrets: true,
  });
  const one = pod('a', { name: 's', csi: { driver: NAME } });
  world.pods.push(one);
  await volumes.setupPod(one, signal);
  t.match(driver.published[0]?.secrets['csi.storage.k8s.io/serviceAccount.tokens'], /"token-1"/);
  t.notOk('csi.storage.k8s.io/serviceAccount.tokens' in (driver.published[0]?.volumeContext ?? {}));
  while (driver.published.length < 2) {
    await world.clock.advance(30_000);
    await new Promise((resolve) => setImmediate(resolve));
  }
  t.match(driver.published[1]?.secrets['csi.storage.k8s.io/serviceAccount.tokens'], /"token-2"/);
  await volumes.teardownPod('a', signal);
});

void t.test('a disk that has grown is taken up while its pod runs, and the claim says so', skip, async (t) => {
  const { world, driver, volumes } = await open(t, {});
  const { client } = world.host;
  await claimDisk(client);
  const one = pod('a', { name: 'd', persistentVolumeClaim: { claimName: 'data' } });
  world.pods.push(one);
  await volumes.setupPod(one, signal);
  t.notOk(driver.calls.some((call) => call.startsWith('expand')));

  // What external-resizer writes when its part is done.
  const volume = await client.get(persistentVolumes, '', 'v');
  await client.update(persistentVolumes, { ...volume, spec: { ...volume.spec, capacity: { storage: '2Gi' } } });
  const claim = await client.get(persistentVolumeClaims, 'default', 'data');
  const status = {
    ...claim.status,
    allocatedResourceStatuses: { storage: 'NodeResizePending' as const },
    conditions: [{ type: 'FileSystemResizePending', status: 'True' }],
  };
  await client.update(persistentVolumeClaims, { ...claim, status }, { subresource: 'status' });
  let after = claim;
  while (after.status?.capacity?.['storage'] !== '2Gi') {
    await world.clock.advance(20_000);
    await new Promise((resolve) => setImmediate(resolve));
    after = await client.get(persistentVolumeClaims, 'default', 'data');
  }
  t.equal(driver.calls.at(-1), `expand vol-1 ${2 * 2 ** 30}`);
  t.match(after.status, { conditions: Empty, phase: 'Bound' });
  t.notOk(after.status?.allocatedResourceStatuses?.['storage']);
  await volumes.teardownPod('a', signal);
});

void t.test('a size that the driver refuses is handed back to the resizer', skip, async (t) => {
  const { world, driver, volumes } = await open(t, {});
  const { client } = world.host;
  await claimDisk(client);
  const body = { status: { allocatedResourceStatuses: { storage: 'NodeResizePending' } } };
  const claim = { namespace: 'default', name: 'data' };
  await client.patch(persistentVolumeClaims, claim, { type: 'merge', body }, { subresource: 'status' });
  const stateAfter = async (code: GrpcCode): Promise<unknown> => {
    driver.settings.expandFailure = code;
    await volumes.setupPod(pod(code, { name: 'd', persistentVolumeClaim: { claimName: 'data' } }), signal);
    await volumes.teardownPod(code, signal);
    return (await client.get(persistentVolumeClaims, 'default', 'data')).status?.allocatedResourceStatuses?.['storage'];
  };
  t.equal(await stateAfter('UNAVAILABLE'), 'NodeResizeInProgress');
  t.equal(await stateAfter('OUT_OF_RANGE'), 'NodeResizeInfeasible');
});

void t.test('a node that can attach no more says so, and refuses the pod', skip, async (t) => {
  const { world, driver, volumes } = await open(t, { nodeAllocatableUpdatePeriodSeconds: 10 });
  const { client } = world.host;
  await claimDisk(client);
  const limit = async (): Promise<unknown> =>
    (await client.get(csiNodes, '', 'w1')).spec.drivers[0]?.allocatable?.count;
  driver.settings.volumesMax = 5;
  while ((await limit()) !== 5) {
    await world.clock.advance(10_000);
    await new Promise((resolve) => setImmediate(resolve));
  }
  driver.settings.volumesMax = 2;
  const body = { status: { attached: false, attachError: { message: 'no slot', errorCode: 8 } } };
  const attachment = { namespace: '', name: attachmentName('vol-1', NAME, 'w1') };
  await client.patch(volumeAttachments, attachment, { type: 'merge', body }, { subresource: 'status' });
  const one = pod('a', { name: 'd', persistentVolumeClaim: { claimName: 'data' } });
  await t.rejects(volumes.setupPod(one, signal), { name: 'AttachLimitError', message: /no slot/ });
  t.equal(await limit(), 2);
});

void t.test('a pod that is deleted while its volume is published leaves nothing', skip, async (t) => {
  const { world, driver, volumes } = await open(t, {});
  await claimDisk(world.host.client);
  const deleted = new AbortController();
  driver.settings.beforePublish = async () => {
    deleted.abort();
    await sleep(100);
  };
  const one = pod('a', { name: 'd', persistentVolumeClaim: { claimName: 'data' } });
  await t.rejects(volumes.setupPod(one, deleted.signal));
  await volumes.teardownPod('a', signal);
  t.same(driver.calls, ['stage vol-1', 'publish vol-1', 'unpublish vol-1', 'unstage vol-1']);
  t.notOk(await volumes.hasVolumes('a'));
});
