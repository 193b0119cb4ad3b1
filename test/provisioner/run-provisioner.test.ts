import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { parseDeletedVolumes, parseVolumeDisk, type VolumeDisk } from '../../src/api/local-volume.ts';
import type { PersistentVolume } from '../../src/api/objects.ts';
import { coreEvents, nodes, persistentVolumes } from '../../src/client/resources.ts';
import { type Clock, systemClock } from '../../src/process/clock.ts';
import { exec, execAny } from '../../src/host/exec.ts';
import { silentLog } from '../../src/process/log.ts';
import { mountTmpfs, unmountBelow } from '../../src/host/mount.ts';
import { runProvisioner } from '../../src/provisioner/run-provisioner.ts';
import { FakeApiClient } from '../fake/api-client.ts';
import { createFakeClock } from '../fake/clock.ts';
import { volumeOf } from '../fake/storage-objects.ts';

const DAY_MS = 86_400_000;

function volumeOn({ id, path }: VolumeDisk, name: string, folder: string): PersistentVolume {
  const [labels, annotations] = [{ 'bramble/node': 'w1' }, { 'bramble/disk': id }];
  const metadata = { name, labels, annotations, finalizers: ['bramble/folder'] };
  return volumeOf(metadata, { local: { path: join(path, folder) }, capacity: { storage: '1Gi' } });
}

const photosOn = (disk: VolumeDisk): PersistentVolume => volumeOn(disk, 'v', 'home_photos');

async function until<T>(look: () => Promise<T | undefined>): Promise<T> {
  for (;;) {
    const found = await look().catch(() => undefined);
    if (found !== undefined) return found;
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** A board named w1 with its disk at `volumesDir`, and a cluster that knows its Node. */
async function startBoard(t: Test, volumesDir: string, clock: Clock = systemClock): Promise<FakeApiClient> {
  const client = new FakeApiClient(() => new Date());
  await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' } });
  const stop = new AbortController();
  const none = join(volumesDir, 'none');
  const identity = { certFile: none, keyFile: none, servingCertFile: none, servingKeyFile: none, caFile: none };
  const runtime = { listContainers: async () => [], execSync: async () => Promise.reject(new Error('no containers')) };
  const options = {
    client,
    nodeName: 'w1',
    volumesDir,
    copies: { identity, runDir: volumesDir, runtime },
    address: '127.0.0.1',
    clock,
    log: silentLog,
  };
  const running = runProvisioner(options, stop.signal);
  t.teardown(async () => {
    stop.abort();
    await running;
  });
  return client;
}

async function openDisk(t: Test): Promise<string> {
  const volumesDir = await mkdtemp(join(tmpdir(), 'bramble-board-'));
  t.teardown(async () => rm(volumesDir, { recursive: true, force: true }));
  return volumesDir;
}

async function annotation(client: FakeApiClient, name: string): Promise<string | undefined> {
  return (await client.get(nodes, '', 'w1')).metadata?.annotations?.[name];
}

async function diskOf(client: FakeApiClient): Promise<VolumeDisk> {
  return until(async () => parseVolumeDisk(await annotation(client, 'bramble/volume-disk')));
}

void t.test('a board tells of its disk, makes the folder of a volume there, and puts it away', async (t) => {
  const volumesDir = await openDisk(t);
  const client = await startBoard(t, volumesDir);
  const disk = await diskOf(client);
  t.equal(disk.path, volumesDir);
  const path = join(volumesDir, 'home_photos');
  await client.create(persistentVolumes, photosOn(disk));
  await until(async () => readdir(path));

  await client.delete(persistentVolumes, { namespace: '', name: 'v' });
  await until(async () => ((await client.list(persistentVolumes)).items.length === 0 ? true : undefined));
  const [deleted] = parseDeletedVolumes(await annotation(client, 'bramble/deleted-volumes'));
  t.match(deleted, { folder: /^home_photos@/, storage: '1Gi' });
  t.notOk((await readdir(volumesDir)).includes('home_photos'));
});

void t.test('a board with a new system card and its old data disk has its volumes again', async (t) => {
  const volumesDir = await openDisk(t);
  const path = join(volumesDir, 'home_photos');
  const before = await startBoard(t, volumesDir);
  const disk = await diskOf(before);
  await before.create(persistentVolumes, photosOn(disk));
  await until(async () => readdir(path));
  await writeFile(join(path, 'letter'), 'dear');

  const after = await startBoard(t, volumesDir);
  t.equal((await diskOf(after)).id, disk.id, 'the Node tells of the disk that the volumes name');
  await after.create(persistentVolumes, photosOn(disk));
  // One that is made after it says that it was looked at.
  await after.create(persistentVolumes, volumeOn(disk, 'w', 'home_films'));
  await until(async () => readdir(join(volumesDir, 'home_films')));
  t.equal(await readFile(join(path, 'letter'), 'utf8'), 'dear');
});

const BAD_DISKS = [
  {
    title: 'read-only',
    spoil: async (path: string) => exec(['mount', '-o', 'remount,ro', path]),
    mend: async (path: string) => exec(['mount', '-o', 'remount,rw', path]),
    says: /EROFS: read-only file system/,
  },
  {
    title: 'full',
    spoil: async (path: string) => execAny(['dd', 'if=/dev/zero', `of=${path}/film`, 'bs=4k']),
    mend: async (path: string) => rm(join(path, 'film')),
    says: /ENOSPC: no space left on device/,
  },
];
const skip = process.getuid?.() === 0 ? {} : { skip: 'needs root for mounts' };

for (const { title, spoil, mend, says } of BAD_DISKS) {
  void t.test(`claims go elsewhere while a disk is ${title}, and their Events say why`, skip, async (t) => {
    const mounted = await openDisk(t);
    await mountTmpfs(mounted, ['size=1m']);
    t.teardown(async () => unmountBelow(mounted));
    const volumesDir = join(mounted, 'bramble');
    const clock = createFakeClock();
    const client = await startBoard(t, volumesDir, clock);
    const disk = await diskOf(client);
    t.ok(disk.bytes > 0);
    const soon = async <T>(look: () => Promise<T | undefined>): Promise<T> =>
      until(async () => {
        await clock.advance(10_000);
        return look();
      });

    await spoil(mounted);
    await client.create(persistentVolumes, photosOn(disk));
    const event = await soon(async () =>
      (await client.list(coreEvents)).items.find(({ reason }) => reason === 'NoFolder'),
    );
    t.match(event.message, says);
    await soon(async () => ((await diskOf(client)).bytes === 0 ? true : undefined));

    await mend(mounted);
    await soon(async () => readdir(join(volumesDir, 'home_photos')));
    await soon(async () => ((await diskOf(client)).bytes > 0 ? true : undefined));
  });
}

void t.test('what is deleted before the clock is set is kept as long as all else', async (t) => {
  const volumesDir = await openDisk(t);
  const fake = createFakeClock();
  let setMs = 0;
  const client = await startBoard(t, volumesDir, { ...fake, nowMs: () => fake.nowMs() + setMs });
  const disk = await diskOf(client);
  await client.create(persistentVolumes, photosOn(disk));
  await until(async () => readdir(join(volumesDir, 'home_photos')));
  await client.delete(persistentVolumes, { namespace: '', name: 'v' });
  const deleted = async (): Promise<readonly string[]> =>
    parseDeletedVolumes(await annotation(client, 'bramble/deleted-volumes')).map(({ folder }) => folder);
  const [before = ''] = await until(async () => ((await deleted()).length > 0 ? deleted() : undefined));

  setMs = 5 * DAY_MS;
  const [after = ''] = await until(async () => {
    await fake.advance(60_000);
    const now = await deleted();
    return now[0] === before ? undefined : now;
  });
  t.equal(Date.parse(after.split('@')[1] ?? '') - Date.parse(before.split('@')[1] ?? ''), setMs);
});
