/** Images of deleted volumes wait in the disk's trash, beside the folders of the class `local`. The agent empties it. */
import { randomBytes } from 'node:crypto';
import { mkdir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isTrashName, TRASH, trashName, VOLUME_RESTORED } from '../api/local-volume.ts';
import type { CopyPlace } from '../api/mirror-record.ts';
import { partialNote } from '../api/mirror-rules.ts';
import { annotationOf, CONVERTING, sizeOf } from '../api/persistent-volume.ts';
import { claimOfVolume } from '../api/remembered-claim.ts';
import type { SeenVolume } from '../client/read-mirror.ts';
import { syncFolder } from '../host/disk.ts';
import { execAny } from '../host/exec.ts';
import { writeFileAtomic } from '../host/file.ts';
import type { CopyFiles } from './copy-files.ts';
import { holesOf } from './piece-hashes.ts';

const HOLE_BYTES_MIN = 8 * 2 ** 20;

/** Moves a fresh image to the trash. Its name there is the same on all boards, so that a restore finds every copy. */
export async function putAway({ volume, record }: SeenVolume, { path }: CopyPlace, files: CopyFiles): Promise<void> {
  const claim = claimOfVolume(volume);
  const { namespace, name = '' } = claim?.metadata ?? {};
  if (claim === undefined || name.endsWith(CONVERTING)) return;
  const folder = trashName(`${namespace}_${name}`, Date.parse(volume.metadata?.deletionTimestamp ?? ''));
  const { bytes, wanted } = record;
  await writeFileAtomic(join(path, TRASH.claims, folder), JSON.stringify(claim));
  await writeFileAtomic(join(path, TRASH.sizes, folder), `${sizeOf(volume)}\n`, 0o644);
  await writeFileAtomic(join(path, TRASH.images, folder), JSON.stringify({ bytes, wanted }));
  const image = join(path, TRASH.folders, folder, 'image');
  await mkdir(join(image, '..'), { recursive: true, mode: 0o700 });
  await rename(files.image, image);
  await syncFolder(join(image, '..'));
  // The room that was never written goes back to the disk.
  for (const { offset, length } of await holesOf(image, { offset: 0, length: bytes }).catch(() => []))
    if (length >= HOLE_BYTES_MIN)
      await execAny(['fallocate', '--punch-hole', `--offset=${offset}`, `--length=${length}`, image]);
}

/** Takes the image that a restored volume begins with out of the trash, if it is there. @returns whether it did */
export async function takeBack(
  { volume, record }: SeenVolume,
  { path }: CopyPlace,
  files: CopyFiles,
): Promise<boolean> {
  const folder = annotationOf(volume, VOLUME_RESTORED) ?? '';
  const image = join(path, TRASH.folders, folder, 'image');
  const isThere = async (file: string): Promise<boolean> => (await stat(file).catch(() => undefined)) !== undefined;
  if (!isTrashName(folder) || !(await isThere(image)) || (await isThere(files.image))) return false;
  await files.reserve(image, record.bytes);
  // The note first: it counts only beside an image. Any copy that has been written to since holds a later epoch.
  await files.writeNote({ ...partialNote(record), holds: 1, session: randomBytes(8).toString('hex') });
  await rename(image, files.image);
  await files.syncFolders();
  for (const place of Object.values(TRASH)) await rm(join(path, place, folder), { recursive: true, force: true });
  return true;
}
