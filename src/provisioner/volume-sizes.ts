import type { PersistentVolume } from '../api/objects.ts';
import { formatBytes, parseUnits } from '../api/quantity.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import type { Log } from '../process/log.ts';
import { readMounts } from '../host/mount.ts';
import { treeSum } from '../host/tree-sum.ts';
import { limitFolder, projectIdOf, quotaMount } from './size-limit.ts';

/** Holds volumes to the sizes that were asked for, or says when one has passed its own. */
export class VolumeSizes {
  readonly #recorder: EventRecorder;
  readonly #log: Log;
  /** Bytes by folder, as last set: setting them walks through the folder. */
  readonly #limits = new Map<string, number>();

  constructor(recorder: EventRecorder, log: Log) {
    this.#recorder = recorder;
    this.#log = log;
  }

  /** Has the file system keep the volume to its size, where it can. */
  async limit({ metadata, spec }: PersistentVolume): Promise<void> {
    const path = spec?.local?.path ?? '';
    const mountpoint = quotaMount(await readMounts(), path);
    const bytes = parseUnits(spec?.capacity?.['storage'] ?? 0);
    if (mountpoint === undefined || this.#limits.get(path) === bytes) return;
    const why = await limitFolder(path, bytes, { mountpoint, projectId: projectIdOf(metadata?.uid ?? '') });
    this.#limits.set(path, bytes);
    if (why !== undefined)
      this.#log.warn('a volume has no limit: its size is only watched', { volume: metadata?.name, why });
  }

  /** Tells the claim's owner when a volume has passed its size, where nothing stops it there. */
  async watch(volumes: readonly PersistentVolume[]): Promise<void> {
    for (const { spec } of volumes) {
      const { local, capacity, claimRef } = spec ?? {};
      if (local === undefined || claimRef === undefined) continue;
      const used = await treeSum(local.path, '--block-size=1');
      const limitBytes = parseUnits(capacity?.['storage'] ?? 0);
      if (used <= limitBytes) continue;
      const message = `the volume holds ${formatBytes(used)}, more than the ${formatBytes(limitBytes)} that were asked for: it takes room that others count on`;
      this.#recorder.record(claimRef, 'Warning', 'VolumeOverSize', message);
    }
  }
}
