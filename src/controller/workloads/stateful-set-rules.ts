import { isDeepStrictEqual } from 'node:util';
import type { KubeObject, OwnerReference, PersistentVolumeClaim, Pod, StatefulSet, Volume } from '../../api/objects.ts';
import { controllerRefTo } from './controller-ref.ts';
import { podFrom } from './create-pods.ts';
import { REVISION_LABEL, templateOf } from './revision-rules.ts';
import { type MissingPod, ordinalOf, ordinalsOf } from './stateful-set-plan.ts';

/** What a StatefulSet's pods and claims look like, and whose the claims are (pkg/controller/statefulset). */

const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name';
const INDEX_LABEL = 'apps.kubernetes.io/pod-index';

/** The labels by which one pod of a set is told from the others. */
export function identityLabels(name: string): Record<string, string> {
  return { [POD_NAME_LABEL]: name, [INDEX_LABEL]: name.slice(name.lastIndexOf('-') + 1) };
}

/** A pod of a set with its name, host name, labels and claims. */
export function statefulPod(set: StatefulSet, ownerRef: OwnerReference, { ordinal, revision }: MissingPod): Pod {
  const name = `${set.metadata?.name}-${ordinal}`;
  const pod = podFrom(templateOf(revision), set, ownerRef, name);
  const labels = { ...pod.metadata?.labels, ...identityLabels(name), [REVISION_LABEL]: nameOf(revision) };
  const claims = (set.spec?.volumeClaimTemplates ?? []).map((template): Volume => {
    const claimName = claimNameOf(set, template, ordinal);
    return { name: nameOf(template), persistentVolumeClaim: { claimName } };
  });
  const others = (pod.spec?.volumes ?? []).filter(
    (volume) => !claims.some(({ name: claimed }) => claimed === volume.name),
  );
  const volumes = [...claims, ...others];
  const subdomain = set.spec?.serviceName ?? '';
  return {
    ...pod,
    metadata: { ...pod.metadata, generateName: `${set.metadata?.name}-`, labels },
    spec: {
      containers: [],
      ...pod.spec,
      hostname: name,
      ...(subdomain === '' ? {} : { subdomain }),
      ...(volumes.length === 0 ? {} : { volumes }),
    },
  };
}

function nameOf(object: Pick<KubeObject, 'metadata'>): string {
  return object.metadata?.name ?? '';
}

function claimNameOf(set: StatefulSet, template: Pick<KubeObject, 'metadata'>, ordinal: number): string {
  return `${nameOf(template)}-${nameOf(set)}-${ordinal}`;
}

/** The claims that the pod of an ordinal uses, as they are made when they are missing. */
export function claimsOf(set: StatefulSet, ordinal: number): readonly PersistentVolumeClaim[] {
  return (set.spec?.volumeClaimTemplates ?? []).map((template) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      ...template.metadata,
      name: claimNameOf(set, template, ordinal),
      namespace: set.metadata?.namespace ?? '',
      labels: { ...template.metadata?.labels, ...set.spec?.selector.matchLabels },
    },
    ...(template.spec === undefined ? {} : { spec: template.spec }),
  }));
}

function names(reference: OwnerReference, owner: KubeObject, apiVersion: string, kind: string): boolean {
  return reference.apiVersion === apiVersion && reference.kind === kind && reference.name === nameOf(owner);
}

/** Whether a claim still waits to be deleted with an earlier pod of that name: no new one may use it. */
export function isClaimStale(set: StatefulSet, claim: PersistentVolumeClaim, podName: string): boolean {
  if (set.spec?.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return false;
  const pod = { metadata: { name: podName } } as KubeObject;
  return (claim.metadata?.ownerReferences ?? []).some((reference) => names(reference, pod, 'v1', 'Pod'));
}

/**
 * The owner references that a claim should have by the set's retention policy, so that the garbage collector deletes it
 * with the set, or with a pod that was scaled away. Undefined when they are so, or are not to be touched.
 */
export function claimOwners(
  set: StatefulSet,
  pod: Pod,
  claim: PersistentVolumeClaim,
): readonly OwnerReference[] | undefined {
  const present = claim.metadata?.ownerReferences ?? [];
  const setRefs = present.filter((reference) => names(reference, set, 'apps/v1', 'StatefulSet'));
  const podRefs = present.filter((reference) => names(reference, pod, 'v1', 'Pod'));
  // An owner is a set or pod of the same name that is gone: the garbage collector sees to that.
  if (setRefs.some(({ uid }) => uid !== set.metadata?.uid) || podRefs.some(({ uid }) => uid !== pod.metadata?.uid))
    return undefined;
  const others = present.filter((reference) => !setRefs.includes(reference) && !podRefs.includes(reference));
  const wanted = hasForeignController(set, pod, claim) ? [] : managersOf(set, pod);
  return isDeepStrictEqual([...setRefs, ...podRefs], wanted) ? undefined : [...others, ...wanted];
}

/** Owners together with which a pod's claims are to be deleted. */
function managersOf(set: StatefulSet, pod: Pod): readonly OwnerReference[] {
  const { whenScaled, whenDeleted } = set.spec?.persistentVolumeClaimRetentionPolicy ?? {};
  const { start, end } = ordinalsOf(set);
  const ordinal = ordinalOf(set, pod) ?? start;
  if (whenScaled === 'Delete' && (ordinal < start || ordinal >= end)) return [controllerRefTo(pod, 'v1', 'Pod')];
  return whenDeleted === 'Delete' ? [controllerRefTo(set, 'apps/v1', 'StatefulSet')] : [];
}

/** Whether somebody else manages the claim although the set's policy would have it deleted. */
export function hasForeignController(set: StatefulSet, pod: Pod, claim: PersistentVolumeClaim): boolean {
  const { whenScaled, whenDeleted } = set.spec?.persistentVolumeClaimRetentionPolicy ?? {};
  if (whenScaled !== 'Delete' && whenDeleted !== 'Delete') return false;
  const isOurs = (reference: OwnerReference): boolean =>
    names(reference, set, 'apps/v1', 'StatefulSet') || names(reference, pod, 'v1', 'Pod');
  return (claim.metadata?.ownerReferences ?? []).some((one) => one.controller === true && !isOurs(one));
}
