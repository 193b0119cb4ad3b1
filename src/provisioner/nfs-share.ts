import { createHash } from 'node:crypto';
import { mkdir, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { VOLUME_DISK } from '../api/local-volume.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { unmountBelow } from '../host/mount.ts';
import { mountNfs, nfsSource } from '../host/nfs-mount.ts';
import { diskIdOf } from './volume-disk.ts';
import { FolderError } from './volume-folders.ts';

/**
 * Mounts the share that has the volume's folder for as long as `work` takes, and shows it the volume as one of a disk of this
 * board: so folders on a file server are made and put away as all others are.
 *
 * @throws FolderError when the share cannot be mounted
 */
export async function onShare(
  volume: PersistentVolume,
  runDir: string,
  work: (local: PersistentVolume) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { nfs = { server: '', path: '' }, mountOptions = [] } = volume.spec ?? {};
  const share = { server: nfs.server, path: dirname(nfs.path), options: mountOptions };
  // One for each volume: several are worked on at once.
  const path = join(
    runDir,
    'shares',
    createHash('sha256')
      .update(nfs.server + nfs.path)
      .digest('hex')
      .slice(0, 16),
  );
  await mkdir(path, { recursive: true, mode: 0o700 });
  try {
    await unmountBelow(path);
    await mountNfs(share, path, signal).catch((error: unknown) => {
      throw new FolderError(`${nfsSource(share)} cannot be mounted: ${errorText(error)}`, { cause: error });
    });
    const annotations = { ...volume.metadata?.annotations, [VOLUME_DISK]: await diskIdOf(path) };
    const local = { path: join(path, basename(nfs.path)) };
    await work({ ...volume, metadata: { ...volume.metadata, annotations }, spec: { ...volume.spec, local } });
  } finally {
    await unmountBelow(path);
    await rmdir(path).catch(() => undefined);
  }
}
