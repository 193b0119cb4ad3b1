import type { Command } from 'commander';
import { systemClock } from '../process/clock.ts';
import { drainBoard, setUnschedulable, untilReady } from '../shelf/lifecycle/drain-board.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

/** Adds what the playbook calls on a control board before and after it restarts another. */
export function registerDrainCommands(program: Command): void {
  withClusterFlags(program.command('drain <board>'))
    .description('give a board no new pods, and move its pods away as their budgets allow')
    .option('--timeout <seconds>', 'how long budgets may take', '600')
    .action(async (board: string, { timeout, ...flags }: ClusterFlags & { timeout: string }) => {
      const timeoutMs = Number(timeout) * 1000;
      if (!(timeoutMs > 0)) throw new Error(`--timeout must be a number above 0: got '${timeout}'`);
      await withCluster(flags, 'drain', async (client) => {
        const wasOpen = await setUnschedulable(client, board, true);
        // The playbook reads this line: a board that somebody had cordoned stays so.
        process.stdout.write(wasOpen ? 'cordoned\n' : 'was cordoned\n');
        await drainBoard(client, board, { timeoutMs, clock: systemClock });
      });
    });
  withClusterFlags(program.command('uncordon <board>'))
    .description('let a board have new pods again, once it is Ready')
    .action(async (board: string, flags: ClusterFlags) =>
      withCluster(flags, 'drain', async (client) => {
        await untilReady(client, board);
        await setUnschedulable(client, board, false);
      }),
    );
}
