import type { Command } from 'commander';
import type { ApiClient } from '../client/api-client.ts';
import { copyClaim, listClaimCopies } from '../shelf/claims/claim-copies.ts';
import { type ClaimSummary, readClaimObjects, summarizeClaims } from '../shelf/claims/claim-list.ts';
import { listDeleted, restoreClaim } from '../shelf/claims/deleted-claims.ts';
import { freeClaim } from '../shelf/claims/free-claim.ts';
import { table } from './table.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

interface Flags extends ClusterFlags {
  readonly namespace?: string;
  readonly json?: boolean;
  readonly fromCopy?: boolean;
  readonly to?: string;
}

/** `namespace` is that of -n, else that of the kubeconfig's context, as with kubectl. `onlyNamespace` is that of -n alone. */
type Scope = Flags & { readonly namespace: string; readonly onlyNamespace: string | undefined };
type Act = (client: ApiClient, name: string, scope: Scope) => Promise<string>;

/** Adds what people type when a board with data is gone, data was deleted by mistake, or a copy is wanted. */
export function registerClaimCommands(program: Command): void {
  const claim = program.command('claim').description('the data of claims: copies, what is lost, what was deleted');
  const add = (usage: string, description: string, act: Act): Command => {
    const command = withClusterFlags(claim.command(usage).description(description));
    const unlessGiven = usage.includes('<') ? "that of the kubeconfig's context" : 'all';
    return command
      .option('-n, --namespace <namespace>', `the namespace (default: ${unlessGiven})`)
      .action(async () => run(command.args[0] ?? '', command.opts<Flags>(), act));
  };
  add('list', 'list claims with their board, size, class and last copy', async (client, _name, scope) => {
    const summaries = summarizeClaims(await readClaimObjects(client, scope.onlyNamespace));
    return scope.json === true ? JSON.stringify(summaries, null, 2) : claimTable(summaries);
  }).option('--json', 'print it for programs');
  add('free <claim>', 'give up a volume whose board is gone: the claim begins anew with an empty one', freeClaim)
    .option('--from-copy', 'begin with the last copy instead')
    .option('--to <board>', 'the board that gets the copy (default: the one with the most room)');
  add('restore <claim>', 'take back the data of a claim that was deleted in the last days', restoreClaim);
  add('deleted', 'list deleted volumes of all namespaces whose data is still there', async (client) =>
    table(['NAMESPACE', 'CLAIM', 'SIZE', 'BOARD', 'DELETED'], await listDeleted(client)),
  );
  add('copy <claim>', 'copy the data now', copyClaim);
  add('copies <claim>', 'list the copies that there are', async (client, name, scope) =>
    table(['COPY', 'TIME'], await listClaimCopies(client, name, scope)),
  );
}

async function run(name: string, flags: Flags, act: Act): Promise<void> {
  const text = await withCluster(flags, 'claim', async (client, config) => {
    const namespace = flags.namespace ?? (config.namespace || 'default');
    return act(client, name, { ...flags, namespace, onlyNamespace: flags.namespace });
  });
  process.stdout.write(`${text}\n`);
}

function claimTable(summaries: readonly ClaimSummary[]): string {
  const rows = summaries.map(({ namespace, name, boards, size, storageClass, schedule, lastCopy }) => [
    namespace,
    name,
    boards.join(',') || '-',
    size,
    storageClass || '-',
    schedule ?? '-',
    lastCopy ?? 'never',
  ]);
  return table(['NAMESPACE', 'CLAIM', 'BOARD', 'SIZE', 'CLASS', 'SCHEDULE', 'LAST COPY'], rows);
}
