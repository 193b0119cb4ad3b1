import { realpath, stat } from 'node:fs/promises';
import { VOLUME_NODE } from '../../api/local-volume.ts';
import { StatusError } from '../../api/status.ts';
import { bindMount, mountFileSystem, readMounts } from '../../host/mount.ts';
import { mustAnswer } from '../../host/remote-mount.ts';
import { Turns } from '../../process/turns.ts';
import { ensure } from './host-path.ts';
import { mountOnce, unmountVolume } from './mounted-directory.ts';
import { growFileSystem, prepareDisk } from './prepare-disk.ts';
import { volumeDirectory } from './volume-directory.ts';
import { growVolume, LOOK_AGAIN_MS } from './volume-growth.ts';
import type { PersistentPlugin, VolumeHost } from './volume-plugin.ts';
import { giveVolumeToGroup } from './volume-ownership.ts';

const LOCAL = 'kubernetes.io/local-volume';

/** A folder or a disk of this board that belongs to a claim; a blank disk is formatted (pkg/volume/local). */
export function localVolumePlugin(host: VolumeHost): PersistentPlugin {
  const turns = new Turns();
  /** When each mounted disk was last looked at for growth. Folders have no size, and are not in here. */
  const lookedMs = new Map<string, number>();
  return {
    name: LOCAL,
    supportsVolume: ({ local }) => local !== undefined,
    async setupVolume(pod, claimed, signal) {
      const { volume, isReadOnly } = claimed;
      const { path: source = '', fsType } = volume.spec?.local ?? {};
      await mustAnswer(source);
      if (volume.spec?.volumeMode === 'Block') return blockDevice(source);
      const path = volumeDirectory(host.rootDir, pod, LOCAL, volume.metadata?.name ?? '');
      await mountOnce(path, async () => {
        const folder = await realpath(source).catch(() => {
          throw new StatusError('NotFound', `path "${source}" does not exist`);
        });
        if ((await stat(folder)).isBlockDevice()) {
          const disk = { type: fsType || 'ext4', source: folder, path, options: volume.spec?.mountOptions ?? [] };
          await turns.run(folder, async () => {
            const isInUse = (await readMounts()).some((one) => one.source === folder);
            if (!isInUse) await prepareDisk(folder, disk.type, isReadOnly);
            await mountFileSystem(disk, signal);
          });
          if (!isReadOnly) await giveVolumeToGroup(path, pod);
          return;
        }
        // Bramble's own folders are given to the group once: PostgreSQL and sshd refuse files that the group may write.
        const policy = volume.metadata?.labels?.[VOLUME_NODE] === undefined ? 'Always' : 'OnRootMismatch';
        // What is mounted passes for ready, also after a restart in between.
        if (!isReadOnly) await giveVolumeToGroup(folder, pod, policy);
        await bindMount(folder, path);
      });
      if (isReadOnly || !(await stat(source)).isBlockDevice()) return path;
      lookedMs.set(path, host.clock.monotonicMs());
      await growVolume(host, claimed, async () => growFileSystem(source, path, fsType || 'ext4'), signal);
      return path;
    },
    isDue: async (path) => host.clock.monotonicMs() - (lookedMs.get(path) ?? Infinity) >= LOOK_AGAIN_MS,
    async teardown(path) {
      await unmountVolume(path);
      lookedMs.delete(path);
    },
  };
}

/** @throws StatusError for anything but a disk, or part of one */
async function blockDevice(path: string): Promise<string> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) throw new StatusError('NotFound', `path "${path}" does not exist`);
  if (!found.isBlockDevice()) throw new StatusError('BadRequest', `path "${path}" is not a block device`);
  return path;
}

/** A path of the board itself, by way of a claim: used where it is, as its maker leaves it. */
export const claimedHostPathPlugin: PersistentPlugin = {
  name: 'kubernetes.io/host-path',
  supportsVolume: ({ hostPath }) => hostPath !== undefined,
  async setupVolume(_pod, { volume }) {
    const { path = '', type = '' } = volume.spec?.hostPath ?? {};
    await ensure(path, type);
    return path;
  },
  teardown: () => Promise.resolve(),
};
