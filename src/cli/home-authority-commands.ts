import type { Command } from 'commander';
import { type HomeAuthorityFacts, readHomeAuthority, replaceHomeAuthority } from '../shelf/home-authority.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

/** Adds the commands for the authority that signs the home's own names. */
export function registerHomeAuthorityCommands(program: Command): void {
  const command = program
    .command('home-authority')
    .description("the authority that signs certificates for the home's own names");
  withClusterFlags(command.command('show'))
    .description('print its certificate, to be installed on each device')
    .action(async (flags: ClusterFlags) => {
      const facts = await withCluster(flags, 'home-authority', readHomeAuthority);
      process.stdout.write(facts.certPem);
      process.stderr.write(`${reachOf(facts)}\n`);
    });
  withClusterFlags(command.command('replace'))
    .description("make a new one that may sign the home's names alone; each device then needs its certificate")
    .option('--domain <domain...>', 'domains of your own that it may sign too (default: those of the old one)')
    .action(async ({ domain, ...flags }: ClusterFlags & { domain?: string[] }) => {
      const facts = await withCluster(flags, 'home-authority', async (client) =>
        replaceHomeAuthority(client, domain, Date.now()),
      );
      process.stdout.write(
        `The home has a new authority. ${reachOf(facts)}\n` +
          'Next: bramble home-authority show >home.crt, install that on each device, and remove the old one there.\n',
      );
    });
}

function reachOf({ domains }: HomeAuthorityFacts): string {
  return domains === undefined
    ? 'It may sign any name in the world: replace it before you install it (bramble home-authority replace).'
    : `It may sign names in: ${domains.join(', ')}.`;
}
