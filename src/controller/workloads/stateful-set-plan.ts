import { isDeleting } from '../../api/object-facts.ts';
import type { ControllerRevision, Pod, StatefulSet, StatefulSetStatus } from '../../api/objects.ts';
import { isPodReady, isPodTerminal, untilAvailableMs } from '../../api/pod-facts.ts';
import { REVISION_LABEL } from './revision-rules.ts';
import { withoutZeros } from './without-zeros.ts';

/** A pod that a set lacks. */
export interface MissingPod {
  readonly ordinal: number;
  /** The revision that it is to be of. */
  readonly revision: ControllerRevision;
}

/** What to do in one sync. In order, with one pod at a time, unless the set's pods are managed in parallel. */
export interface StatefulSetPlan {
  readonly create: readonly MissingPod[];
  readonly delete: readonly Pod[];
  /** Pods whose labels and claims are to be looked at: those that were reached. */
  readonly tend: readonly Pod[];
}

/** What a plan is made by. */
export interface StatefulSetState {
  readonly set: StatefulSet;
  readonly pods: readonly Pod[];
  /** The revision that a rollout comes from, and the one it goes to; the same when there is none. */
  readonly current: ControllerRevision;
  readonly update: ControllerRevision;
  readonly nowMs: number;
  /** False while pods fail as soon as they are made: what has failed is left as it is, and nothing is made. */
  readonly mayReplace: boolean;
}

/** The number at the end of a pod's name; undefined when it is no pod of the set's naming. */
export function ordinalOf(set: StatefulSet, pod: Pod): number | undefined {
  const match = /^(.*)-([0-9]+)$/.exec(pod.metadata?.name ?? '');
  return match === null || match[1] !== set.metadata?.name ? undefined : Number(match[2]);
}

/** The first ordinal, and the one after the last. */
export function ordinalsOf({ spec }: StatefulSet): { readonly start: number; readonly end: number } {
  const start = spec?.ordinals?.start ?? 0;
  return { start, end: start + (spec?.replicas ?? 1) };
}

/**
 * What to change so that the pods are what the set asks for (pkg/controller/statefulset). In order: each pod must be
 * available before the next is made, before the last surplus one goes, and before the next is replaced by a new revision.
 */
export function planStatefulSet(state: StatefulSetState): StatefulSetPlan {
  const { set } = state;
  const plan: Plan = { create: [], delete: [], tend: [] };
  if (isDeleting(set)) return plan;
  const { start, end } = ordinalsOf(set);
  const byOrdinal = new Map(state.pods.map((pod) => [ordinalOf(set, pod), pod]));
  const replicas = Array.from({ length: end - start }, (_, index) => byOrdinal.get(start + index));
  const condemned = [...byOrdinal]
    .filter((entry): entry is [number, Pod] => entry[0] !== undefined && (entry[0] < start || entry[0] >= end))
    .sort(([a], [b]) => b - a)
    .map(([, pod]) => pod);
  const isOrdered = set.spec?.podManagementPolicy !== 'Parallel';
  if (keepReplicas(state, replicas, plan) && isOrdered) return plan;
  plan.tend.push(...condemned);
  if (removeCondemned(state, { replicas, condemned }, plan) && isOrdered) return plan;
  if (set.spec?.updateStrategy?.type !== 'OnDelete') rollOut(state, replicas, plan);
  return plan;
}

interface Plan {
  readonly create: MissingPod[];
  readonly delete: Pod[];
  readonly tend: Pod[];
}

type Replicas = readonly (Pod | undefined)[];

/** Makes what is missing and replaces what has ended. True when the rest has to wait for it. */
function keepReplicas(state: StatefulSetState, replicas: Replicas, plan: Plan): boolean {
  const isOrdered = state.set.spec?.podManagementPolicy !== 'Parallel';
  for (const [index, pod] of replicas.entries()) {
    if (pod === undefined) {
      const ordinal = ordinalsOf(state.set).start + index;
      if (state.mayReplace) plan.create.push({ ordinal, revision: revisionFor(state, ordinal) });
    } else if (isPodTerminal(pod)) {
      if (!isDeleting(pod) && state.mayReplace) plan.delete.push(pod);
    } else {
      plan.tend.push(pod);
      if (isAvailable(state, pod)) continue;
    }
    if (isOrdered) return true;
  }
  return false;
}

/** Deletes pods beyond the replicas, the last first. True when the rest has to wait for it. */
function removeCondemned(
  state: StatefulSetState,
  { replicas, condemned }: { readonly replicas: Replicas; readonly condemned: readonly Pod[] },
  plan: Plan,
): boolean {
  const isOrdered = state.set.spec?.podManagementPolicy !== 'Parallel';
  const isBroken = (pod: Pod | undefined): boolean => pod === undefined || !isAvailable(state, pod);
  // One that is not available may go only when nothing before it is in the same state.
  const firstBroken = replicas.some(isBroken) ? undefined : condemned.findLast(isBroken);
  for (const pod of condemned) {
    if (!isDeleting(pod) && (!isOrdered || !isBroken(pod) || pod === firstBroken)) plan.delete.push(pod);
    if (isOrdered) return true;
  }
  return false;
}

/**
 * Deletes pods of other revisions, the last first, as far as partition and maxUnavailable allow. Under the policy Parallel,
 * an old pod that serves nobody goes regardless: else a bad revision could not be taken back.
 */
function rollOut(state: StatefulSetState, replicas: Replicas, plan: Plan): void {
  const { podManagementPolicy, updateStrategy } = state.set.spec ?? {};
  const { partition = 0, maxUnavailable = 1 } = updateStrategy?.rollingUpdate ?? {};
  const isBroken = (pod: Pod | undefined): boolean => pod === undefined || !isAvailable(state, pod);
  const isOld = (pod: Pod): boolean => pod.metadata?.labels?.[REVISION_LABEL] !== state.update.metadata?.name;
  let free = unavailableMax(maxUnavailable, replicas.length) - replicas.filter(isBroken).length;
  for (const pod of replicas.slice(partition).toReversed()) {
    if (pod === undefined || !isOld(pod) || isDeleting(pod) || plan.delete.includes(pod)) continue;
    if (podManagementPolicy === 'Parallel' && isBroken(pod)) plan.delete.push(pod);
    else if (free > 0) {
      plan.delete.push(pod);
      free -= 1;
    }
  }
}

/** A number or percentage of the replicas, rounded down; at least one, or a rollout could never begin. */
function unavailableMax(value: number | string, replicas: number): number {
  return Math.max(1, typeof value === 'number' ? value : Math.floor((Number.parseInt(value, 10) * replicas) / 100));
}

/** Below the partition pods stay, and come back, as they were. */
function revisionFor({ set, current, update }: StatefulSetState, ordinal: number): ControllerRevision {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  if (type !== 'RollingUpdate') return update;
  const kept = rollingUpdate === undefined ? (set.status?.currentReplicas ?? 0) : (rollingUpdate.partition ?? 0);
  return ordinal < ordinalsOf(set).start + kept ? current : update;
}

function isAvailable({ set, nowMs }: StatefulSetState, pod: Pod): boolean {
  return (
    !isDeleting(pod) &&
    pod.status?.phase === 'Running' &&
    untilAvailableMs(pod, set.spec?.minReadySeconds ?? 0, nowMs) === 0
  );
}

/** The status that fits the pods, and in how long it may change by time alone (minReadySeconds). */
export function statefulSetStatus(
  { set, pods, current, update, nowMs }: StatefulSetState,
  collisionCount: number,
): { readonly status: StatefulSetStatus; readonly againInMs: number | undefined } {
  const replicas = set.spec?.replicas ?? 1;
  const ready = pods.filter((pod) => pod.status?.phase === 'Running' && isPodReady(pod));
  const waits = ready.map((pod) => untilAvailableMs(pod, set.spec?.minReadySeconds ?? 0, nowMs) ?? 0);
  const countOf = ({ metadata }: ControllerRevision): number =>
    pods.filter((pod) => !isDeleting(pod) && pod.metadata?.labels?.[REVISION_LABEL] === metadata?.name).length;
  const updatedReplicas = countOf(update);
  const isComplete =
    set.spec?.updateStrategy?.type === 'RollingUpdate' &&
    [updatedReplicas, ready.length, pods.length].every((count) => count === replicas);
  const currentReplicas = isComplete ? updatedReplicas : countOf(current);
  const pending = waits.filter((wait) => wait > 0);
  return {
    status: {
      observedGeneration: set.metadata?.generation ?? 0,
      replicas: pods.length,
      ...withoutZeros({ readyReplicas: ready.length, currentReplicas, updatedReplicas }),
      currentRevision: (isComplete ? update : current).metadata?.name ?? '',
      updateRevision: update.metadata?.name ?? '',
      collisionCount,
      availableReplicas: waits.filter((wait) => wait === 0).length,
    },
    againInMs: pending.length === 0 ? undefined : Math.min(...pending),
  };
}
