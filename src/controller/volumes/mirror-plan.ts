import { conditionOf, isConditionTrue } from '../../api/condition.ts';
import { NODE_DISK, parseVolumeDisk } from '../../api/local-volume.ts';
import { freeBytes } from '../../api/local-volume-plan.ts';
import {
  boardsWith,
  copyLabel,
  copyOn,
  MIRROR_FINALIZER,
  MIRROR_PROVISIONER,
  type MirrorCopy,
  type MirrorRecord,
  recordOf,
  withRecord,
} from '../../api/mirror-record.ts';
import { giveUp, place, release, remove, type SeenRecord, type Verdict } from '../../api/mirror-rules.ts';
import { controllerRefOf, isDeleting } from '../../api/object-facts.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod, StorageClass } from '../../api/objects.ts';
import {
  annotationOf,
  classOfClaim,
  PROVISIONED_BY,
  referenceToClaim,
  requestedSize,
} from '../../api/persistent-volume.ts';
import { mayRunOn } from '../../api/placement-rules.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { parseUnits } from '../../api/quantity.ts';
import { isFencedByMirrors } from '../../api/sole-pod.ts';
import { COPY_FROM } from '../../api/volume-copies.ts';
import { BY_NODE } from './provisioned-volumes.ts';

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

/** A board that restarts is back sooner; its copy then gets only what changed. */
const AWAY_MS = 10 * 60_000;
/** A copy on a running board that is still not repaired after this has a failing or full disk. */
const UNREPAIRED_MS = 2 * 3_600_000;
/** A template that names the wrong board must not be run through again and again. */
const STRANDED_MS = 60_000;

/** Boards that are up and have room for a copy, the best first: beside the pod's other volumes, open to the pod, roomy. */
function spotsFor(bytes: number, facts: MirrorFacts): readonly Spot[] {
  const spots = facts.nodes.flatMap((node) => {
    const board = node.metadata?.name ?? '';
    const disk = parseVolumeDisk(annotationOf(node, NODE_DISK));
    const free = freeOn(node, facts.volumes);
    if (disk === undefined || free < bytes || !isConditionTrue(node, 'Ready')) return [];
    const siblings = facts.siblings.filter(({ metadata }) => metadata?.labels?.[copyLabel(board)] !== undefined).length;
    const isClosed = (node.spec?.taints ?? []).some(({ effect }) => effect !== 'PreferNoSchedule');
    const isOpen = !isClosed && facts.users.every((pod) => mayRunOn(pod, [], node));
    return [{ spot: { board, disk: disk.id, path: disk.path }, siblings, isOpen, free }];
  });
  spots.sort((a, b) => b.siblings - a.siblings || Number(b.isOpen) - Number(a.isOpen) || b.free - a.free);
  return spots.map(({ spot }) => spot);
}

/** Bytes that the board has not yet promised to volumes of either class. */
export function freeOn(node: Node, volumes: readonly PersistentVolume[]): number {
  const disk = parseVolumeDisk(annotationOf(node, NODE_DISK));
  const here = volumes.filter((volume) => BY_NODE.node(volume).includes(node.metadata?.name ?? ''));
  return disk === undefined ? 0 : freeBytes(disk, here);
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
  if ((spec?.dataSourceRef ?? spec?.dataSource ?? annotationOf(claim, COPY_FROM)) !== undefined)
    return `a volume of this class begins empty: dataSource and ${COPY_FROM} are not supported`;
  const [wanted, storage] = [Number(count), requestedSize(claim)];
  const spots = spotsFor(parseUnits(storage), facts).toSorted(
    (a, b) => Number(b.board === chosen) - Number(a.board === chosen),
  );
  if (facts.nodes.length < wanted)
    return `${wanted} copies take ${wanted} boards, and this shelf has ${facts.nodes.length}`;
  if (spots.length < wanted)
    return `${wanted} running boards must have ${storage} free, and ${spots.length === 0 ? 'none has' : `only ${spots.map(({ board }) => board).join(' and ')} can`}`;
  const name = `pvc-${metadata?.uid}`;
  const volume: PersistentVolume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { [PROVISIONED_BY]: MIRROR_PROVISIONER }, finalizers: [MIRROR_FINALIZER] },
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
  const copies = spots.slice(0, wanted).map((spot) => ({ ...spot, state: 'partial' as const }));
  return withRecord(volume, { epoch: Number(metadata?.resourceVersion), content: 'blank', bytes: 0, wanted, copies });
}

/** The controller's next change to a record; undefined when there is none. */
export function nextRecord(seen: SeenRecord, bytes: number, facts: MirrorFacts): MirrorRecord | undefined {
  const { record } = seen;
  const { writer } = record;
  const nodeOf = (board: string): Node | undefined => facts.nodes.find(({ metadata }) => metadata?.name === board);
  const isAway = (board: string): boolean => isLost(nodeOf(board)) && lostForMs(nodeOf(board), facts.nowMs) >= AWAY_MS;
  const kept = boardsWith(record, 'fresh', 'stale', 'partial');
  const isHopeless = (board: string): boolean =>
    facts.nowMs - Date.parse(copyOn(record, board)?.staleSince ?? '') >= UNREPAIRED_MS;
  const present = kept.filter((board) => !isAway(board) && !isHopeless(board));
  const fresh = boardsWith(record, 'fresh').filter((board) => !isLost(nodeOf(board)));
  const steps: Verdict[] = [];

  const isInUse = (board: string): boolean =>
    facts.users.some((pod) => pod.spec?.nodeName === board && !isDeleting(pod) && !isPodTerminal(pod));
  if (writer !== undefined && isLost(nodeOf(writer.board)) && !isInUse(writer.board) && fresh.length > 0)
    steps.push(release(seen, writer, 'unclean'));
  for (const { board } of record.copies) if (nodeOf(board) === undefined) steps.push(remove(seen, board));
  // The old copy stays until its successor is fresh.
  if (fresh.length >= record.wanted && kept.length > record.wanted) {
    const spare = [...kept.filter((board) => !fresh.includes(board)), ...fresh.toReversed()];
    steps.push(...spare.filter((board) => !isInUse(board)).map((board) => giveUp(seen, board, 'retired')));
  }
  if (present.length < record.wanted && fresh.length > 0)
    steps.push(...spotsFor(bytes, facts).map((spot) => place(seen, spot)));
  return steps.find((step) => typeof step === 'object');
}

/**
 * Whether a pod that is being deleted from a lost board may be forgotten at once, so that its successor starts: it can
 * commit nothing any more, because all that it shares with a successor is mirrored and taken from its board.
 *
 * @param claimed the volumes of all its claims, undefined for one that is not known
 */
export function isFencedOff(
  pod: Pod,
  node: Node | undefined,
  claimed: readonly (PersistentVolume | undefined)[],
): boolean {
  const board = pod.spec?.nodeName;
  const volumes = claimed.filter((volume) => volume !== undefined);
  if (board === undefined || !isDeleting(pod) || !isLost(node)) return false;
  const isTaken = (record: MirrorRecord | undefined): boolean =>
    record !== undefined &&
    record.writer?.board !== board &&
    boardsWith(record, 'fresh').some((other) => other !== board);
  return volumes.length === claimed.length && isFencedByMirrors(pod, volumes) && volumes.map(recordOf).every(isTaken);
}

/** Whether the pod waits on a board whose copy has gone since it was scheduled, and has an owner that would make a new pod. */
export function isStranded(pod: Pod, record: MirrorRecord, nowMs: number): boolean {
  const board = pod.spec?.nodeName;
  if (board === undefined || isDeleting(pod) || pod.status?.phase !== 'Pending') return false;
  const isOld = nowMs - Date.parse(pod.metadata?.creationTimestamp ?? '') >= STRANDED_MS;
  const owner = controllerRefOf(pod)?.kind;
  const isReplaced = owner === 'ReplicaSet' || owner === 'StatefulSet';
  return isOld && isReplaced && (copyOn(record, board)?.state ?? 'retired') === 'retired';
}

/** Whether the board is silent or removed. One that says "not ready" still closes its volumes itself. */
function isLost(node: Node | undefined): boolean {
  return node === undefined || conditionOf(node, 'Ready')?.status === 'Unknown';
}

function lostForMs(node: Node | undefined, nowMs: number): number {
  return node === undefined ? Infinity : nowMs - Date.parse(conditionOf(node, 'Ready')?.lastTransitionTime ?? '');
}
