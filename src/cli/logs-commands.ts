import { Argument, type Command } from 'commander';
import { isMap } from '../settings/schema.ts';
import { LOGGED_PARTS } from '../shelf/lifecycle/board-link.ts';
import { boardNamed, openBoards } from '../shelf/lifecycle/open-boards.ts';
import { reportFiles, writeReport } from '../shelf/lifecycle/report.ts';
import { print } from './print.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

/** Adds `bramble logs` and `bramble report`. */
export function registerLogsCommands(program: Command): void {
  withClusterFlags(program.command('logs'))
    .argument('<board>', 'the name of its Node')
    .addArgument(
      new Argument('[part]', `${LOGGED_PARTS.join(', ')}; without one, all parts of Bramble`).choices(LOGGED_PARTS),
    )
    .description("show the end of a board's journal")
    .option('--lines <count>', 'how many lines, up to 10000', '100')
    .action(async (name: string, part: string | undefined, flags: ClusterFlags & { lines: string }) => {
      const board = boardNamed(await withCluster(flags, 'logs', openBoards), name);
      const text = await board.logs(part, Number(flags.lines));
      print(text.trimEnd().split('\n').map(readable).join('\n'));
    });
  withClusterFlags(program.command('report'))
    .argument('[file]', 'the archive to write', 'bramble-report.tar.gz')
    .description("write one archive for a bug report: the boards' state and journals, and the status of Nodes and pods")
    .action(async (file: string, flags: ClusterFlags) => {
      const files = await withCluster(flags, 'report', async (client, config) =>
        reportFiles(client, await openBoards(client, config)),
      );
      await writeReport(file, files);
      print(
        `Wrote ${file}. It has no Secrets or keys, but names and addresses of your home: look at it before you send it.`,
      );
    });
}

/** A journal line of a part, with its JSON as `level part: message key=value`. Other lines stay as they are. */
export function readable(line: string): string {
  const [, time, json = ''] = /^(\S+) \S+: (\{.*\})$/.exec(line) ?? [];
  let entry: unknown;
  try {
    entry = JSON.parse(json);
  } catch {
    return line;
  }
  if (!isMap(entry) || typeof entry['msg'] !== 'string') return line;
  const { level, part, msg, time: _time, ...fields } = entry;
  const details = Object.entries(fields).map(([key, value]) => ` ${key}=${JSON.stringify(value)}`);
  return `${time} ${String(level).padEnd(5)} ${String(part)}: ${msg}${details.join('')}`;
}
