import type { Command } from 'commander';
import { systemClock } from '../process/clock.ts';
import { untilFreshElsewhere } from '../shelf/lifecycle/drain-board.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import { readRelease } from '../shelf/lifecycle/release.ts';
import { updateSystem } from '../shelf/lifecycle/update-system.ts';
import { upgrade, upgradeBack } from '../shelf/lifecycle/upgrade.ts';
import { print } from './print.ts';
import { type RolloutFlags, rolloutOptions, withRolloutFlags } from './rollout-flags.ts';
import { withCluster } from './with-client.ts';

interface UpgradeFlags extends RolloutFlags {
  readonly back?: true;
  readonly system?: true;
  readonly without?: string;
}

const REPAIR_MS = 600_000;

/** Adds `bramble upgrade`. */
export function registerUpgradeCommand(program: Command): void {
  withRolloutFlags(program.command('upgrade'))
    .argument('[release...]', 'an archive of `npm run release`; one for each architecture of your boards')
    .description('bring a release to one board after the other; a board that does not stay healthy goes back by itself')
    .option('--back', 'return to the release before the last upgrade')
    .option(
      '--system',
      "install Debian's updates instead: one drained board after the other, with a restart where needed",
    )
    .option('--without <boards>', 'workers to leave as they are, separated by commas')
    .action(async (paths: string[], flags: UpgradeFlags) => {
      if ([flags.back, flags.system, paths[0]].filter(Boolean).length !== 1)
        throw new Error('name either a release, --back or --system');
      const options = {
        ...rolloutOptions(flags),
        without: flags.without?.split(',') ?? [],
        isDryRun: flags.dryRun === true,
        untilSpare: async (board: string) =>
          withCluster(flags, 'upgrade', async (client) =>
            untilFreshElsewhere(client, board, { timeoutMs: REPAIR_MS, clock: systemClock }),
          ),
      };
      if (flags.system === true) {
        const updated = await withCluster(flags, 'upgrade', async (client, config) =>
          updateSystem({ ...options, client, boards: await openBoards(client, config) }),
        );
        if (updated.length === 0) return print('All boards are up to date.');
        return print(`${options.isDryRun ? 'Would update' : 'Updated'}: ${updated.join(', ')}.`);
      }
      const releases = await Promise.all(paths.map(readRelease));
      const boards = await withCluster(flags, 'upgrade', openBoards);
      const changed = await (flags.back === true ? upgradeBack(boards, options) : upgrade(boards, releases, options));
      const release = releases[0]?.version ?? 'the release before';
      if (changed.length === 0) print(`All boards run this release (${release}) already.`);
      else if (options.isDryRun) print(`Would go to ${release}: ${changed.join(', ')}.`);
      else print(`Now on ${release}: ${changed.join(', ')}.`);
    });
}
