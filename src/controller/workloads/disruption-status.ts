import { withDisruptionAllowed } from '../../api/disruption-budget.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { Pod, PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../api/objects.ts';
import { isPodReady } from '../../api/pod-facts.ts';

/** How long a granted eviction counts when nothing came of it. */
const DELETION_MS = 120_000;

/** How many pods a budget is about, and how many of them have to be ready. @param scale of the pods' owners together */
function healthyWanted(
  { spec }: PodDisruptionBudget,
  podCount: number,
  scale: number,
): { readonly expectedPods: number; readonly desiredHealthy: number } {
  const shareOf = (value: number | string): number =>
    typeof value === 'number' ? value : Math.ceil((Number.parseInt(value, 10) * scale) / 100);
  const { maxUnavailable, minAvailable } = spec ?? {};
  if (maxUnavailable !== undefined)
    return { expectedPods: scale, desiredHealthy: Math.max(0, scale - shareOf(maxUnavailable)) };
  if (minAvailable === undefined) return { expectedPods: 0, desiredHealthy: 0 };
  return { expectedPods: typeof minAvailable === 'number' ? podCount : scale, desiredHealthy: shareOf(minAvailable) };
}

/** The status that fits the pods, and in how long it may change by time alone. */
export function disruptionStatus(
  budget: PodDisruptionBudget,
  pods: readonly Pod[],
  { scale, nowMs }: { readonly scale: number; readonly nowMs: number },
): { readonly status: PodDisruptionBudgetStatus; readonly againInMs: number | undefined } {
  const { expectedPods, desiredHealthy } = healthyWanted(budget, pods.length, scale);
  const staying = pods.filter((pod) => !isDeleting(pod));
  const awaited = staying.flatMap(({ metadata }): [string, string][] => {
    const since = budget.status?.disruptedPods?.[metadata?.name ?? ''];
    return since === undefined || Date.parse(since) + DELETION_MS < nowMs ? [] : [[metadata?.name ?? '', since]];
  });
  const disruptedPods = Object.fromEntries(awaited);
  const currentHealthy = staying.filter(
    (pod) => isPodReady(pod) && !((pod.metadata?.name ?? '') in disruptedPods),
  ).length;
  // None while no pod is expected: the first ones may come before this is worked out again.
  const disruptionsAllowed = expectedPods <= 0 ? 0 : Math.max(0, currentHealthy - desiredHealthy);
  const { conditions } = budget.status ?? {};
  const status: PodDisruptionBudgetStatus = {
    ...(conditions === undefined ? {} : { conditions }),
    currentHealthy,
    desiredHealthy,
    ...(awaited.length === 0 ? {} : { disruptedPods }),
    disruptionsAllowed,
    expectedPods,
    observedGeneration: budget.metadata?.generation ?? 0,
  };
  const ends = awaited.map(([, since]) => Date.parse(since) + DELETION_MS - nowMs);
  return {
    status: withDisruptionAllowed(status, nowMs),
    againInMs: ends.length === 0 ? undefined : Math.max(0, Math.min(...ends)) + 1,
  };
}

/** In how long a pod's condition DisruptionTarget is stale, because nobody has deleted it; undefined when it has none. */
export function staleDisruptionMs({ metadata, status }: Pod, nowMs: number): number | undefined {
  const condition = status?.conditions?.find(({ type }) => type === 'DisruptionTarget');
  const isOver =
    metadata?.deletionTimestamp !== undefined || status?.phase === 'Succeeded' || status?.phase === 'Failed';
  // A kubelet may take as long as it likes.
  if (condition?.status !== 'True' || condition.reason === 'TerminationByKubelet' || isOver) return undefined;
  return Math.max(0, Date.parse(condition.lastTransitionTime ?? '') + DELETION_MS - nowMs);
}
