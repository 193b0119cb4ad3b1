import type { Command } from 'commander';
import { split } from '../board/flags/flag-values.ts';

interface RestoreFlags {
  readonly dataDir: string;
  readonly name: string;
  readonly initialCluster: string;
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerUrls: string;
  readonly skipHashCheck?: boolean;
  readonly bumpRevision: string;
  readonly markCompacted?: boolean;
}

/** Adds `bramble store restore`, with the flags of `etcdutl snapshot restore`. */
export function registerStoreRestore(store: Command): void {
  // Or `store` would take flags of the same name that stand behind `restore` for its own.
  store
    .enablePositionalOptions()
    .command('restore <snapshot>')
    .description('make the data folder of a member from a snapshot (etcdctl snapshot save), of this store or of etcd')
    .requiredOption('--data-dir <folder>', 'where to; must not be there, or be empty')
    .option('--name <name>', 'name of the member', 'default')
    .option('--initial-cluster <members>', 'name=peerUrl of each member', 'default=http://localhost:2380')
    .option('--initial-cluster-token <token>', 'tells clusters apart', 'etcd-cluster')
    .option('--initial-advertise-peer-urls <urls>', 'where other members find this one', 'http://localhost:2380')
    .option('--skip-hash-check', 'believe a snapshot without a hash, such as a copy of etcd’s member/snap/db')
    .option('--bump-revision <count>', 'revisions to skip, so that no client meets one again with another content', '0')
    .option('--mark-compacted', 'end history there, so that clients list again (with --bump-revision)')
    .action(async (snapshot: string, flags: RestoreFlags) => {
      const { restoreSnapshot } = await import('../store/restore-snapshot.ts');
      const { keys, revision, memberId } = await restoreSnapshot({
        snapshot,
        dataDir: flags.dataDir,
        name: flags.name,
        initialCluster: flags.initialCluster,
        initialClusterToken: flags.initialClusterToken,
        advertisePeerUrls: split(flags.initialAdvertisePeerUrls),
        skipHashCheck: flags.skipHashCheck === true,
        bumpRevision: revisions(flags.bumpRevision),
        markCompacted: flags.markCompacted === true,
      });
      const what = `${keys} keys at revision ${revision}`;
      process.stdout.write(
        `Restored into ${flags.dataDir}: ${what}, as member ${flags.name} (${memberId.toString(16)}).\n`,
      );
    });
}

/** @throws Error for anything but a number of revisions */
function revisions(text: string): number {
  const number = Number(text);
  if (text !== '' && Number.isSafeInteger(number) && number >= 0) return number;
  throw new Error(`--bump-revision must be an integer >= 0: got '${text}'`);
}
