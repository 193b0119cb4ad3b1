import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { errorText } from '../../src/api/error-text.ts';
import { loadShelfFile, type ShelfFile } from '../../src/settings/shelf-file.ts';
import { shelfInventory } from '../../src/settings/shelf-inventory.ts';

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJS6GyV/+x7l7cr15O7bFBiffJbRj7p2yKnxxc0fMKxy';
const path = join(t.testdir({}), 'bramble.yaml');

async function load(lines: string): Promise<ShelfFile> {
  await writeFile(path, lines.includes('boards:') ? lines : `boards: { c1: { role: control } }\n${lines}\n`);
  return loadShelfFile(path);
}
const refusal = async (lines: string): Promise<string> => load(lines).then(() => 'taken', errorText);
const wifi = (password: string, name = 'home', country = 'DE'): string =>
  `wifi:\n  name: ${name}\n  password: ${password}\n  country: ${country}`;

void t.test('values are read as typed', async (t) => {
  for (const password of ['12345678901234567890', '00012345', '1.2345e10', '0x1F2E3D4C', 'pass#word', '2026-12-25'])
    t.same((await load(wifi(password, 'off', 'NO'))).wifi, { name: 'off', password, country: 'NO' });
  t.equal((await load(wifi('"correct horse #42" # as on the router'))).wifi?.password, 'correct horse #42');
  t.equal((await load(wifi('correct horse # as on the router'))).wifi?.password, 'correct horse');
  const labels = 'labels: { gpu: yes, version: 1.10, room: 007, none: null }';
  t.same((await load(labels)).labels, { gpu: 'yes', version: '1.10', room: '007', none: 'null' });
  const { swapOff, watchdogSeconds, sshKeys } = await load(
    `swapOff: no\nwatchdogSeconds: 90\nsshKeys: ${KEY} ann@laptop`,
  );
  t.strictSame([swapOff, watchdogSeconds, sshKeys], [false, 90, [`${KEY} ann@laptop`]]);
  for (const line of [
    'loadBalancer: 192.168.1.200 - 192.168.1.219, 192.168.1.240/29',
    'timezone: Asia/Kolkata',
    'timezone: America/Argentina/Buenos_Aires',
    'timezone: Etc/GMT+1',
    'timezone: UTC',
    'labels: { topology.kubernetes.io/zone: attic }',
    "acmeEmail: ''",
  ])
    t.equal(await refusal(line), 'taken', line);
});

const REFUSED: readonly (readonly [lines: string, place: string])[] = [
  ['timezone: Berlin', 'timezone'],
  ['timezone: Europe/BERLIN', 'timezone'],
  ['timezone: ../../etc/shadow', 'timezone'],
  [`sshKeys: [${KEY.slice(0, -4)}]`, 'sshKeys[0]'],
  [`sshKeys: [${KEY.replace('ed25519', 'rsa')}]`, 'sshKeys[0]'],
  [wifi('password', 'home', 'UK'), 'wifi.country'],
  [wifi('password', '""'), 'wifi.name'],
  [wifi('password', 'ä'.repeat(17)), 'wifi.name'],
  [wifi('password', 'Flat #2'), 'wifi.name'],
  ['labels: { room: living room }', 'labels.room'],
  ['labels: { a: "{{ 6*7 }}" }', 'labels.a'],
  ['labels: { node-role.kubernetes.io/worker: "" }', 'the name labels.node-role.kubernetes.io/worker'],
  ['taints: [{ key: "a b", effect: NoSchedule }]', 'taints[0].key'],
  ['taints: [{ key: a, effect: NoSchedule }, { key: a, effect: NoSchedule }]', 'taints'],
  ['interface: "{{x}}"', 'interface'],
  ['release: "{{ lookup(1) }}.tar.gz"', 'release'],
  ['release: $HOME/bramble.tar.gz', 'release'],
  ['release: ~/bramble.tar.gz', 'release'],
  ['apiServerFlags: ["--oidc-client-id={% raw %}"]', 'apiServerFlags'],
  ['evictionHard: memory.free<1Gi', 'evictionHard'],
  ['clusterCidr: 10.96.0.0/16', 'clusterCidr'],
  ['clusterCidr: 10.244.0.0/25', 'clusterCidr'],
  ['dnsRecords: { nas.home: 192.168.1 }', 'dnsRecords.nas.home'],
  ['boards: { localhost: { role: control } }', 'boards.localhost'],
];

void t.test('what would fail on a board is refused with its place', async (t) => {
  for (const [lines, place] of REFUSED) t.match(await refusal(lines), `cannot be used:\n  ${place}`, lines);
  const shelf = await load('release: bramble.tar.gz');
  t.throws(() => shelfInventory(shelf, '/home/{{ann}}'), /Ansible would change the path/);
});

void t.test('no message shows a password', async (t) => {
  for (const lines of [
    'wifi: home hunter22 DE',
    'wifi: [home, hunter22, DE]',
    'wifi: { name: home, password: long enough,hunter22, country: DE }',
    ...['hunter2', '!hunter22', '*hunter22', '&hunter22 and the rest', 'hunter22 #42', '[hunter22]'].map((one) =>
      wifi(one),
    ),
    'acmeDnsHook: ftp://ann:hunter22@nas.home',
    'sshKeys: hunter22',
  ]) {
    const message = await refusal(lines);
    t.match(message, /cannot be (used|read)/, lines);
    t.notMatch(message, /hunter/, lines);
  }
});
