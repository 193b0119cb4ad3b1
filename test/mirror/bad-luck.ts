/**
 * Real storage daemons on a full disk, on a disk with a sector that cannot be read, and on a kernel without FUSE. As root, after a
 * first `npm run up`.
 *
 *   node test/mirror/bad-luck.ts
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { coreEvents } from '../../src/client/resources.ts';
import { exec, execAny } from '../../src/host/exec.ts';
import { mountTmpfs, readMounts, unmountBelow } from '../../src/host/mount.ts';
import { until } from '../rack/harness.ts';
import { JournalDisk } from './journal-disk.ts';
import { enterOwnMounts, startShelf, WAIT, whyNoShelf } from './loopback-shelf.ts';
import { NumberedWriter } from './numbered-writer.ts';

assert.equal(whyNoShelf(), false);
enterOwnMounts();
const shelf = await startShelf(['a', 'b'], { disks: { Kind: JournalDisk, mib: 96 } });
const volume = await shelf.create('32Mi');
const TEXT = 'a line that is found once in the image';
const ballast = (board: string): string => join(shelf.dir(board), 'disk/ballast');

async function event(reason: string, text: RegExp): Promise<void> {
  const find = async (): Promise<string | undefined> =>
    (await shelf.client.list(coreEvents)).items.find((one) => one.reason === reason && text.test(one.message ?? ''))
      ?.message;
  console.log(`Event ${reason}: ${await until(`an Event ${reason}`, find, WAIT)}`);
}

async function refusal(board: string, name: string, text: RegExp): Promise<void> {
  const said = await shelf.mount(board, name).catch((error: Error) => error.message);
  assert.match(said, text);
  console.log(`the pod's Event: ${said}`);
}

async function fill(board: string): Promise<void> {
  for (const size of ['1M', '4k'])
    await execAny(['dd', 'if=/dev/zero', `of=${ballast(board)}`, `bs=${size}`, 'oflag=append,direct', 'conv=notrunc']);
}

async function fullDisks(): Promise<void> {
  await fill('b');
  await shelf.mount('a', await shelf.create('16Mi'));
  await event('CopyNotRepaired', /no room|no space/);
  await fill('a');
  await refusal('a', await shelf.create('16Mi'), /no room|ENOSPC/);
  const writer = new NumberedWriter(await shelf.mount('b', volume));
  await writer.goesOn();
  await shelf.pull('a');
  await writer.goesOn();
  shelf.plug('a');
  await shelf.untilFresh(volume, 'a', 'b');
  await writer.stop();
  await shelf.unmount('b', volume);
  console.log('with both disks full, a volume opens, outlives a plug and is repaired');
  for (const board of ['a', 'b']) await rm(ballast(board));
}

/** Spoils the text in a board's image, and has QEMU's blkdebug fail each read of that sector. @returns how to end that */
async function badSector(board: string): Promise<() => Promise<void>> {
  const image = shelf.image(board, volume);
  const [real, at] = [`${image}.real`, (await readFile(image)).indexOf(TEXT)];
  {
    await using file = await open(image, 'r+');
    await file.write('spoilt', at);
  }
  await rename(image, real);
  await writeFile(image, '');
  const errors = [{ event: 'read_aio', iotype: 'read', errno: 5, sector: Math.floor(at / 512) }];
  const file = { driver: 'blkdebug', image: { driver: 'file', filename: real }, 'inject-error': errors };
  const fuse = { type: 'fuse', id: 'bad', 'node-name': 'bad', mountpoint: image, writable: true, 'allow-other': 'off' };
  const argv = [
    '--blockdev',
    JSON.stringify({ driver: 'raw', 'node-name': 'bad', file }),
    '--export',
    JSON.stringify(fuse),
  ];
  const daemon = spawn('setpriv', ['--pdeathsig=KILL', join(shelf.dir(board), '../bin/qemu-storage-daemon'), ...argv], {
    stdio: 'inherit',
  });
  daemon.unref();
  await until('the bad disk is there', async () => (await readMounts()).some(({ path }) => path === image), WAIT);
  return async () => {
    daemon.ref();
    daemon.kill();
    await once(daemon, 'exit');
    await unmountBelow(image);
    await rename(real, image);
    assert.equal((await readFile(image)).indexOf(TEXT), at, 'the sector was written anew');
  };
}

async function readErrors(): Promise<void> {
  let end = await badSector('a');
  assert.equal((await exec(['cat', join(await shelf.mount('a', volume), 'text')])).stdout, TEXT);
  await event('CopyMended', /could not be read on a/);
  await shelf.unmount('a', volume);
  await end();
  end = await badSector('b');
  await shelf.change(volume, ({ record }) => ({ ...record, isCompareAsked: true }));
  await event('CopyMended', /could not be read on b/);
  await shelf.untilClosed(volume);
  await end();
  await shelf.untilFresh(volume, 'a', 'b');
  console.log('the pod reads past a bad sector, and both copies are mended');
}

try {
  await exec(['dd', `of=${await shelf.mount('a', volume)}/text`, 'conv=fsync'], { input: TEXT });
  await shelf.unmount('a', volume);
  await readErrors();
  await fullDisks();
  // In this process's own mount namespace.
  await mountTmpfs('/dev');
  try {
    await refusal('a', volume, /need FUSE/);
  } finally {
    await exec(['umount', '--lazy', '/dev'], { input: '' });
  }
} finally {
  await shelf.close();
}
