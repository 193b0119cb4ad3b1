import type { Command } from 'commander';
import { systemClock } from '../process/clock.ts';
import { type PowerOptions, restartBoard, shutDownBoard, shutDownShelf } from '../shelf/lifecycle/board-power.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import { boardGroup } from './board-group.ts';
import { confirm } from './confirm.ts';
import { print } from './print.ts';
import { createProgress } from './progress.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

type ForceFlags = ClusterFlags & { readonly force?: true };

const FORCE = "neither drain the board nor check the control boards' majority";
const UNPLUG = 'Pods get 30 s to end: wait a minute before you pull a plug.';

/** Adds `bramble board restart`, `bramble board shutdown` and `bramble shutdown`. */
export function registerPowerCommands(program: Command): void {
  withClusterFlags(boardGroup(program).command('restart <board...>'))
    .description('drain and restart boards, each once the last is healthy again')
    .option('--force', FORCE)
    .action(async (names: string[], flags: ForceFlags) =>
      withBoards(flags, async (options) => {
        for (const name of names) await restartBoard(name, { ...options, isForced: flags.force === true });
      }),
    );
  withClusterFlags(boardGroup(program).command('shutdown <board>'))
    .description('drain a board and switch it off')
    .option('--force', FORCE)
    .action(async (name: string, flags: ForceFlags) => {
      await withBoards(flags, async (options) => shutDownBoard(name, { ...options, isForced: flags.force === true }));
      print(flags.force === true ? UNPLUG : `${UNPLUG} When it is on again: bramble uncordon ${name}`);
    });
  withClusterFlags(program.command('shutdown'))
    .description('switch the whole shelf off: workers first, then control boards')
    .option('--yes', 'do not ask')
    .action(async (flags: ClusterFlags & { yes?: true }) =>
      withBoards(flags, async (options) => {
        if (flags.yes !== true) await confirm(`Switch off ${options.boards.map(({ name }) => name).join(', ')}?`);
        const failures = await shutDownShelf(options);
        if (failures.length > 0) throw new Error(`the others are shutting down, but ${failures.join('; ')}`);
        print(`${UNPLUG} Plug them in again in any order.`);
      }),
    );
}

async function withBoards(flags: ClusterFlags, run: (options: PowerOptions) => Promise<void>): Promise<void> {
  await withCluster(flags, 'power', async (client, config) =>
    run({
      client,
      boards: await openBoards(client, config),
      clock: systemClock,
      progress: createProgress(process.stdout),
    }),
  );
}
