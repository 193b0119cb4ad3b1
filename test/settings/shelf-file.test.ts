import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { loadShelfFile, readShelf } from '../../src/settings/shelf-file.ts';
import { shelfInventory } from '../../src/settings/shelf-inventory.ts';

const EXAMPLE = join(import.meta.dirname, '../../ansible/bramble-example.yaml');

void t.test('the example becomes the inventory of its boards', async (t) => {
  const inventory = JSON.parse(shelfInventory(await loadShelfFile(EXAMPLE), '/home/ann')) as unknown;
  t.match(inventory, {
    all: {
      vars: {
        ansible_user: 'pi',
        bramble_default_class: 'mirrored',
        bramble_release: '/home/ann/dist/bramble-arm64.tar.gz',
      },
    },
    control: { hosts: { c1: { ansible_host: '192.168.1.51' }, c3: Object } },
    workers: { hosts: { w2: { bramble_labels: { 'example.com/disk': 'nvme' } } } },
  });
});

const one = { c1: { role: 'control', address: '192.168.1.51' } };
const REFUSED: readonly (readonly [value: unknown, problem: string])[] = [
  [null, 'the file: must be a map of names to values: got null'],
  [{}, 'boards: is missing'],
  [{ boards: one, bords: 1 }, 'bords: there is no such setting; there are boards, api,'],
  [{ boards: { C1: one.c1 } }, 'the name boards.C1: must be a name of lower-case letters, digits and "-": got "C1"'],
  [{ boards: { c1: { role: 'king' } } }, 'boards.c1.role: must be control or worker: got "king"'],
  [{ boards: { c1: { role: 'control', address: '192.168.1' } } }, 'boards.c1.address: must be an IPv4 address'],
  [{ boards: { ...one, c2: { role: 'control' } } }, 'boards: 1, 3, 5 or 7 must have the role control'],
  [
    { boards: { ...one, w1: { role: 'worker', address: '192.168.1.51' } } },
    'boards.w1.address: 192.168.1.51 is the address of boards.c1.address, too',
  ],
  [
    { boards: one, loadBalancer: '192.168.1.50-192.168.1.60' },
    'boards.c1.address: 192.168.1.51 is one of loadBalancer',
  ],
  [{ boards: one, loadBalancer: 'some' }, 'loadBalancer: must be addresses such as'],
  [{ boards: one, network: '192.168.2.0/24' }, 'boards.c1.address: 192.168.1.51 is outside your network'],
  [{ boards: one, api: '192.168.1.255', network: '192.168.1.0/24' }, 'api: 192.168.1.255 is the first or last'],
  [{ boards: one, api: '10.100.0.5' }, 'api: 10.100.0.5 lies in 10.96.0.0/12: set another serviceCidr'],
];

void t.test('what cannot work is refused with its place', (t) => {
  for (const [value, problem] of REFUSED) {
    const [first = ''] = readShelf(value).wrong;
    t.equal(first.slice(0, problem.length), problem);
  }
  t.end();
});

void t.test('a file is read as people save it', async (t) => {
  const path = join(t.testdir({}), 'bramble.yaml');
  const text = 'boards:\r\n  c1: { role: control }\r\n';
  const saved = [`\uFEFF${text}`, Buffer.from(`\uFEFF${text}`, 'utf16le')];
  for (const bytes of saved) {
    await writeFile(path, bytes);
    t.same(await loadShelfFile(path), { boards: { c1: { role: 'control' } } });
  }
  const broken: readonly (readonly [string | Buffer, RegExp])[] = [
    ['boards:\n\tc1: { role: control }\n', /cannot be read: .*tab.*2:/i],
    ['boards:\n  c1: { role: control }\n  c1: { role: worker }\n', /cannot be read: duplicated mapping key \(3:/],
    [Buffer.from([0x61, 0x3a, 0x20, 0xe4, 0x0a]), /line 1 is not UTF-8: save the file as UTF-8/],
  ];
  for (const [bytes, why] of broken) {
    await writeFile(path, bytes);
    await t.rejects(loadShelfFile(path), { message: why });
  }
});
