import type { Command } from 'commander';

/** The command `bramble board`, made at the first call. Each file adds its own subcommands to it. */
export function boardGroup(program: Command): Command {
  return (
    program.commands.find((command) => command.name() === 'board') ??
    program.command('board').description('act on one board of the cluster, from any machine with a kubeconfig')
  );
}
