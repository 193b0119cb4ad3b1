import type { Command } from 'commander';
import type { ApiClient } from '../client/api-client.ts';
import { copyClaim, listClaimCopies } from '../shelf/claims/claim-copies.ts';
import { listDeleted, restoreClaim } from '../shelf/claims/deleted-claims.ts';
import { freeClaim } from '../shelf/claims/free-claim.ts';
import { print } from './print.ts';
import { table } from './table.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

interface Flags extends ClusterFlags {
  readonly namespace: string;
  readonly fromCopy?: boolean;
  readonly to?: string;
}

type Act = (client: ApiClient, name: string, flags: Flags) => Promise<string>;

/** Adds what people type when a board with data is gone, data was deleted by mistake, or a copy is wanted. */
export function registerClaimCommands(program: Command): void {
  const claim = program.command('claim').description('the data of claims: copies, what is lost, what was deleted');
  const add = (usage: string, description: string, act: Act): Command =>
    withClusterFlags(claim.command(usage))
      .description(description)
      .option('-n, --namespace <namespace>', 'the namespace of the claim', 'default')
      .action(async (...given: [string, Flags, Command] | [Flags, Command]) => {
        const [name, flags] = typeof given[0] === 'string' ? [given[0], given[1] as Flags] : ['', given[0]];
        print(await withCluster(flags, 'claim', async (client) => act(client, name, flags)));
      });
  add('free <claim>', 'give up a volume whose board is gone: the claim begins anew with an empty one', freeClaim)
    .option('--from-copy', 'begin with the last copy instead')
    .option('--to <board>', 'the board that gets the copy (default: the one with the most room)');
  add('restore <claim>', 'take back the data of a claim that was deleted in the last days', restoreClaim);
  add('deleted', 'list deleted volumes of all namespaces whose data is still there', async (client) =>
    table(['NAMESPACE', 'CLAIM', 'SIZE', 'BOARD', 'DELETED'], await listDeleted(client)),
  );
  add('copy <claim>', 'copy the data now', copyClaim);
  add('copies <claim>', 'list the copies that there are', async (client, name, flags) =>
    table(['COPY', 'TIME'], await listClaimCopies(client, name, flags)),
  );
}
