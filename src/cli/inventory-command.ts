import { dirname, resolve } from 'node:path';
import type { Command } from 'commander';
import { loadShelfFile } from '../settings/shelf-file.ts';
import { shelfInventory } from '../settings/shelf-inventory.ts';
import { SHELF_SCHEMA } from '../settings/shelf-schema.ts';

/** Adds `bramble inventory`. */
export function registerInventoryCommand(program: Command): void {
  program
    .command('inventory')
    .argument('[file]', 'the description of your shelf', 'bramble.yaml')
    .description('check bramble.yaml and print the inventory that the playbook reads')
    .option('--schema', 'print the JSON Schema of bramble.yaml, for editors')
    .action(async (file: string, { schema }: { schema?: true }) => {
      if (schema === true) {
        const head = { $schema: 'https://json-schema.org/draft/2020-12/schema', title: 'bramble.yaml' };
        process.stdout.write(`${JSON.stringify({ ...head, ...SHELF_SCHEMA }, null, 2)}\n`);
        return;
      }
      process.stdout.write(shelfInventory(await loadShelfFile(file), dirname(resolve(file))));
    });
}
