import { dirname, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import type { Command } from 'commander';
import { boardConfigText } from '../settings/board-settings.ts';
import { clusterData } from '../settings/cluster-settings.ts';
import { isMap } from '../settings/schema.ts';
import { loadShelfFile } from '../settings/shelf-file.ts';
import { readVariables, shelfInventory } from '../settings/shelf-inventory.ts';
import { shelfSchema } from '../settings/shelf-schema.ts';

/** Adds `bramble inventory`, and `bramble configure`, by which the playbook turns variables into a board's files. */
export function registerInventoryCommand(program: Command): void {
  program
    .command('inventory')
    .argument('[file]', 'the description of your shelf', 'bramble.yaml')
    .description('check bramble.yaml and print the inventory that the playbook reads')
    .option('--schema', 'print the JSON Schema of bramble.yaml, for editors')
    .action(async (file: string, { schema }: { schema?: true }) => {
      if (schema === true) {
        const head = { $schema: 'https://json-schema.org/draft/2020-12/schema', title: 'bramble.yaml' };
        process.stdout.write(`${JSON.stringify({ ...head, ...shelfSchema() }, null, 2)}\n`);
        return;
      }
      process.stdout.write(shelfInventory(await loadShelfFile(file), dirname(resolve(file))));
    });
  program
    .command('configure', { hidden: true })
    .argument('<name>')
    .argument('<role>')
    .description("read a board's inventory variables as JSON, and print its config.yaml and network.yaml as JSON")
    .action(async (name: string, role: string) => {
      const variables = await json(process.stdin);
      const { settings, wrong } = readVariables(isMap(variables) ? variables : {});
      if (wrong.length > 0) throw new Error(`the inventory cannot be used: ${wrong.join('; ')}`);
      const network = `# Written by the playbook. The cluster takes over what changes here.\n${JSON.stringify(clusterData(settings), null, 2)}\n`;
      process.stdout.write(`${JSON.stringify({ config: boardConfigText(name, role, settings), network })}\n`);
    });
}
