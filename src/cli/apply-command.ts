import type { Command } from 'commander';
import { settingRows } from '../settings/settings-table.ts';
import { loadShelfFile, type ShelfFile } from '../settings/shelf-file.ts';
import { applySettings, planSettings, type SettingsPlan } from '../shelf/lifecycle/apply-settings.ts';
import { CARRIED_SETTINGS } from '../shelf/lifecycle/board-link.ts';
import { openBoards } from '../shelf/lifecycle/open-boards.ts';
import { confirm } from './confirm.ts';
import { print, printable } from './print.ts';
import { type RolloutFlags, rolloutOptions, withRolloutFlags } from './rollout-flags.ts';
import { withCluster } from './with-client.ts';

/** Adds `bramble apply`. */
export function registerApplyCommand(program: Command): void {
  withRolloutFlags(program.command('apply'))
    .argument('[file]', 'the description of your shelf', 'bramble.yaml')
    .description('show how the cluster differs from bramble.yaml, ask, and make it the same')
    .option('--yes', 'do not ask')
    .action(async (file: string, flags: RolloutFlags & { yes?: true }) => {
      const options = rolloutOptions(flags);
      const shelf = await loadShelfFile(file);
      await withCluster(flags, 'apply', async (client, config) => {
        const plan = await planSettings(client, await openBoards(client, config), shelf);
        print([...planLines(plan), ...systemLines(shelf)].map(printable).join('\n'));
        if (plan.refusals.length > 0)
          throw new Error(`${file} cannot be applied: ${[...new Set(plan.refusals)].join('; ')}`);
        if (flags.dryRun === true || (plan.differences.length === 0 && plan.steps.length === 0)) return;
        if (flags.yes !== true) await confirm('Apply this?');
        await applySettings(client, plan, options);
        print('Applied.');
      });
    });
}

function planLines({ differences, unknown, steps, systems }: SettingsPlan): readonly string[] {
  const shown = (text: string): string => (text === '' ? '(not set)' : text);
  const lines = differences.map(
    ({ board = 'cluster', setting, from, to }) => `${board}: ${setting}: ${shown(from)} -> ${shown(to)}`,
  );
  const names = steps.map(({ link }) => link.name).join(', ');
  return [
    ...(lines.length === 0 ? ['Nothing differs.'] : lines),
    ...(steps.length === 0 ? [] : [`Bramble restarts on ${names}, one after the other. Pods run on.`]),
    ...(systems.length === 0
      ? []
      : [
          'Boards change their system with Ansible, which they fetch from Debian. They do not take that back by themselves.',
        ]),
    ...(differences.some(({ setting }) => setting === 'api')
      ? ['Kubeconfigs must name the new address afterwards.']
      : []),
    ...[...new Set(unknown)].map((why) => `Not compared: ${why}.`),
  ];
}

/** Some settings of the operating system are the playbook's alone: nobody should believe them applied. */
function systemLines(shelf: ShelfFile): readonly string[] {
  const names = settingRows('system')
    .map(([name]) => name)
    .filter((name) => !CARRIED_SETTINGS.some((carried) => carried === name))
    .filter((name) => name !== 'release' && [shelf, ...Object.values(shelf.boards)].some((one) => name in one));
  return names.length === 0 ? [] : [`Not compared: ${names.join(', ')}; cards and the playbook set these.`];
}
