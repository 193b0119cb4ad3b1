import { controllerRefOf } from '../../api/object-facts.ts';
import type { Node, Pod } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { isPodActive, isPodReady, isPodTerminal } from '../../api/pod-facts.ts';
import { addResources, podRequests, readResources } from '../../api/pod-requests.ts';
import { untoleratedTaint } from '../../api/toleration.ts';
import { mayRunOn } from '../../api/placement-rules.ts';

/** A board that came back and has been steady since. */
export interface SteadyBoard {
  readonly node: Node;
  /** Wall clock. */
  readonly returnedMs: number;
}

export interface Move {
  readonly pod: Pod;
  /** The board that the scheduler is expected to choose. */
  readonly to: string;
}

/**
 * Pods whose eviction would spread a ReplicaSet again, at most one for each set. A pod qualifies if it was made before the
 * board came back. Its replacement is younger than that, so no pod is moved twice for one outage, wherever it lands.
 */
export function planRespread(pods: readonly Pod[], boards: readonly SteadyBoard[]): readonly Move[] {
  const live = pods.filter((pod) => !isPodTerminal(pod));
  const owned = live.filter((pod) => isPodActive(pod) && controllerRefOf(pod)?.kind === 'ReplicaSet');
  const sets = Map.groupBy(owned, (pod) => controllerRefOf(pod)?.uid);
  return [...sets.values()]
    .filter((replicas) => replicas.every(isPodReady))
    .flatMap((replicas) => moveOf(replicas, boards, live) ?? []);
}

function moveOf(replicas: readonly Pod[], boards: readonly SteadyBoard[], live: readonly Pod[]): Move | undefined {
  const byBoard = Map.groupBy(replicas, (pod) => pod.spec?.nodeName);
  const crowded = [...byBoard.values()].toSorted((a, b) => b.length - a.length)[0] ?? [];
  for (const { node, returnedMs } of boards) {
    const to = node.metadata?.name ?? '';
    if (crowded.length - (byBoard.get(to)?.length ?? 0) < 2) continue;
    const joinedMs = createdMs(node);
    const pod = crowded
      .filter((one) => createdMs(one) >= joinedMs && createdMs(one) + ROUNDING_MS <= returnedMs)
      .toSorted((a, b) => createdMs(b) - createdMs(a))[0];
    if (pod !== undefined && isLossless(pod) && fits(pod, node, live)) return { pod, to };
  }
  return undefined;
}

/** The API's times are whole seconds. */
const ROUNDING_MS = 1000;

function createdMs({ metadata }: Pod | Node): number {
  return Date.parse(metadata?.creationTimestamp ?? '');
}

/** False for pods with data, pods that ask to be together, and pods whose owner forbids such moves. */
function isLossless(pod: Pod): boolean {
  return (
    claimNamesOf(pod).size === 0 &&
    !(pod.spec?.volumes ?? []).some(({ hostPath }) => hostPath !== undefined) &&
    pod.spec?.affinity?.podAffinity === undefined &&
    pod.metadata?.annotations?.['cluster-autoscaler.kubernetes.io/safe-to-evict'] !== 'false'
  );
}

function fits(pod: Pod, node: Node, live: readonly Pod[]): boolean {
  if (!mayRunOn(pod, [], node) || untoleratedTaint(node.spec?.taints, pod.spec?.tolerations) !== undefined)
    return false;
  const left = readResources(node.status?.allocatable);
  for (const other of live)
    if (other.spec?.nodeName === node.metadata?.name) addResources(left, podRequests(other), -1);
  return [...podRequests(pod)].every(([name, amount]) => amount <= (left.get(name) ?? 0));
}
