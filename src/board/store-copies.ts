import { copyFile, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { copiesOfStore } from '../api/volume-copies.ts';
import { readControlKeys } from '../bootstrap/authorities.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import { readCopySettings, targetToWrite } from '../provisioner/copy-target.ts';
import { makeCopy, tidyCopies } from '../provisioner/restic.ts';
import { writeRecoveryFile } from '../shelf/lifecycle/recovery-file.ts';
import { type Keeper, reportStoreCopy, storeCopyMark } from './store-copy-report.ts';
import { tryRestore } from './store-snapshot.ts';

/** The two files of each copy, below /var/lib/bramble. */
export const SNAPSHOT_NAME = 'store.db';
export const RECOVERY_NAME = 'cluster.recovery';

/**
 * Copies a snapshot of the store and the recovery file to where claims' copies go, and reports how that ended.
 *
 * @returns what was done
 * @throws Error when there is no copy that can be read back
 */
export async function copyStore(keeper: Keeper, signal: AbortSignal): Promise<string> {
  const { files, name } = keeper;
  const [snapshot, recovery] = [join(files.data, SNAPSHOT_NAME), join(files.data, RECOVERY_NAME)];
  try {
    const target = await targetToWrite(keeper, { copies: copiesOfStore(name), source: name, isOfStore: true }, signal);
    await makeRecoveryFile(keeper, { snapshot, recovery }, signal);
    const id = await makeCopy(target, [snapshot, recovery], signal);
    await tidyCopies(target, 'all', signal);
    // On a NAS it also lies as a plain file, which needs no restic to be fetched.
    if (target.url.startsWith('/')) await copyWhole(recovery, join(dirname(target.url), `${name}.recovery`));
    await writeFileAtomic(storeCopyMark(files), `${id}\n`, 0o644);
    await reportStoreCopy(keeper, { place: target.isOnShelf ? 'shelf' : 'away', failure: undefined }, signal);
    return `the store was copied as ${id.slice(0, 8)} to ${target.place}, and checked`;
  } catch (error) {
    // The next look tells it again.
    if (!signal.aborted) await reportStoreCopy(keeper, { failure: errorText(error) }, signal).catch(() => undefined);
    throw error;
  } finally {
    for (const path of [snapshot, recovery]) await rm(path, { force: true });
  }
}

/** Writes a snapshot, proves it by a restore, and packs it with keys and settings into a recovery file. */
export async function makeRecoveryFile(
  { client, files, name, program, snapshot: save }: Keeper,
  { snapshot, recovery }: { readonly snapshot: string; readonly recovery: string },
  signal: AbortSignal,
): Promise<void> {
  const keys = await readControlKeys(files);
  if (keys === undefined) throw new Error('this board has no control keys');
  const copies = await readCopySettings(client, signal);
  const settings = {
    'config.yaml': ((await readFileIfThere(files.config)) ?? '').replaceAll(/^token:.*\n?/gm, ''),
    'network.yaml': (await readFileIfThere(files.networkSettings)) ?? '',
  };
  await save(snapshot, signal);
  await tryRestore(program, snapshot, signal);
  const contents = { made: new Date().toISOString(), board: name, keys, settings, copies };
  await writeRecoveryFile(recovery, { contents, snapshot, password: copies.password });
}

async function copyWhole(from: string, to: string): Promise<void> {
  await copyFile(from, `${to}.part`);
  await rename(`${to}.part`, to);
}
