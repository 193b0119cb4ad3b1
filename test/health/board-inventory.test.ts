import { cpus } from 'node:os';
import t from 'tap';
import { readInventory } from '../../src/health/board-inventory.ts';
import { exec } from '../../src/host/exec.ts';

void t.test('readInventory() has model and firmware of a Raspberry Pi, and the disks that lsblk has', async (t) => {
  const tree = { model: 'Raspberry Pi 5 Model B Rev 1.0\0', chosen: { bootloader: { version: '2682625908\0' } } };
  const { model, firmware, cores, disks } = await readInventory(t.testdir({ proc: { 'device-tree': tree } }));
  t.same([model, firmware, cores], ['Raspberry Pi 5 Model B Rev 1.0', '2682625908', cpus().length]);
  const { stdout } = await exec(['lsblk', '--nodeps', '--bytes', '--raw', '--output', 'NAME,SIZE,TYPE']);
  const real = stdout.split('\n').filter((line) => /^(?!z?ram|\w+boot)\S+ [1-9]\d* disk$/.test(line));
  t.same(disks.map(({ name, bytes }) => `${name} ${bytes} disk`).toSorted(), real.toSorted());
});
