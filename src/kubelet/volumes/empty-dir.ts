import { chmod, chown, lstat, mkdir, rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Pod } from '../../api/objects.ts';
import { parseUnits } from '../../api/quantity.ts';
import { mountsBelow, mountTmpfs } from '../../host/mount.ts';
import { podLimits } from '../container/container-resources.ts';
import { removeVolumeDirectory, volumeDirectory } from './volume-directory.ts';
import type { VolumeHost, VolumePlugin } from './volume-plugin.ts';

const NAME = 'kubernetes.io/empty-dir';
/** Upstream leaves a tmpfs this bit, which it has by default. */
const STICKY = 0o1000;

/** A directory that lives as long as its pod: on the board's disk, or in memory with `medium: Memory`. */
export function emptyDirPlugin(host: VolumeHost): VolumePlugin {
  return {
    name: NAME,
    supports: (volume) => volume.emptyDir !== undefined,
    async setup(pod, volume) {
      const path = volumeDirectory(host.rootDir, pod, NAME, volume.name);
      const { medium = '', sizeLimit } = volume.emptyDir ?? {};
      const { fsGroup } = pod.spec?.securityContext ?? {};
      if ((await lstat(path).catch(() => undefined)) === undefined) await makeWhole(path, fsGroup);
      if (medium === 'Memory' && (await mountsBelow(path)).length === 0) {
        const size = memoryBytesFor(pod, sizeLimit, host.podsMemoryBytes);
        // Owner and mode at once, as below.
        const group = fsGroup === undefined ? [] : [`gid=${fsGroup}`];
        await mountTmpfs(path, [`size=${size}`, `mode=${(modeFor(fsGroup) | STICKY).toString(8)}`, ...group]);
      }
      return { name: volume.name, hostPath: path, readOnly: false };
    },
    teardown: removeVolumeDirectory,
  };
}

/** Size of a volume in memory: its pod pays for it, so no more than the pod may use (calculateEmptyDirMemorySize). */
export function memoryBytesFor(pod: Pod, sizeLimit: string | number | undefined, podsMemoryBytes: number): number {
  const bounds = [podsMemoryBytes, podLimits(pod).memoryBytes, sizeLimit === undefined ? 0 : parseUnits(sizeLimit)];
  return Math.min(...bounds.filter((bytes) => bytes > 0));
}

/**
 * Makes the directory with its owner and mode at once: one that is there is its pod's, which may have chosen another mode
 * (PostgreSQL insists on 0700), and is never touched again.
 */
async function makeWhole(path: string, fsGroup: number | undefined): Promise<void> {
  const aside = join(dirname(path), `.${basename(path)}.new`);
  await mkdir(aside, { recursive: true, mode: 0o750 });
  await giveAway(aside, fsGroup);
  await rename(aside, path);
}

async function giveAway(path: string, fsGroup: number | undefined): Promise<void> {
  if (fsGroup !== undefined) await chown(path, -1, fsGroup);
  await chmod(path, modeFor(fsGroup));
}

function modeFor(fsGroup: number | undefined): number {
  return fsGroup === undefined ? 0o777 : 0o2777;
}
