import type { Command } from 'commander';
import { commandLine } from '../../src/cli/command-line.ts';
import { markdownTable } from './markdown-table.ts';

const HEAD = `# Commands

<!-- Written by \`npm run reference\` from the commands in src/cli/. -->

Each command explains itself with \`--help\`. In a checkout, \`bramble\` is \`node_modules/.bin/node src/main.ts\`.
`;

/** Its default is the name of the machine that writes the page. */
const HOST_FLAG = '--hostname-override';

/** docs/commands.md. */
export function commandsPage(): string {
  return [HEAD, ...below(commandLine()).map(section)].join('\n');
}

/** All commands below this one that help lists, depth first. */
function below(parent: Command): readonly Command[] {
  const listed = parent.createHelp().visibleCommands(parent);
  return parent.commands
    .filter((command) => listed.includes(command))
    .flatMap((command) => [command, ...below(command)]);
}

function section(command: Command): string {
  const help = command.createHelp();
  const rows = [
    ...help.visibleArguments(command).map((one) => [one.name(), one.description, one.defaultValue] as const),
    ...command.options
      .filter((one) => !one.hidden)
      .map((one) => [one.flags, one.description, one.long === HOST_FLAG ? undefined : one.defaultValue] as const),
  ].map(([term, text, usual]) => [`\`${term}\``, text, defaultText(usual)]);
  const title = help.commandUsage(command).replace(' [options]', '');
  const text = command.description().replace(/^./, (first) => first.toUpperCase());
  const table = rows.length === 0 ? '' : `\n${markdownTable(['argument', 'meaning', 'default'], rows)}`;
  return `${command.parent?.parent === null ? '##' : '###'} \`${title}\`\n\n${text.replace(/\.?$/, '.')}\n${table}`;
}

function defaultText(value: unknown): string {
  return (typeof value === 'string' && value !== '') || typeof value === 'number' ? `\`${value}\`` : '';
}
