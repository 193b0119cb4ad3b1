import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  KubeObject,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../api/objects.ts';
import type { Informer, Lister } from '../client/informer.ts';
import type { InformerSet } from '../client/informer-set.ts';
import {
  csiDrivers,
  csiNodes,
  csiStorageCapacities,
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
} from '../client/resources.ts';
import { WrittenCache } from '../client/written-cache.ts';
import type { Clock } from '../process/clock.ts';
import { pause } from '../process/pause.ts';
import type { StorageEvent } from './cluster-event.ts';

/** What the volumes' plugins look at. Claims and volumes show what has been promised to pods that are being bound. */
export interface VolumeView {
  readonly claims: WrittenCache<PersistentVolumeClaim>;
  readonly volumes: WrittenCache<PersistentVolume>;
  readonly classes: Lister<StorageClass>;
  readonly csiNodes: Lister<CSINode>;
  readonly csiDrivers: Lister<CSIDriver>;
  readonly capacities: Lister<CSIStorageCapacity>;
  /** Settles with the next change of a claim or volume, or after a second. */
  changed(signal: AbortSignal): Promise<void>;
}

/** Informers of everything about volumes. */
export interface VolumeInformers {
  readonly claims: Informer<PersistentVolumeClaim>;
  readonly volumes: Informer<PersistentVolume>;
  readonly classes: Informer<StorageClass>;
  readonly csiNodes: Informer<CSINode>;
  readonly csiDrivers: Informer<CSIDriver>;
  readonly capacities: Informer<CSIStorageCapacity>;
}

/** To be asked for before the set runs. */
export function volumeInformers(set: InformerSet): VolumeInformers {
  return {
    claims: set.of(persistentVolumeClaims),
    volumes: set.of(persistentVolumes),
    classes: set.of(storageClasses),
    csiNodes: set.of(csiNodes),
    csiDrivers: set.of(csiDrivers),
    capacities: set.of(csiStorageCapacities),
  };
}

const LOOK_MS = 1000;

/** The view of these informers. */
export function volumeView(informers: VolumeInformers, clock: Clock): VolumeView {
  const waiting = new Set<() => void>();
  const wake = (): void => {
    for (const one of waiting) one();
  };
  const view: VolumeView = {
    claims: new WrittenCache(informers.claims),
    volumes: new WrittenCache(informers.volumes),
    classes: informers.classes.lister,
    csiNodes: informers.csiNodes.lister,
    csiDrivers: informers.csiDrivers.lister,
    capacities: informers.capacities.lister,
    async changed(signal) {
      const woken = new AbortController();
      const stop = (): void => woken.abort();
      waiting.add(stop);
      await pause(clock, LOOK_MS, AbortSignal.any([signal, woken.signal]));
      waiting.delete(stop);
    },
  };
  informers.claims.onChange(wake);
  informers.volumes.onChange(wake);
  return view;
}

/** Tells of each change that may help pods which wait for a volume. Returns how to stop it. */
export function followVolumes(informers: VolumeInformers, onEvent: (event: StorageEvent) => void): () => void {
  const follow = <T extends KubeObject>(kind: StorageEvent['kind'], informer: Informer<T>): (() => void) =>
    informer.onChange((before, now) => {
      if (now !== undefined)
        onEvent({ resource: 'Storage', kind, change: before === undefined ? 'added' : 'updated', now });
    });
  const stops = [
    follow('PersistentVolumeClaim', informers.claims),
    follow('PersistentVolume', informers.volumes),
    follow('StorageClass', informers.classes),
    follow('CSINode', informers.csiNodes),
    follow('CSIDriver', informers.csiDrivers),
    follow('CSIStorageCapacity', informers.capacities),
  ];
  return () => stops.forEach((stop) => stop());
}
