import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { parseYaml } from '../../../src/api/yaml.ts';
import { type CardFlags, type CardMaker, openCardMaker } from '../../../src/shelf/card/card-maker.ts';
import { exec, execAny } from '../../../src/host/exec.ts';

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJS6GyV/+x7l7cr15O7bFBiffJbRj7p2yKnxxc0fMKxy ann@laptop';
const SHELF = {
  boards: { c1: { role: 'control', address: '127.0.0.1' }, w1: { role: 'worker' } },
  sshKeys: [KEY],
  timezone: 'Europe/Berlin',
  wifi: { name: 'IEEE', password: 'password', country: 'DE' },
  release: 'dist/bramble-arm64.tar.gz',
};
const MIB = 2 ** 20;
const BOOT = { offset: 4 * MIB, bytes: 4 * MIB };
const BYTES = 12 * MIB;
const COMMAND_LINE = 'console=tty1 root=PARTUUID=1-02 rootwait resize\n';
// IEEE 802.11, annex J.4: the key of this name and password, and not the password.
const WIFI_KEY = 'f42c6fc52df0ebef9ebb4b90b38a5f902e83fe1b135a70e23aed762e9710a12e';

/** An image as Raspberry Pi OS comes, in small: an MBR, a FAT partition with these files, and another partition. */
async function systemImage(path: string, files: Readonly<Record<string, string>>): Promise<string> {
  const sector = Buffer.alloc(512);
  for (const [index, { type, offset, bytes }] of [
    { type: 0x0c, ...BOOT },
    { type: 0x83, offset: 8 * MIB, bytes: 4 * MIB },
  ].entries()) {
    sector[446 + 16 * index + 4] = type;
    sector.writeUInt32LE(offset / 512, 446 + 16 * index + 8);
    sector.writeUInt32LE(bytes / 512, 446 + 16 * index + 12);
  }
  sector.writeUInt16LE(0xaa55, 510);
  await writeFile(path, sector);
  await truncate(path, BYTES);
  const disk = `${path}@@${BOOT.offset}`;
  await exec(['mformat', '-i', disk, '-T', String(BOOT.bytes / 512), '-h', '16', '-s', '63', '::']);
  for (const [name, text] of Object.entries(files)) {
    await writeFile(`${path}.${name}`, text);
    await exec(['mcopy', '-i', disk, `${path}.${name}`, `::${name}`]);
  }
  return path;
}

/** A folder with a shelf, a release and packages, which a card takes as they are. */
async function shelfFolder(t: Test): Promise<string> {
  const folder = t.testdir({ 'bramble.yaml': JSON.stringify(SHELF) });
  await mkdir(join(folder, 'dist/packages-trixie-arm64'), { recursive: true });
  await mkdir(join(folder, 'dist/packages-bookworm-arm64'));
  await writeFile(join(folder, 'dist/bramble-arm64.tar.gz'), 'the release');
  for (const suite of ['trixie', 'bookworm'])
    await writeFile(join(folder, `dist/packages-${suite}-arm64/Packages`), 'Package: runc');
  return folder;
}

const silent = {
  stage: async <T>(_: string, run: (note: () => void) => Promise<T>) => run(() => undefined),
  say: () => undefined,
};

async function openCards(folder: string, image: string, more: Partial<CardFlags> = {}): Promise<CardMaker> {
  const flags = { shelf: join(folder, 'bramble.yaml'), image, ...more };
  return openCardMaker(flags, join(folder, 'card.img'), silent);
}

const read = async (folder: string, name: string): Promise<string> =>
  (await exec(['mtype', '-i', `${join(folder, 'card.img')}@@${BOOT.offset}`, `::${name}`])).stdout;

const hashOf = async (path: string): Promise<string> =>
  createHash('sha256')
    .update(await readFile(path))
    .digest('hex');

const lacksMtools = (await execAny(['mtype', '--version'])).code === 127 && 'needs mtools';

void t.test('cards have what makes their boards one cluster', { skip: lacksMtools }, async (t) => {
  const folder = await shelfFolder(t);
  const source = await systemImage(join(folder, 'trixie.img'), {
    'cmdline.txt': COMMAND_LINE,
    'user-data': '#cloud-config\n',
  });
  const before = await hashOf(source);
  await exec(['xz', '--keep', source]);
  const cards = await openCards(folder, `${source}.xz`);
  await cards.make('c1');
  t.equal(await hashOf(source), before, 'the image that was given is as it was');

  const user = await read(folder, 'user-data');
  t.match(user, /^#cloud-config\n/);
  t.match(parseYaml(user), {
    hostname: 'c1',
    timezone: 'Europe/Berlin',
    user: { name: 'pi', ssh_authorized_keys: [KEY] },
  });
  const { 'instance-id': instance } = parseYaml(await read(folder, 'meta-data')) as { 'instance-id': string };
  t.match(instance, /^bramble-c1-[0-9a-f]{8}$/);
  const line = await read(folder, 'cmdline.txt');
  const own = `${COMMAND_LINE.trim()} cgroup_enable=memory ds=nocloud;i=${instance} cfg80211.ieee80211_regdom=DE `;
  t.equal(line.slice(0, own.length), own);
  t.match(
    line,
    / systemd\.run=\/boot\/firmware\/bramble\/setup-board\.sh .*systemd\.unit=kernel-command-line\.target\n$/,
  );
  t.match(parseYaml(await read(folder, 'network-config')), {
    network: { wifis: { wlan0: { 'access-points': { IEEE: { password: WIFI_KEY } } } } },
  });
  t.equal(await read(folder, 'bramble/release.tar.gz'), 'the release');
  t.equal(await read(folder, 'bramble/packages/Packages'), 'Package: runc');
  t.match(await read(folder, 'bramble/keys/founder/pki/ca.key'), /PRIVATE KEY/);
  await cards.remember('c1');

  await cards.make('w1');
  const token = await read(folder, 'bramble/keys/config.yaml');
  t.match(token, /^role: worker\ntoken: "bramble1\./);
  t.equal(await read(folder, 'bramble/name'), 'w1');
  await t.rejects(read(folder, 'bramble/keys/founder/pki/ca.key'), 'a worker never has the keys of the cluster');

  const kubeconfig = parseYaml(await readFile(cards.kubeconfig, 'utf8'));
  t.match(kubeconfig, { clusters: [{ cluster: { server: 'https://127.0.0.1:6443' } }] });

  const again = await openCards(folder, source);
  await again.make('w1');
  t.equal(await read(folder, 'bramble/keys/config.yaml'), token, 'all cards of a shelf are of one cluster');
});

void t.test('a system without cloud-init is told by files of its own', { skip: lacksMtools }, async (t) => {
  const folder = await shelfFolder(t);
  const source = await systemImage(join(folder, 'os.img'), { 'cmdline.txt': COMMAND_LINE });
  await t.rejects(openCards(folder, source), { message: /does not say in its name which Debian/ });
  const cards = await openCards(folder, source, { suite: 'bookworm' });
  await cards.make('w1');
  t.equal(await read(folder, 'bramble/user'), 'pi');
  t.equal(await read(folder, 'bramble/authorized_keys'), `${KEY}\n`);
  t.match(
    await read(folder, 'bramble/wifi.nmconnection'),
    `ssid=73;69;69;69;\n[wifi-security]\nkey-mgmt=wpa-psk\npsk=${WIFI_KEY}\n`,
  );
});

void t.test('what is no such image is refused, and leaves nothing behind', { skip: lacksMtools }, async (t) => {
  const folder = await shelfFolder(t);
  const whole = await systemImage(join(folder, 'whole-trixie.img'), { 'user-data': '' });
  const text = join(folder, 'page-trixie.img');
  await writeFile(text, '<html>not found</html>');
  const cut = join(folder, 'cut-trixie.img');
  await writeFile(cut, (await readFile(whole)).subarray(0, 6 * MIB));
  const cutXz = join(folder, 'cut-trixie.img.xz');
  await exec(['xz', '--keep', whole]);
  await writeFile(cutXz, (await readFile(`${whole}.xz`)).subarray(0, 300));
  const other = join(folder, 'other-trixie.img');
  await writeFile(other, 'text');
  await writeFile(`${other}.sha256`, `${'0'.repeat(64)}  other-trixie.img\n`);
  await openCards(folder, text).catch(() => undefined); // makes the cluster's keys
  const there = await readdir(folder);
  for (const [source, why] of [
    [whole, /it is not for Raspberry Pis/],
    [text, /it is no image of a card/],
    [cut, /it is cut short/],
    [cutXz, /[Uu]nexpected end of input/],
    [other, /is damaged or another file/],
    [join(folder, 'none-trixie.img'), /ENOENT/],
  ] as const)
    await t.rejects(openCards(folder, source), { message: why });
  t.same(await readdir(folder), there);
});
