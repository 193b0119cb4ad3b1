import { isConditionTrue } from './condition.ts';
import type { Node, Taint, Toleration } from './objects.ts';
import { tolerates } from './toleration.ts';

/** Upstream's --unhealthy-zone-threshold. Fewer Nodes than UNHEALTHY_MIN are no sign of anything. */
const UNHEALTHY_SHARE = 0.55;
const UNHEALTHY_MIN = 3;

/**
 * Whether the fault is more likely in the network than in the Nodes, since many are gone: then nobody is evicted from
 * `node`. That is so when all Nodes are gone, or most of its zone. When its zone is gone as a whole and others are not, the
 * zone really is gone (upstream's zone states, without the slow evictions of zones of more than 50).
 */
export function isDisrupted(nodes: readonly Node[], node: Node | undefined): boolean {
  const isGone = (one: Node): boolean => !isConditionTrue(one, 'Ready');
  if (nodes.every(isGone)) return nodes.length > 0;
  const zone = nodes.filter((one) => zoneOf(one) === zoneOf(node));
  const gone = zone.filter(isGone).length;
  return gone < zone.length && gone >= UNHEALTHY_MIN && gone / zone.length >= UNHEALTHY_SHARE;
}

function zoneOf(node: Node | undefined): string {
  const labels = node?.metadata?.labels;
  return `${labels?.['topology.kubernetes.io/region'] ?? ''}/${labels?.['topology.kubernetes.io/zone'] ?? ''}`;
}

/**
 * When a pod must go: at once if a taint is not tolerated, after the shortest tolerationSeconds otherwise, never
 * (undefined) if all are tolerated for good. Counted from when the taint was set, so that a controller that starts
 * anew does not start the time anew.
 */
export function evictionTimeMs(
  taints: readonly Taint[],
  tolerations: readonly Toleration[],
  nowMs: number,
): number | undefined {
  const ends: number[] = [];
  for (const taint of taints) {
    const matching = tolerations.filter((toleration) => tolerates(toleration, taint));
    if (matching.length === 0) return nowMs;
    const seconds = matching.map(({ tolerationSeconds }) => tolerationSeconds).filter((value) => value !== undefined);
    if (seconds.length === 0) continue;
    const setMs = taint.timeAdded === undefined ? nowMs : Date.parse(taint.timeAdded);
    ends.push(setMs + Math.max(0, Math.min(...seconds)) * 1000);
  }
  return ends.length === 0 ? undefined : Math.min(...ends);
}
