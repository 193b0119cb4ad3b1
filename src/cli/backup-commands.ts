import { join } from 'node:path';
import type { Command } from 'commander';
import type { ApiClient } from '../client/api-client.ts';
import { readCopySettings } from '../provisioner/copy-target.ts';
import { checkBackups, copyAllNow, saveRecoveryFile, withScratch } from '../shelf/lifecycle/backups.ts';
import { readRecoveryFile } from '../shelf/lifecycle/recovery-file.ts';
import type { Progress } from '../shelf/progress.ts';
import { print } from './print.ts';
import { createProgress } from './progress.ts';
import { readPassword, withPasswordFlag } from './recovery-password.ts';
import { type ClusterFlags, withCluster, withClusterFlags } from './with-client.ts';

/** Adds `bramble backup`. */
export function registerBackupCommands(program: Command): void {
  const backup = program
    .command('backup')
    .description('the recovery file and the copies of the store: make, fetch and check them');
  const add = (usage: string, description: string): Command =>
    withClusterFlags(backup.command(usage).description(description));
  add('now', 'copy the store, the recovery file and all claims with a schedule now').action(
    async (flags: ClusterFlags) => mustSucceed(flags, copyAllNow),
  );
  add('save <file>', 'fetch a new recovery file: keys, settings, the store and the way to the copies').action(
    async (file: string, flags: ClusterFlags) => {
      const size = await withCluster(flags, 'backup', async (client) =>
        saveRecoveryFile(client, file, createProgress(process.stdout)),
      );
      print(
        `Saved to ${file}: ${Math.ceil(size / 1024)} KiB. It opens with the password that \`bramble backup password\` prints: write that down.`,
      );
    },
  );
  withPasswordFlag(
    add('check [file]', 'restore the last copies into a scratch place; with a recovery file, that file alone'),
  ).action(async (file: string | undefined, flags: ClusterFlags & { passwordFile?: string }) =>
    file === undefined ? mustSucceed(flags, checkBackups) : print(await checkFile(file, await readPassword(flags))),
  );
  add('password', 'print the password that opens all copies and the recovery file').action(
    async (flags: ClusterFlags) => {
      const { signal } = new AbortController();
      print((await withCluster(flags, 'backup', async (client) => readCopySettings(client, signal))).password);
    },
  );
}

async function mustSucceed(
  flags: ClusterFlags,
  run: (client: ApiClient, progress: Progress) => Promise<number>,
): Promise<void> {
  const failures = await withCluster(flags, 'backup', async (client) => run(client, createProgress(process.stdout)));
  if (failures > 0) throw new Error(`${failures} of them failed`);
}

/** Needs no cluster. */
async function checkFile(file: string, password: string): Promise<string> {
  const { restoreSnapshot } = await import('../store/restore-snapshot.ts');
  return withScratch(async (folder) => {
    const snapshot = join(folder, 'store.db');
    const { made, board } = await readRecoveryFile(file, { password, snapshot });
    const peerUrl = 'https://localhost:2380';
    const member = {
      name: board,
      advertisePeerUrls: [peerUrl],
      initialCluster: `${board}=${peerUrl}`,
      initialClusterToken: 'check',
    };
    const { keys } = await restoreSnapshot({ ...member, snapshot, dataDir: join(folder, 'store') });
    return `${file} is whole: made by ${board} at ${made}, and its store restores with ${keys} keys.`;
  });
}
