import { matchesNodeSelector } from '../../api/node-selector.ts';
import type { DaemonSet, Node, NodeSelector, OwnerReference, Pod, PodSpec, Toleration } from '../../api/objects.ts';
import { isTolerated } from '../../api/toleration.ts';
import { podFrom } from './create-pods.ts';
import { REVISION_LABEL } from './revision-rules.ts';

/** On which Nodes a DaemonSet's pods run, and what they look like (pkg/controller/daemon). */

const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation';
const TEMPLATE_GENERATION_LABEL = 'pod-template-generation';

/** Taints that such pods tolerate besides those of their template: a board in trouble needs them most. */
function daemonTolerations({ hostNetwork, tolerations = [] }: PodSpec): Toleration[] {
  const own: Toleration[] = [
    ...['not-ready', 'unreachable'].map((name) => tolerationOf(name, 'NoExecute')),
    ...['disk-pressure', 'memory-pressure', 'pid-pressure', 'unschedulable'].map((name) =>
      tolerationOf(name, 'NoSchedule'),
    ),
    ...(hostNetwork === true ? [tolerationOf('network-unavailable', 'NoSchedule')] : []),
  ];
  const isSame = (a: Toleration, b: Toleration): boolean =>
    a.key === b.key && a.effect === b.effect && (a.operator ?? 'Equal') === b.operator && (a.value ?? '') === '';
  return [...tolerations, ...own.filter((one) => !tolerations.some((given) => isSame(given, one)))];
}

function tolerationOf(name: string, effect: 'NoExecute' | 'NoSchedule'): Toleration {
  return { key: `node.kubernetes.io/${name}`, operator: 'Exists', effect };
}

/** Whether a pod belongs on a Node, and whether one that is there may stay. */
export interface NodeFit {
  readonly shouldRun: boolean;
  readonly mayStay: boolean;
}

/** By the template's node name, selector, affinity and tolerations; how full the Node is does not matter. */
export function fitOf({ spec }: DaemonSet, node: Node): NodeFit {
  const pod = spec?.template.spec;
  const name = node.metadata?.name ?? '';
  if (pod === undefined) return { shouldRun: false, mayStay: false };
  const facts = { name, labels: node.metadata?.labels ?? {} };
  const required = pod.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const isChosen =
    (pod.nodeName === undefined || pod.nodeName === '' || pod.nodeName === name) &&
    Object.entries(pod.nodeSelector ?? {}).every(([key, value]) => facts.labels[key] === value) &&
    (required === undefined || matchesNodeSelector(required, facts));
  if (!isChosen) return { shouldRun: false, mayStay: false };
  const refusing = (node.spec?.taints ?? []).filter(
    (taint) => taint.effect !== 'PreferNoSchedule' && !isTolerated(taint, daemonTolerations(pod)),
  );
  return { shouldRun: refusing.length === 0, mayStay: refusing.every(({ effect }) => effect !== 'NoExecute') };
}

/** The Node that a pod runs on, or is bound to run on by its affinity. */
export function targetNodeOf({ spec }: Pod): string | undefined {
  if (spec?.nodeName !== undefined && spec.nodeName !== '') return spec.nodeName;
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  for (const { matchFields = [] } of terms ?? [])
    for (const { key, operator, values = [] } of matchFields)
      if (key === 'metadata.name' && operator === 'In' && values.length === 1) return values[0];
  return undefined;
}

/** A pod for one Node, which the scheduler binds like any other. @param hash of the template's revision */
export function daemonPod(set: DaemonSet, ownerRef: OwnerReference, hash: string, nodeName: string): Pod {
  const pod = podFrom(set.spec?.template, set, ownerRef);
  const generation = set.metadata?.annotations?.[TEMPLATE_GENERATION];
  const labels = {
    ...pod.metadata?.labels,
    [REVISION_LABEL]: hash,
    ...(generation === undefined ? {} : { [TEMPLATE_GENERATION_LABEL]: generation }),
  };
  const spec: PodSpec = pod.spec ?? { containers: [] };
  const only: NodeSelector = {
    nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [nodeName] }] }],
  };
  const nodeAffinity = {
    ...spec.affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: only,
  };
  return {
    ...pod,
    metadata: { ...pod.metadata, labels },
    spec: { ...spec, affinity: { ...spec.affinity, nodeAffinity }, tolerations: daemonTolerations(spec) },
  };
}

/** Whether the pod is of the set's present template. */
export function isUpdated(set: DaemonSet, pod: Pod, hash: string): boolean {
  const generation = set.metadata?.annotations?.[TEMPLATE_GENERATION];
  const labels = pod.metadata?.labels ?? {};
  return (
    labels[REVISION_LABEL] === hash || (generation !== undefined && labels[TEMPLATE_GENERATION_LABEL] === generation)
  );
}
