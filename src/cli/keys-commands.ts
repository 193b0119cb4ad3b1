import type { Command } from 'commander';
import { systemClock } from '../process/clock.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import { retireKeys, rotateKeys, type RotateOptions } from '../shelf/lifecycle/rotate-keys.ts';
import { confirm } from './confirm.ts';
import { print } from './print.ts';
import { createProgress } from './progress.ts';
import { type ClusterFlags, isBoardsOwn, withCluster, withClusterFlags } from './with-client.ts';

/** Adds `bramble keys rotate` and `retire`. */
export function registerKeysCommands(program: Command): void {
  const group = program
    .command('keys')
    .description("replace the cluster's authorities and the key of its tokens, while it runs");
  const add = (
    name: string,
    description: string,
    run: (options: RotateOptions) => Promise<void>,
    done: string,
  ): Command =>
    withClusterFlags(group.command(name).description(description))
      .option('--yes', 'do not ask')
      .action(async (flags: ClusterFlags & { yes?: true }) => {
        await withCluster(flags, 'keys', async (client, config) => {
          if (isBoardsOwn(config)) throw new Error('this takes a kubeconfig: `bramble kubeconfig` prints one');
          const agree = async (): Promise<void> => (flags.yes === true ? undefined : confirm('Go on?'));
          const progress = createProgress(process.stdout);
          await run({
            client,
            config,
            openBoards: async () => openBoards(client, config),
            clock: systemClock,
            progress,
            agree,
          });
        });
        print(done);
      });
  add(
    'rotate',
    'make new keys and use them; the old ones stay trusted',
    rotateKeys,
    'The cluster and this kubeconfig use the new keys. Replace other kubeconfigs, then: bramble keys retire',
  );
  add(
    'retire',
    'refuse the old keys',
    retireKeys,
    'The old keys are refused. Save a new recovery file: bramble backup save FILE',
  );
}
