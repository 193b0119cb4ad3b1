/** Where the copies of a mirrored volume go. The controller and `bramble claim` decide alike. */
import { isConditionTrue } from './condition.ts';
import { NODE_DISK, parseVolumeDisk } from './local-volume.ts';
import { firstWishes, freeOn } from './local-volume-plan.ts';
import {
  copyLabel,
  MIRROR_FINALIZER,
  MIRROR_PROVISIONER,
  type MirrorCopy,
  type MirrorRecord,
  withRecord,
} from './mirror-record.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod, StorageClass } from './objects.ts';
import { annotationOf, classOfClaim, PROVISIONED_BY, referenceToClaim, requestedSize } from './persistent-volume.ts';
import { suitsPod } from './placement-rules.ts';
import { isPodTerminal } from './pod-facts.ts';
import { parseUnits } from './quantity.ts';
import { COPY_FROM } from './volume-copies.ts';

/** The shelf as one mirrored volume sees it. */
export interface MirrorFacts {
  readonly nodes: readonly Node[];
  readonly volumes: readonly PersistentVolume[];
  /** Pods that name the volume's claim. */
  readonly users: readonly Pod[];
  /** Other volumes of those pods: a pod can move only to a board that has them all. */
  readonly siblings: readonly PersistentVolume[];
  readonly nowMs: number;
}

/** Where a copy could be. */
type Spot = Omit<MirrorCopy, 'state'>;

/** Whether the volume's pods could run on the board, so that a copy there lets them start again. */
export function suitsUsers(node: Node, { users }: MirrorFacts): boolean {
  return users.every((pod) => isPodTerminal(pod) || suitsPod(pod, [], node));
}

/** Boards that are up and have room for a copy, the best first: suited to the pod, beside its other volumes, without taints, roomy. */
export function spotsFor(bytes: number, facts: MirrorFacts): readonly Spot[] {
  const spots = facts.nodes.flatMap((node) => {
    const board = node.metadata?.name ?? '';
    const disk = parseVolumeDisk(annotationOf(node, NODE_DISK));
    const free = freeOn(node, facts.volumes);
    if (disk === undefined || free < bytes || !isConditionTrue(node, 'Ready')) return [];
    const siblings = facts.siblings.filter(({ metadata }) => metadata?.labels?.[copyLabel(board)] !== undefined).length;
    const isClosed = (node.spec?.taints ?? []).some(({ effect }) => effect !== 'PreferNoSchedule');
    const suits = Number(suitsUsers(node, facts));
    return [{ spot: { board, disk: disk.id, path: disk.path }, suits, siblings, closed: Number(isClosed), free }];
  });
  spots.sort((a, b) => b.suits - a.suits || b.siblings - a.siblings || a.closed - b.closed || b.free - a.free);
  return spots.map(({ spot }) => spot);
}

/** The volume for a claim, with its first copy on the board that the scheduler chose if that has room; or why there is none. */
export function mirroredVolume(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  chosen: string | undefined,
  facts: MirrorFacts,
): PersistentVolume | string {
  const { spec, metadata } = claim;
  const { copies: count = '2', ...unknown } = storageClass.parameters ?? {};
  if (count !== '2' && count !== '3') return `the parameter copies must be "2" or "3": got ${JSON.stringify(count)}`;
  if (Object.keys(unknown).length > 0) return `the only parameter is copies: got ${Object.keys(unknown).join(', ')}`;
  if (spec?.volumeMode === 'Block') return 'a volume of this class is a file system: volumeMode must be Filesystem';
  if ((spec?.dataSourceRef ?? spec?.dataSource) !== undefined)
    return `a volume of this class begins empty or with ${COPY_FROM}: dataSource is not supported`;
  const [wanted, storage] = [Number(count), requestedSize(claim)];
  const spots = spotsFor(parseUnits(storage), facts).toSorted(
    (a, b) => Number(b.board === chosen) - Number(a.board === chosen),
  );
  if (facts.nodes.length < wanted)
    return `${wanted} copies take ${wanted} boards, and this shelf has ${facts.nodes.length}; add a board, or make the claim anew with the class local`;
  if (spots.length < wanted)
    return `${wanted} running boards must have ${storage} free, and ${spots.length === 0 ? 'none has' : `only ${spots.map(({ board }) => board).join(' and ')} can`}`;
  const copies = spots.slice(0, wanted).map((spot) => ({ ...spot, state: 'partial' as const }));
  const filling = annotationOf(claim, COPY_FROM) === undefined ? {} : { isFilling: true as const };
  const epoch = Number(metadata?.resourceVersion);
  return volumeWith(claim, storageClass, { epoch, content: 'blank', bytes: 0, wanted, copies, ...filling });
}

/** The claim's volume with this record. */
export function volumeWith(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  record: MirrorRecord,
): PersistentVolume {
  const { spec, metadata } = claim;
  const [name, storage] = [`pvc-${metadata?.uid}`, requestedSize(claim)];
  const volume: PersistentVolume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name,
      annotations: { [PROVISIONED_BY]: MIRROR_PROVISIONER, ...firstWishes(claim) },
      finalizers: [MIRROR_FINALIZER],
    },
    spec: {
      capacity: { storage },
      accessModes: spec?.accessModes ?? [],
      volumeMode: 'Filesystem',
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? 'Delete',
      storageClassName: classOfClaim(claim),
      claimRef: referenceToClaim(claim),
      csi: { driver: MIRROR_PROVISIONER, volumeHandle: name, fsType: 'ext4' },
    },
  };
  return withRecord(volume, record);
}
