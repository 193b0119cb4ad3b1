import { chmod, lstat, mkdir, opendir, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import {
  type DeletedDetails,
  type DeletedImage,
  type DeletedVolume,
  isTrashName,
  TRASH,
  trashName,
  VOLUME_DISK,
  VOLUME_RESTORED,
} from '../api/local-volume.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../api/objects.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import { claimOfVolume } from '../api/remembered-claim.ts';
import { textOrder } from '../api/text-order.ts';
import { sourceOf } from '../api/volume-copies.ts';
import { exec } from '../host/exec.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import { readDiskId } from './volume-disk.ts';

/** Folder beside the volumes' that says which volume each belongs to, so that none is taken for another's. */
const OWNERS = '.owners';
/** Where folders are filled that begin with a copy. */
const UNFINISHED = '.unfinished';
const NOTES = [TRASH.sizes, TRASH.claims, TRASH.images];
/** A million files on a slow card. */
const REMOVE_MS = 3_600_000;

const TRASH_MS = 3 * 86_400_000;
/** Full, over its quota, read-only, failing, damaged. */
const DISK_ERRORS: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT', 'EROFS', 'EIO', 'EUCLEAN']);

/** Whether it is the disk that fails, and not we. */
export function isDiskError(error: unknown): boolean {
  return error instanceof Error && 'code' in error && DISK_ERRORS.has(error.code);
}

/** A folder that cannot be had, in words for the volume's Event. */
export class FolderError extends Error {
  override readonly name = 'FolderError';
}

/**
 * Makes the volume's folder if it is not there.
 *
 * @param fill reads a copy back below a folder, and gives its place, which becomes the volume's
 * @throws FolderError when its disk is not the one that is mounted
 */
export async function ensureFolder(
  volume: PersistentVolume,
  nowMs: number,
  fill?: (folder: string) => Promise<string>,
): Promise<void> {
  const path = pathOf(volume);
  const name = volume.metadata?.name ?? '';
  await checkDisk(volume, dirname(path));
  const owner = await ownerOf(path);
  if (await isThere(path)) {
    if (owner === name) return;
    // A folder that no volume knows any more, of a claim with the same name: never shown to another, never lost.
    await putAway(path, nowMs, '0');
  }
  await makeFolder(dirname(ownerFile(path)));
  // The owner is written first: a folder that a pulled plug left without one would be put away as a stranger's.
  await writeFileAtomic(ownerFile(path), `${name}\n`, 0o644);
  const restored = annotationOf(volume, VOLUME_RESTORED);
  if (restored !== undefined) await takeBack(dirname(path), restored, path);
  else if (fill !== undefined && sourceOf(volume) !== undefined) await makeAside(path, fill);
  else await makeAside(path, makeEmpty);
}

/** Whether the volume's folder is there, whole, and its own. */
export async function hasFolder(volume: PersistentVolume): Promise<boolean> {
  const path = volume.spec?.local?.path ?? '';
  return (await ownerOf(path).catch(() => undefined)) === volume.metadata?.name && (await isThere(path));
}

/** A volume is there when all is in it: until then its pod waits. */
async function makeAside(path: string, fill: (folder: string) => Promise<string>): Promise<void> {
  const aside = join(dirname(path), UNFINISHED, basename(path));
  await makeFolder(dirname(aside));
  await removeTree(aside);
  await makeFolder(aside);
  await rename(await fill(aside), path);
  await removeTree(aside);
}

/** Not by Node's `rm`, which fails at folders nested beyond the 4,096 bytes of a path. */
export async function removeTree(path: string): Promise<void> {
  await exec(['rm', '--recursive', '--force', '--one-file-system', '--', path], { timeoutMs: REMOVE_MS });
}

async function makeEmpty(folder: string): Promise<string> {
  const path = join(folder, 'empty');
  await mkdir(path);
  // Any user of the pod may write; the folder above keeps everybody else on the board out.
  await chmod(path, 0o777);
  return path;
}

/** Puts a deleted volume's folder away, from where a person can take it back. */
export async function removeFolder(volume: PersistentVolume, nowMs: number): Promise<void> {
  const path = pathOf(volume);
  await checkDisk(volume, dirname(path));
  if ((await ownerOf(path)) !== volume.metadata?.name) return; // put away already
  const storage = String(volume.spec?.capacity?.['storage'] ?? 0);
  if (await isThere(path)) await putAway(path, nowMs, storage, claimOfVolume(volume));
  await rm(ownerFile(path), { force: true });
}

/** Deletes for good what was put away more than three days ago. One failure stops no other. @returns the failures */
export async function emptyTrash(root: string, nowMs: number): Promise<readonly string[]> {
  const failures: string[] = [];
  for (const name of await readdir(join(root, TRASH.folders)).catch(() => [])) {
    const ageMs = nowMs - Date.parse(name.split('@')[1] ?? '');
    if (!(ageMs > TRASH_MS)) continue; // nor what a person has put there, under a name without a time
    try {
      await removeTree(trashPath(root, name));
      await removeNotes(root, name);
    } catch (error) {
      failures.push(`${name}: ${errorText(error).slice(0, 300)}`);
    }
  }
  return failures;
}

/**
 * Corrects when folders were put away after the clock was set: a Pi's stands still while the board is off, and its trash would be
 * emptied days too early.
 *
 * @param sinceMs when the clock was last known to be as it was, by that clock
 */
export async function correctTrash(root: string, sinceMs: number, byMs: number, nowMs: number): Promise<void> {
  for (const name of await readdir(join(root, TRASH.folders)).catch(() => [])) {
    const [folder = '', time = ''] = name.split('@');
    const putAwayMs = Date.parse(time) + byMs;
    // One that was put away since then has the right time.
    if (!(putAwayMs >= sinceMs + byMs && putAwayMs <= nowMs)) continue;
    const corrected = `${folder}@${new Date(putAwayMs).toISOString()}`;
    for (const notes of NOTES)
      await rename(join(root, notes, name), join(root, notes, corrected)).catch(() => undefined); // has none
    await rename(join(root, TRASH.folders, name), join(root, TRASH.folders, corrected));
  }
}

/** What was put away, newest first. */
export async function deletedVolumes(root: string): Promise<readonly DeletedVolume[]> {
  const found = await Promise.all(
    (await readdir(join(root, TRASH.folders)).catch(() => [])).map(async (folder) => {
      const storage = (await readFileIfThere(join(root, TRASH.sizes, folder)))?.trim() ?? '0';
      const note = await readFileIfThere(join(root, TRASH.images, folder));
      return { folder, storage, ...(note === undefined ? {} : { image: JSON.parse(note) as DeletedImage }) };
    }),
  );
  return found.toSorted((a, b) => textOrder(b.folder.split('@')[1], a.folder.split('@')[1]));
}

/** The deleted volumes of one disk with their claims, newest first. */
export async function describeDeleted(root: string): Promise<readonly DeletedDetails[]> {
  const disk = { id: (await readDiskId(root)) ?? '', path: root };
  const found: DeletedDetails[] = [];
  for (const one of await deletedVolumes(root)) {
    const text = await readFileIfThere(join(root, TRASH.claims, one.folder));
    const claim = text === undefined ? undefined : (JSON.parse(text) as PersistentVolumeClaim);
    found.push({ ...one, claim, disk, isEmpty: await isEmptyFolder(trashPath(root, one.folder)) });
  }
  return found;
}

/** Where a deleted volume's data waits. */
export function trashPath(root: string, folder: string): string {
  return join(root, TRASH.folders, folder);
}

async function isEmptyFolder(path: string): Promise<boolean> {
  const folder = await opendir(path).catch(() => undefined);
  try {
    return (await folder?.read()) === null;
  } finally {
    await folder?.close();
  }
}

async function putAway(path: string, nowMs: number, storage: string, claim?: PersistentVolumeClaim): Promise<void> {
  const root = dirname(path);
  await makeFolder(join(root, TRASH.folders));
  await makeFolder(join(root, TRASH.sizes));
  const folder = trashName(basename(path), nowMs);
  if (claim !== undefined) await writeFileAtomic(join(root, TRASH.claims, folder), JSON.stringify(claim));
  await writeFileAtomic(join(root, TRASH.sizes, folder), `${storage}\n`, 0o644);
  await rename(path, join(root, TRASH.folders, folder));
}

async function takeBack(root: string, folder: string, path: string): Promise<void> {
  if (!isTrashName(folder)) throw new FolderError(`${folder} is no folder of a deleted volume`);
  await rename(join(root, TRASH.folders, folder), path).catch((error: unknown) => {
    throw new FolderError(`${folder} is not there any more`, { cause: error });
  });
  await removeNotes(root, folder);
}

async function removeNotes(root: string, folder: string): Promise<void> {
  for (const notes of NOTES) await rm(join(root, notes, folder), { force: true });
}

async function checkDisk(volume: PersistentVolume, root: string): Promise<void> {
  const wanted = annotationOf(volume, VOLUME_DISK);
  const found = await readDiskId(root);
  if (found === undefined) throw new FolderError(`its disk is not mounted at ${dirname(root)}`);
  if (found !== wanted)
    throw new FolderError(`another disk than its own is mounted: ${root} is on ${found}, not on ${wanted}`);
}

function pathOf({ spec }: PersistentVolume): string {
  const path = spec?.local?.path ?? '';
  // Volumes are written by whoever may write them: no name of ours leads elsewhere.
  if (!/^\/.*\/[a-z0-9][a-z0-9.-]*_[a-z0-9][a-z0-9._-]*$/.test(path))
    throw new FolderError(`${path} is no folder of a claim`);
  return path;
}

/** Not by mkdir's `recursive`, which calls a read-only disk a folder that is missing. */
async function makeFolder(path: string): Promise<void> {
  await mkdir(path, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error;
  });
}

function ownerFile(path: string): string {
  return join(dirname(path), OWNERS, basename(path));
}

async function ownerOf(path: string): Promise<string | undefined> {
  return (await readFileIfThere(ownerFile(path)))?.trim();
}

async function isThere(path: string): Promise<boolean> {
  return lstat(path).then(
    (stats) => stats.isDirectory(),
    () => false,
  );
}
