import type { Command } from 'commander';
import { type BoardInventory, readInventory } from '../health/board-inventory.ts';
import { inGb } from '../shelf/card/write-card.ts';
import { table } from './table.ts';

/** Adds `bramble hardware`. */
export function registerHardwareCommand(program: Command): void {
  program
    .command('hardware')
    .description('say what this board is made of: model, firmware, processor, memory and disks')
    .option('--json', 'print it for programs')
    .action(async (flags: { json?: true }) => {
      const inventory = await readInventory('/');
      process.stdout.write(`${flags.json === true ? JSON.stringify(inventory, null, 2) : textOf(inventory)}\n`);
    });
}

function textOf({ disks, memoryBytes, ...facts }: BoardInventory): string {
  const lines = Object.entries({ ...facts, memory: `${Math.round(memoryBytes / 2 ** 20)} MiB` })
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${name.padEnd(11)}${value}`);
  const rows = disks.map(({ name, bytes, bus, model, mountpoints }) => [
    name,
    inGb(bytes),
    bus,
    model,
    mountpoints.join(' '),
  ]);
  return [...lines, '', table(['DISK', 'SIZE', 'BUS', 'MODEL', 'MOUNTED'], rows)].join('\n');
}
