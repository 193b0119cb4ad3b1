import type { Command } from 'commander';
import { systemClock } from '../process/clock.ts';
import { untilFreshElsewhere } from '../shelf/lifecycle/drain-board.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import { readRelease } from '../shelf/lifecycle/release.ts';
import { upgrade, upgradeBack } from '../shelf/lifecycle/upgrade.ts';
import { print } from './print.ts';
import { type RolloutFlags, rolloutOptions, withRolloutFlags } from './rollout-flags.ts';
import { withCluster } from './with-client.ts';

interface UpgradeFlags extends RolloutFlags {
  readonly back?: true;
  readonly without?: string;
}

const REPAIR_MS = 600_000;

/** Adds `bramble upgrade`. */
export function registerUpgradeCommand(program: Command): void {
  withRolloutFlags(program.command('upgrade'))
    .argument('[release...]', 'an archive of `npm run release`; one for each architecture of your boards')
    .description('bring a release to one board after the other; a board that does not stay healthy goes back by itself')
    .option('--back', 'return to the release before the last upgrade')
    .option('--without <boards>', 'workers to leave as they are, separated by commas')
    .action(async (paths: string[], flags: UpgradeFlags) => {
      if ((flags.back === true) === paths.length > 0) throw new Error('name either a release or --back');
      const options = {
        ...rolloutOptions(flags),
        without: flags.without?.split(',') ?? [],
        isDryRun: flags.dryRun === true,
        untilSpare: async (board: string) =>
          withCluster(flags, 'upgrade', async (client) =>
            untilFreshElsewhere(client, board, { timeoutMs: REPAIR_MS, clock: systemClock }),
          ),
      };
      const releases = await Promise.all(paths.map(readRelease));
      const boards = await withCluster(flags, 'upgrade', openBoards);
      const changed = await (flags.back === true ? upgradeBack(boards, options) : upgrade(boards, releases, options));
      const release = releases[0]?.version ?? 'the release before';
      if (changed.length === 0) print(`All boards run this release (${release}) already.`);
      else if (options.isDryRun) print(`Would go to ${release}: ${changed.join(', ')}.`);
      else print(`Now on ${release}: ${changed.join(', ')}.`);
    });
}
