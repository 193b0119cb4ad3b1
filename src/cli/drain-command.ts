import type { Command } from 'commander';
import { boardFiles } from '../bootstrap/board-files.ts';
import { systemClock } from '../process/clock.ts';
import { drainBoard, setUnschedulable, untilReady } from '../shelf/lifecycle/drain-board.ts';
import { asAdministrator } from './board-commands.ts';

/** Adds what the playbook calls on a control board before and after it restarts another. */
export function registerDrainCommands(program: Command): void {
  program
    .command('drain <board>')
    .description('on a control board: give a board no new pods, and move its pods away as their budgets allow')
    .option('--timeout <seconds>', 'how long budgets may take', '600')
    .action(async (board: string, { timeout }: { timeout: string }) => {
      const timeoutMs = Number(timeout) * 1000;
      if (!(timeoutMs > 0)) throw new Error(`--timeout must be a number above 0: got '${timeout}'`);
      await asAdministrator(boardFiles(), async (client) => {
        const wasOpen = await setUnschedulable(client, board, true);
        // The playbook reads this line: a board that somebody had cordoned stays so.
        process.stdout.write(wasOpen ? 'cordoned\n' : 'was cordoned\n');
        await drainBoard(client, board, { timeoutMs, clock: systemClock });
      });
    });
  program
    .command('uncordon <board>')
    .description('on a control board: let a board have new pods again, once it is Ready')
    .action(async (board: string) =>
      asAdministrator(boardFiles(), async (client) => {
        await untilReady(client, board);
        await setUnschedulable(client, board, false);
      }),
    );
}
