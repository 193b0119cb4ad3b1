import { chmod, mkdir, readdir, readFile, stat, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { persistentVolumeClaims, persistentVolumes } from '../../../src/client/resources.ts';
import { exec } from '../../../src/host/exec.ts';
import { mountsBelow } from '../../../src/host/mount.ts';
import { containerDevices } from '../../../src/kubelet/container/container-devices.ts';
import { createPodVolumes } from '../../../src/kubelet/volumes/pod-volumes.ts';
import { claimOf, volumeOf } from '../../fake/storage-objects.ts';
import { openVolumeWorld, podWith, type VolumeWorld } from './volume-world.ts';

const { signal } = new AbortController();
const skip = process.getuid?.() === 0 ? {} : { skip: 'needs root for mounts' };
const MIB = 2 ** 20;
const POD = podWith([{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }], {
  securityContext: { fsGroup: 2000 },
});

/** A claim with a folder of the board. */
async function open(
  t: Test,
  phase: 'Bound' | 'Pending' = 'Bound',
): Promise<{ readonly world: VolumeWorld; readonly folder: string }> {
  const world = await openVolumeWorld();
  t.teardown(async () => world.close());
  const folder = join(world.host.rootDir, 'disk');
  await mkdir(folder);
  const { client } = world.host;
  const claim = await client.create(
    persistentVolumeClaims,
    claimOf({ namespace: 'default', name: 'data' }, { volumeName: 'v' }),
  );
  await client.update(persistentVolumeClaims, { ...claim, status: { phase } }, { subresource: 'status' });
  const uid = claim.metadata?.uid ?? '';
  await client.create(persistentVolumes, volumeOf({ name: 'v' }, { local: { path: folder }, claimRef: { uid } }));
  return { world, folder };
}

void t.test('a claim’s folder is the pod’s while it lives, and outlives it', skip, async (t) => {
  const { world, folder } = await open(t);
  const path = (await createPodVolumes(world.host).setupPod(POD, signal)).get('d')?.hostPath ?? '';
  t.match(path, /pods\/uid-1\/volumes\/kubernetes\.io~local-volume\/v$/);
  await writeFile(join(path, 'letter'), 'dear');
  t.equal((await stat(path)).gid, 2000, 'the pod’s group may write');

  // The kubelet restarts: only the folder's name tells whose the volume is.
  await createPodVolumes(world.host).teardownPod('uid-1', signal);
  t.same(await mountsBelow(path), []);
  t.same(await readdir(join(world.host.rootDir, 'pods/uid-1')), []);
  t.equal(await readFile(join(folder, 'letter'), 'utf8'), 'dear');
});

void t.test('a folder of the class local keeps the modes that its database has set', skip, async (t) => {
  const { world, folder } = await open(t);
  const body = { metadata: { labels: { 'bramble/node': 'w1' } } };
  await world.host.client.patch(persistentVolumes, { namespace: '', name: 'v' }, { type: 'merge', body });
  await mkdir(join(folder, 'pgdata'));
  const modeAfterStart = async (pod: typeof POD): Promise<number> => {
    await chmod(join(folder, 'pgdata'), 0o700);
    await createPodVolumes(world.host).setupPod(pod, signal);
    await createPodVolumes(world.host).teardownPod('uid-1', signal);
    return (await stat(join(folder, 'pgdata'))).mode & 0o777;
  };
  t.equal(await modeAfterStart(POD), 0o770, 'the first start gives all to the group');
  t.equal(await modeAfterStart(POD), 0o700);
  const securityContext = { fsGroup: 2000, fsGroupChangePolicy: 'Always' } as const;
  t.equal(await modeAfterStart(podWith(POD.spec?.volumes ?? [], { securityContext })), 0o770);
});

void t.test('a blank disk of the board is formatted once, and keeps its files', skip, async (t) => {
  const { world, folder } = await open(t);
  await exec(['truncate', '--size=16M', join(folder, 'image')]);
  const disk = (await exec(['losetup', '--find', '--show', join(folder, 'image')])).stdout.trim();
  t.teardown(async () => exec(['losetup', '--detach', disk]));
  const body = { spec: { local: { path: disk } } };
  await world.host.client.patch(persistentVolumes, { namespace: '', name: 'v' }, { type: 'merge', body });
  const start = async (): Promise<string> =>
    (await createPodVolumes(world.host).setupPod(POD, signal)).get('d')?.hostPath ?? '';
  const path = await start();
  await writeFile(join(path, 'letter'), 'dear');
  t.equal((await stat(path)).gid, 2000);
  await createPodVolumes(world.host).teardownPod('uid-1', signal);
  t.same(await mountsBelow(path), []);
  t.equal(await readFile(join(await start(), 'letter'), 'utf8'), 'dear');

  const { client } = world.host;
  const { blocks } = await statfs(path);
  await exec(['truncate', '--size=32M', join(folder, 'image')]);
  await exec(['losetup', '--set-capacity', disk]);
  const pending = {
    type: 'merge',
    body: { status: { allocatedResourceStatuses: { storage: 'NodeResizePending' } } },
  } as const;
  await client.patch(persistentVolumeClaims, { namespace: 'default', name: 'data' }, pending, {
    subresource: 'status',
  });
  await start();
  const [failure] = (await client.get(persistentVolumeClaims, 'default', 'data')).status?.conditions ?? [];
  // Root in a container may lack the right to grow what is mounted.
  if (failure === undefined) t.ok((await statfs(path)).blocks > blocks, 'it follows its disk');
  else t.match(failure, { type: 'NodeResizeError', message: /resize2fs.*Permission denied/s });
});

void t.test('a claim that is not bound is waited for', skip, async (t) => {
  const { world } = await open(t, 'Pending');
  await t.rejects(
    createPodVolumes(world.host).setupPod(POD, signal),
    /error processing PVC default\/data: PVC is not bound/,
  );
});

void t.test('a claim’s block device is given as a device, and only to who asks for one', skip, async (t) => {
  const { world } = await open(t);
  const device = join(world.host.rootDir, 'sdz');
  await exec(['mknod', device, 'b', '7', '0']);
  const { client } = world.host;
  const replace = async (path: string): Promise<void> => {
    const found = await client.get(persistentVolumes, '', 'v');
    await client.update(persistentVolumes, { ...found, spec: { ...found.spec, volumeMode: 'Block', local: { path } } });
  };
  await replace(device);
  const volumes = await createPodVolumes(world.host).setupPod(POD, signal);
  const container = { name: 'c', volumeDevices: [{ name: 'd', devicePath: '/dev/xvda' }] };
  t.same(containerDevices(container, volumes), [{ containerPath: '/dev/xvda', hostPath: device, permissions: 'mrw' }]);
  t.throws(
    () => containerDevices({ ...container, volumeDevices: [{ name: 'e', devicePath: '/e' }] }, volumes),
    /cannot find volume "e" to pass into container "c"/,
  );

  const mounting = { ...POD, spec: { containers: [{ name: 'c', volumeMounts: [{ name: 'd', mountPath: '/d' }] }] } };
  const asFolder = { ...mounting, spec: { ...POD.spec, ...mounting.spec } };
  await t.rejects(
    createPodVolumes(world.host).setupPod(asFolder, signal),
    /volume d has volumeMode Block, but is specified in volumeMounts/,
  );
  await replace('/dev/null');
  await t.rejects(createPodVolumes(world.host).setupPod(POD, signal), /path "\/dev\/null" is not a block device/);
});

void t.test('a claim’s folder is as full as its own size says, not as the disk', skip, async (t) => {
  const { world } = await open(t);
  const { client } = world.host;
  const claim = await client.get(persistentVolumeClaims, 'default', 'data');
  const status = { ...claim.status, capacity: { storage: '8Mi' } };
  await client.update(persistentVolumeClaims, { ...claim, status }, { subresource: 'status' });
  const volumes = createPodVolumes(world.host);
  world.pods.push(POD);
  const path = (await volumes.setupPod(POD, signal)).get('d')?.hostPath ?? '';
  await writeFile(join(path, 'film'), Buffer.alloc(2 * MIB));
  const [usage] = await volumes.claimUsage();
  t.match(usage, { podUid: 'uid-1', volume: 'd', claim: 'data', room: { capacityBytes: 8 * MIB } });
  const { usedBytes = 0, availableBytes = 0 } = usage?.room ?? {};
  t.ok(usedBytes >= 2 * MIB && usedBytes < 3 * MIB);
  t.equal(availableBytes, 8 * MIB - usedBytes);
});
