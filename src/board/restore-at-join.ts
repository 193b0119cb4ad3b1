import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { founderMember, memberUrls, writeStoreMember } from '../bootstrap/join-store.ts';
import { restoreFiles } from '../bootstrap/restore-files.ts';
import { syncFolder } from '../host/disk.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import type { Board } from './board.ts';
import { restoreInto } from './store-snapshot.ts';

/** So many revisions further on, every client that was ahead of the snapshot lists its objects again. */
const BUMP = ['--bump-revision=1000000000', '--mark-compacted'];

/**
 * Makes the board the only member of a store that holds the waiting snapshot. The store does not run before `bramble join` has
 * ended, and the snapshot goes last: after a pulled plug all is done again.
 *
 * @param program the command line of `bramble`
 */
export async function restoreAtJoin(
  { files, config, address, log }: Omit<Board, 'interfaceName' | 'networks'>,
  program: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { snapshot, packed, refilling } = restoreFiles(files);
  const text = await readFileIfThere(packed);
  if (text !== undefined) {
    await writeFileAtomic(snapshot, gunzipSync(Buffer.from(text, 'base64')));
    await writeFileAtomic(refilling, '');
    await rm(packed);
  }
  const self = { name: config.name, ...memberUrls(address) };
  const dataDir = `${files.store}.restored`;
  const flags = [
    `--name=${self.name}`,
    `--initial-advertise-peer-urls=${self.peerUrl}`,
    `--initial-cluster=${self.name}=${self.peerUrl}`,
    // Members of the old store that come back must not take this one for theirs.
    `--initial-cluster-token=${randomUUID()}`,
    ...BUMP,
  ];
  const holds = await restoreInto({ program, path: snapshot, dataDir, flags }, signal);
  await writeStoreMember(files.storeMember, founderMember(self));
  if (existsSync(files.store)) await rename(files.store, `${files.store}.before-${Date.now()}`);
  await rename(dataDir, files.store);
  await syncFolder(files.data);
  await rm(snapshot);
  await syncFolder(files.data);
  log.info('founded the store from a snapshot', { holds });
}
