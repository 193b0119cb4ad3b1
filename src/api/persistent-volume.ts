import { isMirrored, isUsableOn } from './mirror-record.ts';
import { isDeleting } from './object-facts.ts';
import { matchesNodeSelector } from './node-selector.ts';
import type {
  KubeObject,
  ObjectReference,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  StorageClass,
} from './objects.ts';
import { compareQuantity } from './quantity.ts';
import { matchesLabels, selectorOf } from './selector.ts';
import { textOrder } from './text-order.ts';

/** Follows a claim's name in the `claimRef` of a volume that `bramble claim convert` is still filling, so that no claim gets it. */
export const CONVERTING = '.being-converted';

/** What binder, scheduler and kubelet must see alike in claims and volumes (component-helpers storage/volume). */

/** Annotations by which the parts that bind and provision talk to each other. */
export const BIND_COMPLETED = 'pv.kubernetes.io/bind-completed';
export const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
export const STORAGE_PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
export const BETA_STORAGE_PROVISIONER = 'volume.beta.kubernetes.io/storage-provisioner';
export const BETA_CLASS = 'volume.beta.kubernetes.io/storage-class';
const DEFAULT_CLASS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

/** The provisioner of classes whose volumes are made by hand. */
export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

/** The value of an annotation; undefined when it is absent. */
export function annotationOf({ metadata }: KubeObject, name: string): string | undefined {
  return metadata?.annotations?.[name];
}

/** The claim's class; empty when it wants a volume without one, or has not said. */
export function classOfClaim(claim: PersistentVolumeClaim): string {
  return annotationOf(claim, BETA_CLASS) ?? claim.spec?.storageClassName ?? '';
}

/** Whether the claim says which class it wants; the empty string counts. */
export function hasClass(claim: PersistentVolumeClaim): boolean {
  return annotationOf(claim, BETA_CLASS) !== undefined || claim.spec?.storageClassName !== undefined;
}

/** The volume's class; empty when it has none. */
export function classOfVolume(volume: PersistentVolume): string {
  return annotationOf(volume, BETA_CLASS) ?? volume.spec?.storageClassName ?? '';
}

/** Whether claims without a class get this one. */
export function isDefaultClass(one: StorageClass): boolean {
  return DEFAULT_CLASS.some((name) => annotationOf(one, name) === 'true');
}

/** The class that claims without one get: the newest of those marked as default. */
export function defaultClassOf(classes: readonly StorageClass[]): StorageClass | undefined {
  const created = ({ metadata }: StorageClass): string => metadata?.creationTimestamp ?? '';
  const name = ({ metadata }: StorageClass): string => metadata?.name ?? '';
  return classes
    .filter(isDefaultClass)
    .toSorted((a, b) => textOrder(created(b), created(a)) || textOrder(name(a), name(b)))[0];
}

/** Bytes that the claim asks for, as a quantity. */
export function requestedSize(claim: PersistentVolumeClaim): string | number {
  return claim.spec?.resources?.requests?.['storage'] ?? 0;
}

/** The volume's size, as a quantity. */
export function sizeOf(volume: PersistentVolume): string | number {
  return volume.spec?.capacity?.['storage'] ?? 0;
}

/** Whether the volume is bound to this claim, or kept for one of its name. */
export function isBoundTo(volume: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean {
  const claim = volume.spec?.claimRef;
  if (claim === undefined || claim.name !== metadata?.name || claim.namespace !== metadata?.namespace) return false;
  return !claim.uid || claim.uid === metadata?.uid;
}

/** Whether one is a block device and the other a file system. */
export function modesDiffer(claim: PersistentVolumeClaim, volume: PersistentVolume): boolean {
  return (claim.spec?.volumeMode ?? 'Filesystem') !== (volume.spec?.volumeMode ?? 'Filesystem');
}

/** Whether the volume can be mounted in every way that the claim asks for. */
function hasAccessModes(claim: PersistentVolumeClaim, volume: PersistentVolume): boolean {
  const offered = volume.spec?.accessModes ?? [];
  return (claim.spec?.accessModes ?? []).every((mode) => offered.includes(mode));
}

/** Whether the volume can be reached from a node. */
export function fitsNode(volume: PersistentVolume, node: NodePlace): boolean {
  if (isMirrored(volume)) return isUsableOn(volume, node.name);
  const required = volume.spec?.nodeAffinity?.required;
  return required === undefined || matchesNodeSelector(required, node);
}

/** A node as far as volumes care. */
export interface NodePlace {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

interface Search {
  /** Scheduler: only volumes that this node reaches. */
  readonly node?: NodePlace;
  /** Names of volumes that other claims of the pod get. */
  readonly taken?: ReadonlySet<string>;
  /** Binder: leaves unbound volumes to the scheduler, which knows where the pod goes. */
  readonly isDelayed?: boolean;
}

/** The volume kept for the claim, else the smallest that fits it (FindMatchingVolume); undefined when there is none. */
export function findVolume(
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[],
  { node, taken, isDelayed = false }: Search = {},
): PersistentVolume | undefined {
  const candidates = volumes.filter(
    (volume) =>
      taken?.has(volume.metadata?.name ?? '') !== true &&
      (volume.spec?.claimRef === undefined || isBoundTo(volume, claim)) &&
      compareQuantity(sizeOf(volume), requestedSize(claim)) >= 0 &&
      !modesDiffer(claim, volume) &&
      attributesOf(claim) === attributesOf(volume) &&
      !isDeleting(volume),
  );
  const reachable = (volume: PersistentVolume): boolean => node === undefined || fitsNode(volume, node);
  const kept = candidates.find(
    (volume) => isBoundTo(volume, claim) && (node !== undefined || hasAccessModes(claim, volume)),
  );
  if (kept !== undefined) return reachable(kept) ? kept : undefined;
  if (isDelayed) return undefined;
  const selector = selectorOf(claim.spec?.selector);
  const modes = (volume: PersistentVolume): number => volume.spec?.accessModes?.length ?? 0;
  return candidates
    .filter(
      (volume) =>
        volume.status?.phase === 'Available' &&
        (selector === null || matchesLabels(selector, volume.metadata?.labels)) &&
        classOfVolume(volume) === classOfClaim(claim) &&
        hasAccessModes(claim, volume) &&
        reachable(volume),
    )
    .toSorted((a, b) => (node === undefined ? modes(a) - modes(b) : 0) || compareQuantity(sizeOf(a), sizeOf(b)))[0];
}

function attributesOf({ spec }: PersistentVolume | PersistentVolumeClaim): string {
  return spec?.volumeAttributesClassName ?? '';
}

/** Why a volume that a claim names cannot be its own (checkVolumeSatisfyClaim); undefined when it can. */
export function mismatch(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  if (isDeleting(volume)) return `the volume is marked for deletion "${volume.metadata?.name ?? ''}"`;
  if (compareQuantity(sizeOf(volume), requestedSize(claim)) < 0) return 'requested PV is too small';
  if (classOfVolume(volume) !== classOfClaim(claim)) return 'storageClassName does not match';
  if (attributesOf(volume) !== attributesOf(claim)) return 'volumeAttributesClassName does not match';
  if (modesDiffer(claim, volume)) return 'incompatible volumeMode';
  return hasAccessModes(claim, volume) ? undefined : 'incompatible accessMode';
}

/** The volume with the claim's name in it, to be written; undefined when it has it already (GetBindVolumeToClaim). */
export function boundVolume(volume: PersistentVolume, claim: PersistentVolumeClaim): PersistentVolume | undefined {
  const isOurs = !isBoundTo(volume, claim) && annotationOf(volume, BOUND_BY_CONTROLLER) === undefined;
  if (!isOurs && volume.spec?.claimRef?.uid === claim.metadata?.uid) return undefined;
  const annotations = { ...volume.metadata?.annotations, ...(isOurs ? { [BOUND_BY_CONTROLLER]: 'yes' } : {}) };
  return {
    ...volume,
    metadata: { ...volume.metadata, ...(Object.keys(annotations).length === 0 ? {} : { annotations }) },
    spec: { ...volume.spec, claimRef: referenceToClaim(claim) },
  };
}

/** The claim as volumes name it. */
export function referenceToClaim({ metadata }: PersistentVolumeClaim): ObjectReference {
  const { namespace = '', name = '', uid = '', resourceVersion = '' } = metadata ?? {};
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid, resourceVersion };
}

/** Names of the claims that a pod's volumes use, by volume; an ephemeral volume's claim is named after pod and volume. */
export function claimNamesOf({ metadata, spec }: Pod): ReadonlyMap<string, string> {
  const names = (spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }): [string, string][] => {
    if (persistentVolumeClaim !== undefined) return [[name, persistentVolumeClaim.claimName]];
    return ephemeral === undefined ? [] : [[name, `${metadata?.name ?? ''}-${name}`]];
  });
  return new Map(names);
}
