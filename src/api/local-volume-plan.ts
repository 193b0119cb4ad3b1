import { isConditionTrue } from './condition.ts';
import { copyReportOf } from './copy-reports.ts';
import {
  fitName,
  FOLDER_FINALIZER,
  FOLDER_LENGTH_MAX,
  LOCAL_PROVISIONER,
  NODE_DISK,
  parseVolumeDisk,
  VOLUME_DISK,
  VOLUME_NODE,
  type VolumeDisk,
} from './local-volume.ts';
import { copyBoards, isMirrored } from './mirror-record.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim, StorageClass } from './objects.ts';
import {
  annotationOf,
  classOfClaim,
  PROVISIONED_BY,
  referenceToClaim,
  requestedSize,
  sizeOf,
} from './persistent-volume.ts';
import { compareQuantity, parseUnits } from './quantity.ts';
import { rememberClaim, VOLUME_CLAIM } from './remembered-claim.ts';
import { COPY_ASKED, COPY_FROM, COPY_SCHEDULE, scheduleProblem } from './volume-copies.ts';

const HOSTNAME = 'kubernetes.io/hostname';

interface LocalVolumeFacts {
  readonly claim: PersistentVolumeClaim;
  readonly storageClass: StorageClass;
  readonly node: Node;
  readonly disk: Pick<VolumeDisk, 'id' | 'path'>;
  /** All volumes on this node's disk. */
  readonly others: readonly PersistentVolume[];
}

/** Why a folder cannot be what the claim asks for; undefined when it can. */
export function refusal({ spec }: PersistentVolumeClaim): string | undefined {
  if (spec?.volumeMode === 'Block') return 'a volume of this class is a folder: volumeMode must be Filesystem';
  if (spec?.dataSourceRef !== undefined || spec?.dataSource !== undefined)
    return 'a volume of this class begins empty: dataSource is not supported';
  return undefined;
}

/** The volume for a claim: a folder on the node's disk, named so that a person finds it. */
export function localVolume({ claim, storageClass, node, disk, others }: LocalVolumeFacts): PersistentVolume {
  const { namespace = '', name = '', uid = '' } = claim.metadata ?? {};
  const nodeName = node.metadata?.name ?? '';
  const taken = new Set(others.map(({ spec }) => spec?.local?.path));
  // No name in Kubernetes has an underscore, so that no two claims share a folder.
  const pathWith = (suffix: string): string =>
    `${disk.path}/${fitName(`${namespace}_${name}${suffix}`, FOLDER_LENGTH_MAX)}`;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: `pvc-${uid}`,
      labels: { [VOLUME_NODE]: nodeName },
      annotations: {
        [PROVISIONED_BY]: LOCAL_PROVISIONER,
        [VOLUME_DISK]: disk.id,
        ...firstWishes(claim),
      },
      finalizers: [FOLDER_FINALIZER],
    },
    spec: {
      capacity: { storage: requestedSize(claim) },
      accessModes: claim.spec?.accessModes ?? [],
      volumeMode: 'Filesystem',
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? 'Delete',
      storageClassName: classOfClaim(claim),
      claimRef: referenceToClaim(claim),
      // An earlier claim of this name may have left its folder with a volume that was retained.
      local: { path: pathWith(taken.has(pathWith('')) ? `_${uid.slice(0, 8)}` : '') },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            {
              matchExpressions: [
                { key: HOSTNAME, operator: 'In', values: [node.metadata?.labels?.[HOSTNAME] ?? nodeName] },
              ],
            },
          ],
        },
      },
    },
  };
}

/** Annotations of a claim that its board needs. Boards may not read claims, so the volume repeats them. */
const WISHES = [COPY_SCHEDULE, COPY_ASKED];

/** The annotations that a new volume has from its claim. */
export function firstWishes(claim: PersistentVolumeClaim): Readonly<Record<string, string>> {
  return { [VOLUME_CLAIM]: rememberClaim(claim), ...wishes(claim, [COPY_FROM, ...WISHES]) };
}

function wishes(claim: PersistentVolumeClaim, names: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    names.flatMap((name) => {
      const value = annotationOf(claim, name);
      return value === undefined ? [] : [[name, value]];
    }),
  );
}

/** The volume with what its claim says by now; itself when nothing has changed. */
export function withWishes(volume: PersistentVolume, claim: PersistentVolumeClaim): PersistentVolume {
  // A volume that was made ahead of its claim begins with what `bramble claim` chose, whatever the claim says.
  const isMadeForClaim = volume.metadata?.name === `pvc-${claim.metadata?.uid}`;
  const onDisk = isMadeForClaim ? [COPY_FROM, ...WISHES] : WISHES;
  // Folders on a file server have no copies.
  const names = volume.spec?.nfs === undefined ? onDisk : [];
  const wanted: Readonly<Record<string, string>> = { ...wishes(claim, names), [VOLUME_CLAIM]: rememberClaim(claim) };
  if ([VOLUME_CLAIM, ...names].every((name) => annotationOf(volume, name) === wanted[name])) return volume;
  const others = Object.entries(volume.metadata?.annotations ?? {}).filter(([name]) => !names.includes(name));
  return { ...volume, metadata: { ...volume.metadata, annotations: { ...Object.fromEntries(others), ...wanted } } };
}

/** Why a claim that asks for copies will get none; undefined when it will, or asks for none. */
export function whyNoCopies(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
  nowMs: number,
): string | undefined {
  const schedule = annotationOf(claim, COPY_SCHEDULE);
  if (schedule === undefined) return undefined;
  return scheduleProblem(schedule, nowMs) ?? (volume === undefined ? undefined : whyNotCopied(volume));
}

/** Why no board can copy the volume; undefined when one can. */
export function whyNotCopied(volume: PersistentVolume): string | undefined {
  const { metadata, spec } = volume;
  if (isMirrored(volume)) return undefined;
  if (spec?.local !== undefined && metadata?.labels?.[VOLUME_NODE] !== undefined) return undefined;
  return `Bramble copies only folders on a board's disk, and volume ${metadata?.name} is none`;
}

/** The size that a bound claim asks for beyond what its volume has; undefined when that is enough. */
export function growth(claim: PersistentVolumeClaim, volume: PersistentVolume): string | number | undefined {
  const wanted = requestedSize(claim);
  return compareQuantity(wanted, sizeOf(volume)) > 0 ? wanted : undefined;
}

/** Bytes that new claims may still ask for. */
export function freeBytes(disk: VolumeDisk, volumes: readonly PersistentVolume[]): number {
  // A board also looks after folders that are on a file server.
  const here = volumes.filter((volume) => volume.spec?.local !== undefined || isMirrored(volume));
  return Math.max(0, disk.bytes - here.reduce((sum, volume) => sum + parseUnits(sizeOf(volume)), 0));
}

/** Bytes that the board has not yet promised to volumes of either class. */
export function freeOn(node: Node, volumes: readonly PersistentVolume[]): number {
  const [disk, board = ''] = [parseVolumeDisk(annotationOf(node, NODE_DISK)), node.metadata?.name];
  const isHere = (volume: PersistentVolume): boolean =>
    volume.metadata?.labels?.[VOLUME_NODE] === board || copyBoards(volume).includes(board);
  return disk === undefined ? 0 : freeBytes(disk, volumes.filter(isHere));
}

/** The board with the most room of those that are up and have enough; one that is closed to ordinary pods only if no other has. */
export function roomiest(all: readonly Node[], volumes: readonly PersistentVolume[], bytes: number): Node | undefined {
  const places = all.flatMap((node) => {
    const free = freeOn(node, volumes);
    const isClosed = isClosedToPods(node);
    return free < bytes || free === 0 || !isConditionTrue(node, 'Ready') ? [] : [{ node, free, isClosed }];
  });
  return places.toSorted((a, b) => Number(a.isClosed) - Number(b.isClosed) || b.free - a.free)[0]?.node;
}

/** Whether the board is cordoned, or has a taint that keeps ordinary pods away. */
export function isClosedToPods({ spec }: Node): boolean {
  return spec?.unschedulable === true || (spec?.taints ?? []).some(({ effect }) => effect !== 'PreferNoSchedule');
}

/** The one node that has the volume; undefined when several reach it. */
export function homeOf({ spec }: PersistentVolume): string | undefined {
  const [term, ...others] = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const place = term?.matchExpressions?.find(({ key, operator }) => key === HOSTNAME && operator === 'In');
  return others.length === 0 && place?.values?.length === 1 ? place.values[0] : undefined;
}

/** Whether the board is without the disk of its volume: it has a new card, or a data disk is not mounted. */
export function isDiskLost(volume: PersistentVolume, node: Node | undefined): boolean {
  const disk = parseVolumeDisk(node && annotationOf(node, NODE_DISK));
  // A board that has got a better disk still has the volumes of the old one, and says of none that its folder is missing.
  const hasNoFolder = copyReportOf(node, volume.metadata?.name ?? '').noFolder !== undefined;
  return hasNoFolder && disk !== undefined && disk.id !== annotationOf(volume, VOLUME_DISK);
}
