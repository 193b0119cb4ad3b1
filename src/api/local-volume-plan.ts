import { isConditionTrue } from './condition.ts';
import {
  FOLDER_FINALIZER,
  LOCAL_PROVISIONER,
  NODE_DISK,
  parseVolumeDisk,
  VOLUME_DISK,
  VOLUME_NODE,
  type VolumeDisk,
} from './local-volume.ts';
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
import { COPY_ASKED, COPY_FROM, COPY_SCHEDULE } from './volume-copies.ts';

const HOSTNAME = 'kubernetes.io/hostname';

interface LocalVolumeFacts {
  readonly claim: PersistentVolumeClaim;
  readonly storageClass: StorageClass;
  readonly node: Node;
  readonly disk: VolumeDisk;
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
  const plain = `${disk.path}/${namespace}_${name}`;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: `pvc-${uid}`,
      labels: { [VOLUME_NODE]: nodeName },
      annotations: {
        [PROVISIONED_BY]: LOCAL_PROVISIONER,
        [VOLUME_DISK]: disk.id,
        ...wishes(claim, [COPY_FROM, ...WISHES]),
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
      local: { path: taken.has(plain) ? `${plain}_${uid.slice(0, 8)}` : plain },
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

/** What boards have to know of a claim that they may not read. */
const WISHES = [COPY_SCHEDULE, COPY_ASKED];

function wishes(claim: PersistentVolumeClaim, names: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    names.flatMap((name) => {
      const value = annotationOf(claim, name);
      return value === undefined ? [] : [[name, value]];
    }),
  );
}

/** The volume with what its claim says of copies by now; itself when that is so. */
export function withWishes(volume: PersistentVolume, claim: PersistentVolumeClaim): PersistentVolume {
  const isSame = WISHES.every((name) => annotationOf(volume, name) === annotationOf(claim, name));
  if (isSame) return volume;
  const others = Object.entries(volume.metadata?.annotations ?? {}).filter(([name]) => !WISHES.includes(name));
  const annotations = { ...Object.fromEntries(others), ...wishes(claim, WISHES) };
  return { ...volume, metadata: { ...volume.metadata, annotations } };
}

/** The size that a bound claim asks for beyond what its volume has; undefined when that is enough. */
export function growth(claim: PersistentVolumeClaim, volume: PersistentVolume): string | number | undefined {
  const wanted = requestedSize(claim);
  return compareQuantity(wanted, sizeOf(volume)) > 0 ? wanted : undefined;
}

/** Bytes that new claims may still ask for. */
export function freeBytes(disk: VolumeDisk, volumes: readonly PersistentVolume[]): number {
  // A board also looks after folders that are on a file server.
  const here = volumes.filter(({ spec }) => spec?.local !== undefined);
  return Math.max(0, disk.bytes - here.reduce((sum, volume) => sum + parseUnits(sizeOf(volume)), 0));
}

/** The board with the most room of those that are up and have enough; one that is closed to ordinary pods only if no other has. */
export function roomiest(all: readonly Node[], volumes: readonly PersistentVolume[], bytes: number): Node | undefined {
  const places = all.flatMap((node) => {
    const disk = parseVolumeDisk(annotationOf(node, NODE_DISK));
    const here = volumes.filter(({ metadata }) => metadata?.labels?.[VOLUME_NODE] === node.metadata?.name);
    const free = disk === undefined ? 0 : freeBytes(disk, here);
    const isClosed = (node.spec?.taints ?? []).some(({ effect }) => effect !== 'PreferNoSchedule');
    return free < bytes || free === 0 || !isConditionTrue(node, 'Ready') ? [] : [{ node, free, isClosed }];
  });
  return places.toSorted((a, b) => Number(a.isClosed) - Number(b.isClosed) || b.free - a.free)[0]?.node;
}

/** The one node that has the volume; undefined when several reach it. */
export function homeOf({ spec }: PersistentVolume): string | undefined {
  const [term, ...others] = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const place = term?.matchExpressions?.find(({ key, operator }) => key === HOSTNAME && operator === 'In');
  return others.length === 0 && place?.values?.length === 1 ? place.values[0] : undefined;
}
