import { NODE_DISK } from '../../src/api/local-volume.ts';
import {
  type CopyState,
  MIRROR_FINALIZER,
  MIRROR_PROVISIONER,
  type MirrorRecord,
  withRecord,
} from '../../src/api/mirror-record.ts';
import type { Node, PersistentVolume } from '../../src/api/objects.ts';
import { volumeOf } from './storage-objects.ts';

/** A record with these copies, by board; stale ones since the beginning of 2026. */
export function mirrorRecord(states: Readonly<Record<string, CopyState>>, writer?: string): MirrorRecord {
  const copies = Object.entries(states).map(([board, state]) => ({
    board,
    disk: board,
    path: '/srv/bramble',
    state,
    ...(state === 'stale' ? { staleSince: '2026-01-01T00:00:00Z' } : {}),
  }));
  const open = writer === undefined ? {} : { writer: { board: writer, session: 's' } };
  return { epoch: 1, ...open, content: writer === undefined ? 'clean' : 'unclean', bytes: 2 ** 30, wanted: 2, copies };
}

/** The volume `v` of 1Gi, bound to the claim `home/data`. */
export function mirroredVolumeOf(record: MirrorRecord): PersistentVolume {
  const spec = {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce' as const],
    claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace: 'home', name: 'data', uid: 'claim' },
    csi: { driver: MIRROR_PROVISIONER, volumeHandle: 'v' },
  };
  return withRecord(volumeOf({ name: 'v', finalizers: [MIRROR_FINALIZER] }, spec, 'Bound'), record);
}

/** A board with a disk of so many GiB. @param lostSince RFC 3339; it is Ready without */
export function boardWithDisk(name: string, gibibytes = 10, lostSince?: string): Node {
  const annotations = { [NODE_DISK]: JSON.stringify({ id: name, path: '/srv/bramble', bytes: gibibytes * 2 ** 30 }) };
  const ready = lostSince === undefined ? { status: 'True' } : { status: 'Unknown', lastTransitionTime: lostSince };
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, annotations },
    status: { conditions: [{ type: 'Ready', ...ready }] },
  };
}
