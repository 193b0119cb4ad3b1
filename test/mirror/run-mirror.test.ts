import { existsSync } from 'node:fs';
import { open, readdir, readFile, rename, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { MIRROR_RUN_DIR } from '../../src/api/mirror-record.ts';
import { volumeWith } from '../../src/api/mirror-volume-plan.ts';
import type { Pod, StorageClass } from '../../src/api/objects.ts';
import { persistentVolumes } from '../../src/client/resources.ts';
import { exec, execAny } from '../../src/host/exec.ts';
import { mountTmpfs } from '../../src/host/mount.ts';
import { mirroredVolumePlugin } from '../../src/kubelet/volumes/mirrored-volume.ts';
import type { ClaimedVolume, VolumeHost } from '../../src/kubelet/volumes/volume-plugin.ts';
import { systemClock } from '../../src/process/clock.ts';
import { MirroredVolumes } from '../../src/provisioner/mirrored-volumes.ts';
import { describeDeleted } from '../../src/provisioner/volume-folders.ts';
import { ForgetfulDisk } from '../fake/forgetful-disk.ts';
import { until } from '../rack/harness.ts';
import { JournalDisk } from './journal-disk.ts';
import { enterOwnMounts, startShelf, WAIT, whyNoShelf } from './loopback-shelf.ts';
import { NumberedWriter } from './numbered-writer.ts';

/** `s_wtime`: in the superblock's first sector, while the checksum is in its second. */
const SUPERBLOCK_WRITTEN_AT = 1024 + 0x30;

const skip = whyNoShelf();
if (skip === false) enterOwnMounts();
const { default: t } = await import('tap');
t.setTimeout(300_000);

void t.test('a mirrored volume, on real storage daemons', { skip, timeout: 300_000 }, async (t) => {
  const shelf = await startShelf(['a', 'b'], { disks: { Kind: JournalDisk, mib: 160 } });
  t.teardown(async () => shelf.close());
  const volume = await shelf.create('32Mi');
  const hasAll = async (folder: string, { acknowledged }: NumberedWriter, what: string): Promise<void> => {
    const found = (await exec(['cat', join(folder, 'log')])).stdout.trim().split('\n').map(Number);
    const expected = Array.from({ length: acknowledged }, (_, index) => index + 1);
    t.same(found.slice(0, acknowledged), expected, what);
  };
  const areIdentical = async (what: string): Promise<void> => {
    const [a, b] = await Promise.all(['a', 'b'].map(async (board) => readFile(shelf.image(board, volume))));
    t.ok(a !== undefined && b !== undefined && a.equals(b), what);
    t.equal((await execAny(['e2fsck', '-fn', shelf.image('b', volume)])).code, 0, 'e2fsck finds nothing');
  };

  /** Changes the last block, which the file system has not used, or the place given. */
  const spoil = async (board: string, at?: number, text = 'spoilt'): Promise<void> => {
    await using image = await open(shelf.image(board, volume), 'r+');
    await image.write(text, at ?? (await image.stat()).size - 4096);
    await image.sync();
  };

  let folder = await shelf.mount('a', volume);
  let writer = new NumberedWriter(folder);
  await shelf.untilFresh(volume, 'a', 'b');
  await writer.goesOn();
  await t.rejects(shelf.mount('b', volume), /it is open on a/, 'there is one writer');

  shelf.signal('b', 'SIGSTOP');
  await writer.goesOn();
  t.match(
    (await shelf.record(volume)).copies[1],
    { board: 'b', state: 'stale' },
    'writes wait until a silent peer is stale',
  );
  shelf.signal('b', 'SIGCONT');
  await shelf.untilFresh(volume, 'a', 'b');
  await writer.goesOn();

  const { writer: session, epoch: beforeRestart } = await shelf.record(volume);
  await shelf.restartPart('a');
  await until('the part is back', async () => (await shelf.record(volume)).epoch > beforeRestart, WAIT);
  await shelf.untilFresh(volume, 'a', 'b');
  await writer.goesOn();
  t.same((await shelf.record(volume)).writer, session, 'a mount and its writes outlive a restart of the part');

  shelf.signal('a', 'SIGSTOP');
  await shelf.fence(volume);
  folder = await shelf.mount('b', volume);
  shelf.signal('a', 'SIGCONT');
  await writer.ended;
  await hasAll(folder, writer, 'a paused writer wakes to errors, and its successor has all that was acknowledged');

  writer = new NumberedWriter(folder);
  await shelf.untilFresh(volume, 'a', 'b');
  await writer.goesOn();
  // Blocks that were never written before: the disks forget these unless they are flushed.
  const ones = 'x'.repeat(4 * 2 ** 20);
  await exec(['dd', `of=${folder}/new`, 'bs=1M', 'iflag=fullblock', 'conv=fsync'], { input: ones });
  await Promise.all([shelf.pull('b'), shelf.pull('a')]);
  await writer.ended;
  shelf.setApi(false);
  await spoil('a');
  await spoil('b', SUPERBLOCK_WRITTEN_AT, 'torn');
  for (const board of ['a', 'b']) shelf.plug(board);
  await t.rejects(shelf.mount('a', volume), /not the last to write/, 'without the API only the last writer may start');
  const { epoch } = await shelf.record(volume);
  folder = await shelf.mount('b', volume);
  await hasAll(folder, writer, 'after a blackout the volume starts without the API, even with a torn superblock');
  t.ok(
    (await readFile(shelf.image('a', volume))).subarray(-4096).every((byte) => byte === 0),
    'on identical copies',
  );
  writer = new NumberedWriter(folder);
  await writer.goesOn();
  shelf.setApi(true);
  await until('the session is in the record', async () => (await shelf.record(volume)).epoch > epoch, WAIT);
  await writer.goesOn();
  await Promise.all([shelf.pull('b'), shelf.pull('a')]);
  await writer.ended;
  for (const board of ['a', 'b']) shelf.plug(board);
  await shelf.untilClosed(volume);
  folder = await shelf.mount('a', volume);
  await hasAll(folder, writer, 'after both plugs either copy has it all');
  t.ok((await exec(['cat', join(folder, 'new')])).stdout === ones, 'and had flushed it');
  const large = async (): Promise<string> => (await execAny(['fallocate', '-l', '40M', join(folder, 'large')])).stderr;
  t.match(await large(), /No space left/, 'the size is a hard limit');
  await shelf.untilFresh(volume, 'a', 'b');

  const agent = new MirroredVolumes({
    client: shelf.client,
    nodeName: 'a',
    clock: systemClock,
    mirrorDir: join(shelf.dir('a'), 'run'),
  });
  for (const text of ['first', 'second']) {
    const held = await agent.borrow(await shelf.client.get(persistentVolumes, '', volume), 'snapshot', WAIT.signal);
    const before = (await exec(['head', '-c', '9', join(folder, 'new')])).stdout;
    await exec(['dd', `of=${folder}/new`, 'conv=notrunc,fsync'], { input: text });
    t.equal(
      (await exec(['head', '-c', '9', join(held.folder, 'new')])).stdout,
      before,
      `the ${text} snapshot stays as it was`,
    );
    t.ok(await held.isIntact());
    held.release();
    await until('the snapshot has ended', async () => !existsSync(join(held.folder, '../..')), WAIT);
  }

  await spoil('b');
  await shelf.change(volume, ({ record }) => ({ ...record, isCompareAsked: true }));
  const compared = await until('they are compared', async () => (await shelf.record(volume)).compared, WAIT);
  t.same([compared.mended, compared.failure], [1, undefined], 'a comparison mends a difference');
  await shelf.unmount('a', volume);
  await areIdentical('repaired copies are identical');

  const grown = { spec: { capacity: { storage: '64Mi' } } };
  await shelf.client.patch(persistentVolumes, { namespace: '', name: volume }, { type: 'merge', body: grown });
  folder = await shelf.mount('b', volume);
  t.equal(await large(), '', 'it grows at a mount');
  await shelf.untilFresh(volume, 'a', 'b');
  const backup = await shelf.record(volume);
  await shelf.pull('a');
  writer = new NumberedWriter(folder);
  await writer.goesOn();
  await writer.stop();
  await shelf.unmount('b', volume);
  await shelf.pull('b');
  shelf.plug('a');
  await t.rejects(shelf.mount('a', volume), /the copy on a is stale/, 'a stale copy does not take over');

  // The record of before, as a restore leaves it: far behind the store's revision, and calling both copies fresh.
  await shelf.change(volume, () => ({ ...backup, epoch: backup.epoch - 1_000_000_000 }));
  await t.rejects(shelf.mount('a', volume), /restored from a backup/, 'an old record is not believed');
  shelf.plug('b');
  await until('the copies are compared', async () => (await shelf.record(volume)).epoch > 0, WAIT);
  await shelf.untilFresh(volume, 'a', 'b');
  await shelf.untilClosed(volume);
  await hasAll(await shelf.mount('a', volume), writer, 'the newest copy wins, and repairs the other without a pod');
  await shelf.unmount('a', volume);
  await areIdentical('a clean close leaves identical copies');

  // The kubelet finds the part below /run, which is this namespace's own.
  const rootDir = join(shelf.image('a', volume), '../../../..');
  await mountTmpfs('/run');
  await symlink(join(rootDir, 'run'), MIRROR_RUN_DIR);
  const plugin = mirroredVolumePlugin({ rootDir, clock: systemClock } as VolumeHost);
  const pod = { metadata: { namespace: 'default', name: 'db', uid: 'db' } } as Pod;
  const claimed = { volume: await shelf.client.get(persistentVolumes, '', volume), isReadOnly: false } as ClaimedVolume;
  folder = await plugin.setupVolume(pod, claimed, WAIT.signal);
  await hasAll(folder, writer, "the kubelet's plugin mounts it for a pod");
  const socket = join(MIRROR_RUN_DIR, 'socket');
  await rename(socket, `${socket}.away`);
  await t.rejects(plugin.teardown(folder, WAIT.signal), /ENOENT/, 'a part that is restarting must hear of an unmount');
  await rename(`${socket}.away`, socket);
  await plugin.teardown(folder, WAIT.signal);
  await shelf.untilClosed(volume);

  const key = { namespace: '', name: volume };
  await shelf.client.patch(
    persistentVolumes,
    key,
    { type: 'merge', body: { status: { phase: 'Released' } } },
    { subresource: 'status' },
  );
  await shelf.client.delete(persistentVolumes, key);
  await until('both boards have left', async () => (await shelf.record(volume)).copies.length === 0, WAIT);
  t.same(
    ['a', 'b'].filter((board) => existsSync(shelf.image(board, volume))),
    [],
    'a deleted volume leaves no image',
  );

  const [inA = [], inB = []] = await Promise.all(
    ['a', 'b'].map(async (board) => describeDeleted(join(shelf.dir(board), 'disk'))),
  );
  const [{ folder: name, claim, image } = {}] = inA;
  t.same([inA.length, inB.map((one) => one.folder)], [1, [name]], 'but in the trash of both boards, under one name');
  if (name === undefined || claim === undefined || image === undefined) throw new Error('the trash has no notes');
  const record = { ...image, epoch: Number((await shelf.client.list(persistentVolumes)).metadata.resourceVersion) };
  const again = volumeWith({ ...claim, metadata: { ...claim.metadata, uid: 'again' } }, {} as StorageClass, {
    ...record,
    content: 'unclean',
    copies: backup.copies,
  });
  const annotations = { ...again.metadata?.annotations, 'bramble/restored-from': name };
  await shelf.client.create(persistentVolumes, { ...again, metadata: { ...again.metadata, annotations } });
  await hasAll(await shelf.mount('b', 'pvc-again'), writer, 'from where it comes back');
  await shelf.untilFresh('pvc-again', 'a', 'b');
  t.same(await readdir(join(shelf.dir('a'), 'disk/.trash')), [], 'on both');
});

void t.test('commits of one write each are on the other disk', { skip, timeout: 300_000 }, async (t) => {
  const shelf = await startShelf(['a', 'b'], { disks: { Kind: ForgetfulDisk, mib: 64 } });
  t.teardown(async () => shelf.close());
  const volume = await shelf.create('32Mi');
  const log = join(await shelf.mount('a', volume), 'log');
  await shelf.untilFresh(volume, 'a', 'b');
  const commits = 'x'.repeat(32 * 4096);
  await exec(['dd', 'if=/dev/zero', `of=${log}`, 'bs=4k', 'count=32', 'conv=fsync']);
  // Overwrites leave the journal alone, whose flush would cover them.
  await exec(['dd', `of=${log}`, 'bs=4k', 'iflag=fullblock', 'oflag=dsync', 'conv=notrunc'], { input: commits });
  await Promise.all([shelf.pull('b'), shelf.pull('a')]);
  shelf.plug('b');
  await shelf.fence(volume);
  const { stdout } = await exec(['cat', join(await shelf.mount('b', volume), 'log')]);
  t.equal(stdout.replaceAll('\0', '').length, commits.length);
});
