import { readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { StatusError } from '../../api/status.ts';
import { volumeDirectoriesOf } from './volume-directory.ts';

/** Upstream's words. */
const IN_USE = 'volume uses the ReadWriteOncePod access mode and is already in use by another pod';

/**
 * Keeps a ReadWriteOncePod volume to one pod of this board. The scheduler does so too, but a pod can name its board. A pod holds a
 * volume while it has a folder of that name, so a restart of the kubelet forgets nothing.
 */
export class SoleUse {
  readonly #rootDir: string;
  readonly #plugins: readonly string[];
  readonly #mounting = new Set<string>();

  /** @param plugins the names of those that mount PersistentVolumes */
  constructor(rootDir: string, plugins: readonly string[]) {
    this.#rootDir = rootDir;
    this.#plugins = plugins;
  }

  /** @throws StatusError Conflict while another pod has the volume */
  async mount<T>(volumeName: string, podUid: string, mount: () => Promise<T>): Promise<T> {
    if (this.#mounting.has(volumeName)) throw new StatusError('Conflict', IN_USE);
    this.#mounting.add(volumeName);
    try {
      const holders = await this.#holdersOf(volumeName);
      if (holders.length > 0 && !holders.includes(podUid)) throw new StatusError('Conflict', IN_USE);
      return await mount();
    } finally {
      this.#mounting.delete(volumeName);
    }
  }

  /** An emptyDir or a Secret may have the name of a PersistentVolume. */
  #isOf(folder: string, volumeName: string): boolean {
    return basename(folder) === volumeName && this.#plugins.includes(basename(dirname(folder)).replaceAll('~', '/'));
  }

  async #holdersOf(volumeName: string): Promise<readonly string[]> {
    const holders: string[] = [];
    for (const uid of await readdir(join(this.#rootDir, 'pods')).catch(() => [])) {
      const folders = await volumeDirectoriesOf(this.#rootDir, uid);
      if (folders.some((folder) => this.#isOf(folder, volumeName))) holders.push(uid);
    }
    return holders;
  }
}
