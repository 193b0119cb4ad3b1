import { isDeleting } from '../../api/object-facts.ts';
import type { DaemonSet, DaemonSetStatus, Node, Pod } from '../../api/objects.ts';
import { isPodReady, isPodTerminal, untilAvailableMs } from '../../api/pod-facts.ts';
import { fitOf, isUpdated, type NodeFit, targetNodeOf } from './daemon-set-rules.ts';
import { withoutZeros } from './without-zeros.ts';

/** Nodes that get a pod, and pods that go. */
export interface DaemonSetPlan {
  readonly create: readonly string[];
  readonly delete: readonly Pod[];
}

/** What a plan is made by. */
export interface DaemonSetState {
  readonly set: DaemonSet;
  readonly nodes: readonly Node[];
  readonly pods: readonly Pod[];
  /** Label of the pods of the present template. */
  readonly hash: string;
  readonly nowMs: number;
  /** Whether pods fail on that Node as soon as they are made: what has failed is left there for now. */
  readonly isBackedOff: (node: string) => boolean;
}

/** A Node with the set's pods on it, oldest first. */
interface Place {
  readonly name: string;
  readonly fit: NodeFit;
  readonly pods: readonly Pod[];
}

/** One pod on each Node that fits; then, if nothing is left to do for that, the next step of a rollout. */
export function planDaemonSet(state: DaemonSetState): DaemonSetPlan {
  if (isDeleting(state.set)) return { create: [], delete: [] };
  const places = placesOf(state);
  const kept = keepRunning(state, places);
  if (kept.create.length + kept.delete.length > 0) return kept;
  if (state.set.spec?.updateStrategy?.type === 'OnDelete') return kept;
  const { maxSurge } = limitsOf(state.set, places);
  return maxSurge > 0 ? surge(state, places) : replace(state, places);
}

function placesOf({ set, nodes, pods }: DaemonSetState): readonly Place[] {
  const left = pods.filter((pod) => !(isPodTerminal(pod) && isDeleting(pod))); // such a one only waits to be collected
  const byNode = Map.groupBy(left, (pod) => targetNodeOf(pod) ?? '');
  return nodes.map((node) => {
    const name = node.metadata?.name ?? '';
    return { name, fit: fitOf(set, node), pods: byNode.get(name)?.sort(boundAndOldestFirst) ?? [] };
  });
}

function boundAndOldestFirst(a: Pod, b: Pod): number {
  const rank = ({ spec, metadata }: Pod): string =>
    `${spec?.nodeName === undefined ? 1 : 0}${metadata?.creationTimestamp}${metadata?.name}`;
  return rank(a) < rank(b) ? -1 : 1;
}

function keepRunning(state: DaemonSetState, places: readonly Place[]): DaemonSetPlan {
  const plan = { create: [] as string[], delete: [] as Pod[] };
  const { maxSurge } = limitsOf(state.set, places);
  for (const place of places) {
    const staying = place.pods.filter((pod) => !isDeleting(pod));
    const running = staying.filter((pod) => !isPodTerminal(pod));
    if (!place.fit.mayStay) plan.delete.push(...staying);
    else if (place.pods.length === 0) {
      if (place.fit.shouldRun && !state.isBackedOff(place.name)) plan.create.push(place.name);
    } else {
      const ended = staying.filter(isPodTerminal);
      if (!state.isBackedOff(place.name)) plan.delete.push(...ended);
      if (maxSurge === 0) plan.delete.push(...running.slice(1));
      else if (running.length === 0 && place.fit.shouldRun && ended.length === 0) plan.create.push(place.name);
      else plan.delete.push(...surplusOf(state, running));
    }
  }
  plan.delete.push(...withoutNode(state));
  return plan;
}

/** While surging, a Node may have two: an old one that is ready, and a new one that is not yet. */
function surplusOf(state: DaemonSetState, running: readonly Pod[]): readonly Pod[] {
  const isNew = (pod: Pod): boolean => isUpdated(state.set, pod, state.hash);
  const newPod = running.find(isNew);
  const oldPod = running.find((pod) => !isNew(pod));
  const surplus = running.filter((pod) => pod !== newPod && pod !== oldPod);
  if (newPod === undefined || oldPod === undefined) return surplus;
  return !isPodReady(oldPod) || isAvailable(state, newPod) ? [...surplus, oldPod] : surplus;
}

/** Pods for Nodes that are gone: never to be bound, so that nobody else will end them. */
function withoutNode({ nodes, pods }: DaemonSetState): readonly Pod[] {
  const names = new Set(nodes.map(({ metadata }) => metadata?.name));
  return pods.filter(
    (pod) => (pod.spec?.nodeName ?? '') === '' && !isDeleting(pod) && !names.has(targetNodeOf(pod) ?? ''),
  );
}

/** Old pods go, as many at a time as may be unavailable, and keepRunning() makes new ones in their place. */
function replace(state: DaemonSetState, places: readonly Place[]): DaemonSetPlan {
  const { maxUnavailable } = limitsOf(state.set, places);
  const broken: Pod[] = [];
  const candidates: Pod[] = [];
  let unavailable = 0;
  for (const { fit, pods } of places) {
    if (!fit.shouldRun && pods.length === 0) continue;
    const [pod, other] = pods.filter((one) => !isDeleting(one));
    const isOld = pod !== undefined && !isUpdated(state.set, pod, state.hash);
    if (pod === undefined || other !== undefined || !isAvailable(state, pod)) unavailable += 1;
    if (pod === undefined || other !== undefined || !isOld) continue;
    (isAvailable(state, pod) ? candidates : broken).push(pod);
  }
  return { create: [], delete: [...broken, ...candidates.slice(0, Math.max(0, maxUnavailable - unavailable))] };
}

/** New pods come beside old ones, which go when the new ones are available. */
function surge(state: DaemonSetState, places: readonly Place[]): DaemonSetPlan {
  const { maxSurge, desired } = limitsOf(state.set, places);
  const plan = { create: [] as string[], delete: [] as Pod[] };
  const candidates: string[] = [];
  const misplaced: Pod[] = [];
  let [surging, available] = [0, 0];
  for (const { name, fit, pods } of places) {
    const staying = pods.filter((pod) => !isDeleting(pod));
    const newPod = staying.find((pod) => isUpdated(state.set, pod, state.hash));
    const oldPod = staying.find((pod) => !isUpdated(state.set, pod, state.hash));
    const shown = oldPod ?? newPod;
    if (shown !== undefined && isAvailable(state, shown)) available += 1;
    if (oldPod === undefined) continue;
    if (newPod !== undefined) {
      if (isAvailable(state, newPod)) plan.delete.push(oldPod);
      else surging += 1;
    } else if (!fit.shouldRun) (isAvailable(state, oldPod) ? misplaced : plan.delete).push(oldPod);
    else (isAvailable(state, oldPod) ? candidates : plan.create).push(name);
  }
  plan.delete.push(...misplaced.slice(0, Math.max(0, available - desired)));
  plan.create.push(...candidates.slice(0, Math.max(0, maxSurge - surging)));
  return plan;
}

function isAvailable({ set, nowMs }: Pick<DaemonSetState, 'set' | 'nowMs'>, pod: Pod): boolean {
  return untilAvailableMs(pod, set.spec?.minReadySeconds ?? 0, nowMs) === 0;
}

function limitsOf(
  { spec }: DaemonSet,
  places: readonly Place[],
): { readonly maxSurge: number; readonly maxUnavailable: number; readonly desired: number } {
  const desired = places.filter(({ fit }) => fit.shouldRun).length;
  const { maxSurge = 0, maxUnavailable = 1 } = spec?.updateStrategy?.rollingUpdate ?? {};
  const countOf = (value: number | string): number =>
    typeof value === 'number' ? value : Math.ceil((Number.parseInt(value, 10) * desired) / 100);
  const [surplus, missing] = [countOf(maxSurge), countOf(maxUnavailable)];
  return { maxSurge: surplus, maxUnavailable: surplus === 0 && missing === 0 ? 1 : missing, desired };
}

/** The status that fits the pods, and in how long it may change by time alone (minReadySeconds). */
export function daemonSetStatus(state: DaemonSetState): {
  readonly status: DaemonSetStatus;
  readonly againInMs: number | undefined;
} {
  const { set, hash, nowMs } = state;
  const places = placesOf(state);
  const wanted = places.filter(({ fit }) => fit.shouldRun);
  const first = wanted.flatMap(({ pods }) => pods.slice(0, 1));
  const waits = first.map((pod) => untilAvailableMs(pod, set.spec?.minReadySeconds ?? 0, nowMs));
  const numberAvailable = waits.filter((wait) => wait === 0).length;
  const updatedNumberScheduled = first.filter((pod) => isUpdated(set, pod, hash)).length;
  const numberUnavailable = wanted.length - numberAvailable;
  const pending = waits.filter((wait) => wait !== undefined && wait > 0) as number[];
  return {
    status: {
      currentNumberScheduled: first.length,
      numberMisscheduled: places.filter(({ fit, pods }) => !fit.shouldRun && pods.length > 0).length,
      desiredNumberScheduled: wanted.length,
      numberReady: first.filter(isPodReady).length,
      observedGeneration: set.metadata?.generation ?? 0,
      ...withoutZeros({ updatedNumberScheduled, numberAvailable, numberUnavailable }),
    },
    againInMs: pending.length === 0 ? undefined : Math.min(...pending),
  };
}
