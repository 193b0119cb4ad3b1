import { matchesNodeSelector } from './node-selector.ts';
import type { Node, PersistentVolume, Pod } from './objects.ts';
import { fitsNode } from './persistent-volume.ts';
import { matchesLabels, selectorOfMap } from './selector.ts';
import { untoleratedTaint } from './toleration.ts';

/** Taints that come and go with a board's health or a cordon. */
const PASSING_TAINT = 'node.kubernetes.io/';

/** Whether the pod's node selector, its required node affinity and its volumes all allow the board. */
export function mayRunOn({ spec }: Pod, volumes: readonly PersistentVolume[], { metadata }: Node): boolean {
  const place = { name: metadata?.name ?? '', labels: metadata?.labels ?? {} };
  const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  return (
    matchesLabels(selectorOfMap(spec?.nodeSelector ?? {}), place.labels) &&
    (required === undefined || matchesNodeSelector(required, place)) &&
    volumes.every((volume) => fitsNode(volume, place))
  );
}

/** Whether a board other than the pod's own could run its replacement. */
export function canMove(pod: Pod, volumes: readonly PersistentVolume[], nodes: readonly Node[]): boolean {
  return nodes.some((node) => node.metadata?.name !== pod.spec?.nodeName && mayRunOn(pod, volumes, node));
}

/** Whether the pod could run on the board on a good day: `mayRunOn`, and it tolerates all taints that last. */
export function suitsPod(pod: Pod, volumes: readonly PersistentVolume[], node: Node): boolean {
  const lasting = node.spec?.taints?.filter(({ key }) => !key.startsWith(PASSING_TAINT));
  return mayRunOn(pod, volumes, node) && untoleratedTaint(lasting, pod.spec?.tolerations) === undefined;
}
