import { readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { type BlockDevice, type Disk, linuxDisk, macDisk } from '../../../src/shelf/card/find-disks.ts';
import { flashShelf, whyNot } from '../../../src/shelf/card/flash-shelf.ts';
import { type Card, openCard } from '../../../src/shelf/card/open-card.ts';
import { CardError, writeCard } from '../../../src/shelf/card/write-card.ts';

const MIB = 2 ** 20;
const { signal } = new AbortController();

/** As lsblk of util-linux 2.41 says it. */
function device(name: string, more: Partial<BlockDevice> = {}): BlockDevice {
  const type = more.children === undefined && /[a-z]\d$|p\d$/.test(name) ? 'part' : 'disk';
  const nothing = { tran: null, vendor: null, model: null, label: null, fstype: null, mountpoints: [null] };
  return { name: `/dev/${name}`, type, size: 32e9, ro: false, rm: false, hotplug: false, ...nothing, ...more };
}

const root = device('nvme0n1p2', { fstype: 'ext4', mountpoints: ['/'] });
const MACHINES: readonly (readonly [device: BlockDevice, offered: string])[] = [
  [device('sdb', { rm: true, tran: 'usb', vendor: 'Generic ', model: 'SD Reader' }), 'yes'],
  [device('sdb', { rm: '1', size: '32000000000', ro: '0', hotplug: '1' }), 'yes'],
  [device('mmcblk0', { children: [device('mmcblk0p1', { label: 'bootfs', fstype: 'vfat' })] }), 'yes'],
  [device('mmcblk0boot0'), 'never shown'],
  [device('zram0'), 'never shown'],
  [device('sr0', { type: 'rom', rm: true }), 'never shown'],
  [device('sdb', { rm: true, size: 0 }), 'never shown'],
  [device('sda'), 'it cannot be taken out: --any-disk writes it nevertheless'],
  [device('loop0', { type: 'loop' }), 'it cannot be taken out: --any-disk writes it nevertheless'],
  [
    device('sdc', { tran: 'usb', size: 4e12 }),
    'it holds 4000.0 GB, as no card does: --any-disk writes it nevertheless',
  ],
  [device('sdb', { rm: true, ro: true }), 'it is locked against writing: see the slide on its side'],
  [device('nvme0n1', { tran: 'nvme', children: [root] }), '/dev/nvme0n1p2 is mounted at /: sudo umount /dev/nvme0n1p2'],
  [
    device('sdb', { rm: true, children: [device('sdb1', { mountpoints: ['/media/ann/bootfs'] })] }),
    '/dev/sdb1 is mounted at /media/ann/bootfs: sudo umount /dev/sdb1',
  ],
  [device('sdb', { rm: true, children: [device('sdb2', { fstype: 'swap' })] }), '/dev/sdb2 is part of swap'],
  [device('sdb', { rm: true, children: [device('sdb1', { fstype: 'LVM2_member' })] }), '/dev/sdb1 is part of LVM'],
  [device('sdb', { rm: true, fstype: 'linux_raid_member' }), '/dev/sdb is part of a RAID'],
  [
    device('sdb', {
      rm: true,
      children: [
        device('sdb1', { fstype: 'crypto_LUKS', children: [device('mapper/safe', { type: 'crypt' })], type: 'part' }),
      ],
    }),
    '/dev/mapper/safe on it is in use (crypt)',
  ],
];

void t.test('a disk in use is never offered, nor one that is no card', (t) => {
  for (const [one, offered] of MACHINES) {
    const [disk] = linuxDisk(one);
    t.equal(disk === undefined ? 'never shown' : (whyNot(disk, false) ?? 'yes'), offered, one.name);
    if (disk?.refusal !== undefined) t.equal(whyNot(disk, true), offered, `${one.name}, with --any-disk`);
  }
  const mac = { DeviceIdentifier: 'disk4', TotalSize: 32e9 };
  t.equal(whyNot(macDisk({ ...mac, Internal: false }), false), undefined);
  t.equal(
    whyNot(macDisk({ ...mac, Internal: true, BusProtocol: 'Secure Digital' }), false),
    undefined,
    'a reader inside',
  );
  t.equal(whyNot(macDisk({ ...mac, Internal: true, BusProtocol: 'Apple Fabric' }), true), 'it is a disk of this Mac');
  t.end();
});

void t.test('each board gets a card, the next one after a bad one', async (t) => {
  const card = (path: string): Disk => ({
    path,
    bytes: 32e9,
    model: '',
    labels: [],
    isRemovable: true,
    refusal: undefined,
  });
  // What is in the reader each time that somebody looks.
  const looks = [[], [card('/dev/sdb')], [card('/dev/sdb')], [], [card('/dev/sdb')], [], [card('/dev/sdc')]];
  const said: string[] = [];
  const written: string[] = [];
  await flashShelf(
    { disks: async () => looks.shift() ?? [card('/dev/sdc')], ask: async () => 'y', say: (text) => said.push(text) },
    {
      names: ['c1', 'w1'],
      isAnyDisk: false,
      lookAgainMs: 1,
      write: async (name, { path }) => {
        written.push(`${name} ${path}`);
        if (written.length === 1) throw new CardError('it is too small');
      },
    },
    signal,
  );
  t.same(written, ['c1 /dev/sdb', 'c1 /dev/sdb', 'w1 /dev/sdc']);
  t.match(said.join('\n'), /This card is not good for c1: it is too small\. Take it out/);
});

async function imageIn(folder: string): Promise<{ path: string; bytes: Buffer }> {
  const bytes = Buffer.alloc(9 * MIB + 512, 'bramble');
  const path = join(folder, 'card.img');
  await writeFile(path, bytes);
  return { path, bytes };
}

void t.test('a card holds the image, and boots only when it holds all of it', async (t) => {
  const image = await imageIn(t.testdir({}));
  const path = join(t.testdirName, 'card');
  await writeFile(path, '');
  await truncate(path, 16 * MIB);
  const card = await openCard(path, 16 * MIB);
  const steps: string[] = [];
  await writeCard(image.path, card, ({ what, doneBytes }) => steps.push(`${what} ${doneBytes}`), signal);
  t.ok((await readFile(path)).subarray(0, image.bytes.length).equals(image.bytes));
  t.equal((await stat(path)).size, 16 * MIB);
  t.same(steps.at(-1), `checking ${image.bytes.length}`);

  const stop = new AbortController();
  const halfWay = writeCard(image.path, card, () => stop.abort(new Error('stopped')), stop.signal);
  await t.rejects(halfWay, { message: 'stopped' });
  t.ok((await readFile(path)).subarray(0, 4 * MIB).equals(Buffer.alloc(4 * MIB)), 'no partition table');
  await card.close();
});

/** A card in memory that takes writes at places which it has not. */
function memoryCard(bytes: number, memory: Buffer): Card {
  return {
    bytes,
    write: async (data, at) => void data.copy(memory, at % memory.length),
    read: async (buffer, at) => void memory.copy(buffer, 0, at % memory.length),
    flush: async () => undefined,
    close: async () => undefined,
  };
}

void t.test('a bad card is told by what is wrong with it', async (t) => {
  const { path } = await imageIn(t.testdir({}));
  const good = memoryCard(16 * MIB, Buffer.alloc(16 * MIB));
  const gone = Object.assign(new Error('ENXIO: no such device or address, write'), { code: 'ENXIO' });
  const bad: readonly (readonly [Card, string])[] = [
    [{ ...good, bytes: 8 * MIB }, 'it is too small: it holds 0.0 GB, and the image has 0.0 GB'],
    [memoryCard(64e9, Buffer.alloc(16 * MIB)), 'it holds less than the 64.0 GB that it claims'],
    [{ ...good, write: async () => Promise.reject(gone) }, 'it was pulled out'],
    [
      { ...good, write: async (data, at) => (at === 8 * MIB ? undefined : good.write(data, at)) },
      'it gives back something else than was written',
    ],
  ];
  for (const [card, message] of bad)
    await t.rejects(
      writeCard(path, card, () => undefined, signal),
      { name: 'CardError', message },
    );
});

void t.test('what cannot be opened is told in words', async (t) => {
  await t.rejects(openCard(join(t.testdir({}), 'none'), MIB), { message: /there is no card at/ });
});
