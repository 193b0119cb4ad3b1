import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keysOfCard, openClusterKeys } from '../../src/shelf/card/cluster-keys.ts';
import { restoreKeys } from '../../src/shelf/lifecycle/restore-keys.ts';
import { startS3Bucket } from '../fake/s3-server.ts';
import type { Rack } from '../rack/harness.ts';

const ERASE = 'rm -rf /srv/bramble; find /var/lib/bramble -mindepth 1 -maxdepth 1 -exec rm -rf {} +';
const WRITE = 'umask 077; mkdir -p "${0%/*}"; cat >"$0"';

/**
 * Sends backups to the tests' stand-in for S3, erases all boards, and starts them as the cards of `bramble flash --restore`.
 *
 * @param backUp makes the claims' backups
 * @param whileOff is called when all pods have ended
 * @param untilBack settles when the bucket is no longer needed
 */
export async function loseAllBoards(
  rack: Rack,
  bramble: (...argv: string[]) => Promise<string>,
  { backUp, whileOff, untilBack }: Readonly<Record<'backUp' | 'whileOff' | 'untilBack', () => unknown>>,
): Promise<void> {
  const boards = rack.layout.boards.map(({ name }) => name);
  const onAll = async (...argv: string[]): Promise<unknown> =>
    Promise.all(boards.map(async (board) => rack.exec(board, argv)));
  const sendTo = async (stringData: object): Promise<unknown> =>
    rack.kubectl(['patch', 'secret', 'bramble-copies', '-n', 'kube-system', '-p', JSON.stringify({ stringData })]);
  const bucket = await startS3Bucket('KEY', rack.layout.hostAddress);
  const folder = await mkdtemp(join(tmpdir(), 'bramble-loss-'));
  const [file, keys] = [join(folder, 'cluster.recovery'), join(folder, 'keys')];
  try {
    await sendTo({ repository: bucket.url, AWS_ACCESS_KEY_ID: 'KEY', AWS_SECRET_ACCESS_KEY: 'of the key' });
    await backUp();
    await bramble('backup', 'save', file);
    await restoreKeys(file, { password: (await bramble('backup', 'password')).trim(), folder: keys });
    const card = await keysOfCard(await openClusterKeys(keys, Date.now()), { role: 'control', isFounder: true });
    await onAll('systemctl', 'stop', 'bramble-*.service');
    await onAll('sh', '-c', ERASE);
    for (const [path, text] of Object.entries(card).filter(([name]) => name.startsWith('founder/')))
      await rack.exec('c1', ['sh', '-c', WRITE, path.replace('founder', '/var/lib/bramble')], text);
    await onAll('sync', '-f', '/var/lib/bramble');
    await rack.pull(...boards);
    await whileOff();
    await rack.plug(...boards);
    await untilBack();
    await sendTo({ repository: 'boards' });
  } finally {
    bucket.close();
    await rm(folder, { recursive: true });
  }
}
