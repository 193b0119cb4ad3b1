import { mkdir, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StorageDaemon } from './storage-daemon.ts';
import { clearDaemonFolder, mountImage, releaseMounts, type VolumeMount } from './volume-mount.ts';

/** What a snapshot is taken of. */
export interface SnapshotOptions {
  readonly daemon: StorageDaemon;
  readonly mount: VolumeMount;
  /** Its snapshotFolder(). */
  readonly dir: string;
  /** A sparse file beside the image, for the old content of blocks that are written meanwhile. */
  readonly file: string;
  readonly bytes: number;
}

/** A volume's files as they were at one moment, read-only. The pod goes on writing. */
export interface Snapshot {
  readonly folder: string;
  /** @throws Error when the daemon cannot take another one */
  end(): Promise<void>;
}

/** In memory, and the same each night: restic then skips the files that have not changed. It exists while the snapshot does. */
export function snapshotFolder(runDir: string, volume: string): string {
  return join(runDir, 'daemons', `snapshot-${volume}`);
}

type Step = () => Promise<unknown>;

/**
 * Freezes the file system for an instant, and puts QEMU's copy-before-write filter before the image. A full disk breaks the
 * snapshot and fails no write of the pod.
 */
export async function takeSnapshot({ daemon, mount, dir, file, bytes }: SnapshotOptions): Promise<Snapshot> {
  const [disk, point] = [join(dir, 'disk'), join(dir, 'mount')];
  const undoing: Step[] = [];
  const step = async (work: Step, undo: Step): Promise<void> => {
    await work();
    undoing.unshift(undo);
  };
  const end = async (): Promise<void> => {
    const failures: unknown[] = [];
    for (const undo of undoing.splice(0)) await undo().catch((error: unknown) => failures.push(error));
    if (failures.length > 0) throw failures[0];
  };
  const addNode = async (name: string, node: object): Promise<void> =>
    step(
      async () => daemon.command('blockdev-add', { ...node, 'node-name': name }),
      async () => daemon.command('blockdev-del', { 'node-name': name }),
    );
  const writeThrough = async (node: string): Promise<void> =>
    daemon.command('blockdev-reopen', { options: [{ driver: 'raw', 'node-name': 'image', file: node }] });
  try {
    await step(
      async () => mkdir(point, { recursive: true }).then(async () => writeFile(disk, '')),
      async () => clearDaemonFolder(dir),
    );
    await step(
      async () => writeFile(file, '', { mode: 0o600 }).then(async () => truncate(file, bytes)),
      async () => rm(file, { force: true }),
    );
    // Never flushed: nobody reads it after a plug.
    const target = { driver: 'file', filename: file, cache: { direct: true, 'no-flush': true } };
    await mount.quiet(async () => {
      await addNode('keep', { driver: 'copy-before-write', file: 'file', target, 'on-cbw-error': 'break-snapshot' });
      await step(
        async () => writeThrough('keep'),
        async () => mount.quiet(async () => writeThrough('file')),
      );
    });
    await addNode('snapshot', { driver: 'snapshot-access', file: 'keep', 'read-only': true });
    const fuse = { type: 'fuse', id: 'snapshot', 'node-name': 'snapshot', mountpoint: disk, 'allow-other': 'off' };
    await step(
      async () => daemon.command('block-export-add', fuse),
      async () => daemon.removeExport('snapshot'),
    );
    await mountImage(disk, point, 'read');
    undoing.unshift(async () => releaseMounts(point));
    return { folder: join(point, 'data'), end };
  } catch (error) {
    await end();
    throw error;
  }
}
