import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import type { PersistentVolume } from '../../src/api/objects.ts';
import { exec } from '../../src/host/exec.ts';
import { volumeOf } from '../fake/storage-objects.ts';
import {
  deletedVolumes,
  describeDeleted,
  emptyTrash,
  ensureFolder,
  removeFolder,
} from '../../src/provisioner/volume-folders.ts';

const NOW_MS = Date.parse('2026-12-18T06:00:00Z');
const DAY_MS = 86_400_000;

async function disk(t: Test): Promise<{ readonly root: string; readonly volume: (name: string) => PersistentVolume }> {
  const root = await mkdtemp(join(tmpdir(), 'bramble-disk-'));
  t.teardown(async () => rm(root, { recursive: true, force: true }));
  await writeFile(join(root, '.disk'), 'disk-1\n');
  const volume = (name: string): PersistentVolume =>
    volumeOf({ name, annotations: { 'bramble/disk': 'disk-1' } }, { local: { path: `${root}/default_data` } });
  return { root, volume };
}

void t.test('ensureFolder() makes a folder once, and shows no volume what was another’s', async (t) => {
  const { root, volume } = await disk(t);
  const path = join(root, 'default_data');
  await ensureFolder(volume('first'), NOW_MS);
  t.equal((await stat(path)).mode & 0o7777, 0o777);
  await writeFile(join(path, 'letter'), 'dear');
  await ensureFolder(volume('first'), NOW_MS);
  t.equal(await readFile(join(path, 'letter'), 'utf8'), 'dear', 'its own stays');

  await ensureFolder(volume('second'), NOW_MS);
  t.same(await readdir(path), [], 'a new claim of the same name begins empty');
  const [old = ''] = await readdir(join(root, '.trash'));
  t.equal(await readFile(join(root, '.trash', old, 'letter'), 'utf8'), 'dear', 'and what was there is not lost');
});

void t.test('removeFolder() puts the folder away for some days', async (t) => {
  const { root, volume } = await disk(t);
  await ensureFolder(volume('first'), NOW_MS);
  await removeFolder(volume('first'), NOW_MS);
  await removeFolder(volume('first'), NOW_MS);
  t.same(await readdir(join(root, '.trash')), ['default_data@2026-12-18T06:00:00.000Z']);
  await emptyTrash(root, NOW_MS + 2 * DAY_MS);
  t.equal((await readdir(join(root, '.trash'))).length, 1);
  await mkdir(join(root, '.trash/by-hand'));
  await emptyTrash(root, NOW_MS + 4 * DAY_MS);
  t.same(await readdir(join(root, '.trash')), ['by-hand']);
});

void t.test('no folder is made on another disk, or where none is mounted', async (t) => {
  const { root, volume } = await disk(t);
  await writeFile(join(root, '.disk'), 'disk-2\n');
  await t.rejects(ensureFolder(volume('first'), NOW_MS), /another disk than its own is mounted/);
  await rm(join(root, '.disk'));
  await t.rejects(ensureFolder(volume('first'), NOW_MS), /its disk is not mounted/);
  t.same(await readdir(root), []);
  const evil = volumeOf({ name: 'x' }, { local: { path: '/etc' } });
  await t.rejects(removeFolder(evil, NOW_MS), /is no folder of a claim/);
});

void t.test('a volume can begin with a folder that was put away', async (t) => {
  const { root, volume } = await disk(t);
  const path = join(root, 'default_data');
  await ensureFolder(volume('first'), NOW_MS);
  await writeFile(join(path, 'letter'), 'dear');
  await removeFolder(
    volumeOf({ ...volume('first').metadata }, { ...volume('first').spec, capacity: { storage: '5Gi' } }),
    NOW_MS,
  );
  const [deleted] = await deletedVolumes(root);
  t.same(deleted, { folder: 'default_data@2026-12-18T06:00:00.000Z', storage: '5Gi' });

  const restored = (folder: string): PersistentVolume =>
    volumeOf(
      { name: 'second', annotations: { 'bramble/disk': 'disk-1', 'bramble/restored-from': folder } },
      { local: { path } },
    );
  await t.rejects(ensureFolder(restored('../../etc@2026'), NOW_MS), /is no folder of a deleted volume/);
  await ensureFolder(restored(deleted?.folder ?? ''), NOW_MS);
  t.equal(await readFile(join(path, 'letter'), 'utf8'), 'dear');
  t.same(await deletedVolumes(root), []);
});

void t.test(
  'the trash takes a long name with its claim, and is emptied of folders nested beyond any path',
  async (t) => {
    const { root } = await disk(t);
    const claimRef = { namespace: 'default', name: 'n'.repeat(240) };
    const path = `${root}/default_${claimRef.name}`;
    const volume = volumeOf({ name: 'v', annotations: { 'bramble/disk': 'disk-1' } }, { local: { path }, claimRef });
    await ensureFolder(volume, NOW_MS);
    await exec(['mkdir', '--parents', join(path, ...Array.from({ length: 120 }, () => 'd'.repeat(40)))]);
    await removeFolder(volume, NOW_MS);
    t.match(await describeDeleted(root), [{ claim: { metadata: claimRef }, isEmpty: false }]);
    t.same(await emptyTrash(root, NOW_MS + 4 * DAY_MS), []);
    t.same(await readdir(join(root, '.trash')), []);
  },
);
