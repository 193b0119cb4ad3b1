import { conditionOf } from '../../api/condition.ts';
import { boardsWith, copyOn, leaving, type MirrorRecord, recordOf } from '../../api/mirror-record.ts';
import { giveUp, place, release, remove, type SeenRecord, type Verdict } from '../../api/mirror-rules.ts';
import { type MirrorFacts, spotsFor, suitsUsers } from '../../api/mirror-volume-plan.ts';
import { controllerRefOf, isDeleting } from '../../api/object-facts.ts';
import type { Node, PersistentVolume, Pod } from '../../api/objects.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { isFencedByMirrors } from '../../api/sole-pod.ts';

/** A board that restarts is back sooner; its copy then gets only what changed. */
const AWAY_MS = 10 * 60_000;
/** A copy on a running board that is still not repaired after this has a failing or full disk. */
const UNREPAIRED_MS = 2 * 3_600_000;
/** A template that names the wrong board must not be run through again and again. */
const STRANDED_MS = 60_000;

/** The controller's next change to a record; undefined when there is none. */
export function nextRecord(seen: SeenRecord, bytes: number, facts: MirrorFacts): MirrorRecord | undefined {
  const { record } = seen;
  const { writer } = record;
  const nodeOf = (board: string): Node | undefined => facts.nodes.find(({ metadata }) => metadata?.name === board);
  const isAway = (board: string): boolean => isLost(nodeOf(board)) && lostForMs(nodeOf(board), facts.nowMs) >= AWAY_MS;
  const kept = boardsWith(record, 'fresh', 'stale', 'partial');
  const isHopeless = (board: string): boolean =>
    facts.nowMs - Date.parse(copyOn(record, board)?.staleSince ?? '') >= UNREPAIRED_MS;
  const stays = (board: string): boolean => copyOn(record, board)?.isLeaving !== true;
  const present = kept.filter((board) => stays(board) && !isAway(board) && !isHopeless(board));
  const fresh = boardsWith(record, 'fresh').filter((board) => !isLost(nodeOf(board)));
  const steps: Verdict[] = [];

  const isInUse = (board: string): boolean =>
    facts.users.some((pod) => pod.spec?.nodeName === board && !isDeleting(pod) && !isPodTerminal(pod));
  if (writer !== undefined && isLost(nodeOf(writer.board)) && !isInUse(writer.board) && fresh.length > 0)
    steps.push(release(seen, writer, 'unclean'));
  for (const { board } of record.copies) if (nodeOf(board) === undefined) steps.push(remove(seen, board));
  // The old copy stays until its successor is fresh.
  const good = fresh.filter(stays);
  if (good.length >= record.wanted) {
    const spare = [
      ...kept.filter((board) => !good.includes(board)),
      ...(good.length > record.wanted ? good.toReversed() : []),
    ];
    steps.push(...spare.filter((board) => !isInUse(board)).map((board) => giveUp(seen, board, 'retired')));
  }
  if (present.length < record.wanted && fresh.length > 0)
    steps.push(...spotsFor(bytes, facts).map((spot) => place(seen, spot)));
  if (good.length === record.copies.length) steps.push(...movesToSuitedBoard(seen, bytes, facts));
  return steps.find((step) => typeof step === 'object');
}

/**
 * A copy that was placed while a worker was away may lie where the pod cannot run, as on a control board. It keeps the data, but the pod
 * could not start beside it. Such a copy moves once a board that suits the pod is open.
 */
function movesToSuitedBoard(seen: SeenRecord, bytes: number, facts: MirrorFacts): readonly Verdict[] {
  const { copies, writer } = seen.record;
  const suited = facts.nodes.filter((node) => suitsUsers(node, facts));
  const others = copies.filter(({ board }) => board !== writer?.board);
  const from = others.find(({ isChosen }) => isChosen !== true)?.board;
  const canTakeOver = suited.some(({ metadata }) => others.some(({ board }) => board === metadata?.name));
  if (writer === undefined || from === undefined || canTakeOver) return [];
  // A cordoned board may be on its way out of the cluster.
  const nodes = suited.filter(({ spec }) => spec?.unschedulable !== true);
  return spotsFor(bytes, { ...facts, nodes }).map((spot) =>
    place({ ...seen, record: leaving(seen.record, from) }, spot),
  );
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
