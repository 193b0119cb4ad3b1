import type { Command } from 'commander';
import type { ApiClient } from '../client/api-client.ts';
import { acceptClaimLoss } from '../shelf/claims/accept-loss.ts';
import { copyClaim, listClaimCopies } from '../shelf/claims/claim-copies.ts';
import { readClaimObjects, summarizeClaims } from '../shelf/claims/claim-list.ts';
import { compareClaim } from '../shelf/claims/compare-claim.ts';
import { convertClaim } from '../shelf/claims/convert-claim.ts';
import { type DeletedClaim, listDeleted } from '../shelf/claims/deleted-claims.ts';
import { freeClaim } from '../shelf/claims/free-claim.ts';
import { moveClaim } from '../shelf/claims/move-claim.ts';
import { restoreClaim } from '../shelf/claims/restore-claim.ts';
import { claimTable } from './claim-table.ts';
import { print } from './print.ts';
import { createProgress } from './progress.ts';
import { table } from './table.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

interface Flags extends ClusterFlags {
  readonly namespace?: string;
  readonly json?: boolean;
  readonly fromCopy?: boolean;
  readonly to?: string;
  readonly from?: string;
  readonly board?: string;
}

/** `namespace` is that of -n, else that of the kubeconfig's context, as with kubectl. `onlyNamespace` is that of -n alone. */
type Scope = Flags & { readonly namespace: string; readonly onlyNamespace: string | undefined };
type Act = (client: ApiClient, name: string, scope: Scope) => Promise<string>;

/** `kubectl get pvc -o name` prints the kind before each name. */
const KIND = /^(pvc|persistentvolumeclaims?)\//;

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
  add('move <claim>', 'move the data to another board; its pods stop meanwhile', async (client, name, scope) =>
    moveClaim(client, name, { ...scope, progress: createProgress(process.stdout) }),
  )
    .option('--to <board>', 'the board that gets the data (default: the one with the most room)')
    .option('--from <board>', "for a mirrored claim, the board whose copy goes (default: the pod's)");
  add(
    'convert <claim>',
    'give a claim another class, such as mirrored or local; its pods stop for the last changes',
    async (client, name, scope) => convertClaim(client, name, { ...scope, progress: createProgress(process.stdout) }),
  ).requiredOption('--to <class>', 'the class that it gets');
  add('compare <claim>', 'compare the copies of a mirrored claim now, and mend them', compareClaim);
  add(
    'restore <claim[@time]>',
    'take back a claim that was deleted in the last days, with its data',
    restoreClaim,
  ).option('--replace', 'delete a claim that has the name by now, and its pods; its data is kept for three days');
  add('deleted', 'list deleted claims whose data is still there', async (client, _name, { onlyNamespace }) => {
    const found = (await listDeleted(client)).filter(({ namespace }) => namespace === (onlyNamespace ?? namespace));
    return table(['NAMESPACE', 'CLAIM', 'SIZE', 'BOARD', 'DELETED', 'HOLDS'], found.map(deletedRow));
  });
  add(
    'accept-loss <claim>',
    'go on with a stale copy of a mirrored claim: what it lacks is lost',
    acceptClaimLoss,
  ).requiredOption('--board <board>', 'the board whose copy counts from now on');
  add('copy <claim>', 'copy the data now', copyClaim).option('--wait', 'wait for the copy, and fail when it fails');
  add('copies <claim>', 'list the copies that there are', async (client, name, { namespace }) => {
    const rows = (await listClaimCopies(client, namespace, name)).map((copy) => [copy.name, copy.time, copy.place]);
    return rows.length === 0
      ? `no copies of claim ${name} in namespace ${namespace}`
      : table(['COPY', 'TIME', 'PLACE'], rows);
  });
}

async function run(name: string, flags: Flags, act: Act): Promise<void> {
  const text = await withCluster(flags, 'claim', async (client, config) => {
    const namespace = flags.namespace ?? (config.namespace || 'default');
    return act(client, name.replace(KIND, ''), { ...flags, namespace, onlyNamespace: flags.namespace });
  });
  print(text);
}

function deletedRow({ namespace, name, size, board, time, trash }: DeletedClaim): string[] {
  const holds = trash?.isEmpty === undefined ? '-' : trash.isEmpty ? 'nothing' : 'files';
  return [namespace, name, size, board || '-', time, holds];
}
