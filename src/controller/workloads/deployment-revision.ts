import { isDeepStrictEqual } from 'node:util';
import type { Deployment, PodTemplateSpec, ReplicaSet } from '../../api/objects.ts';
import { textOrder } from '../../api/text-order.ts';
import { templateHash } from './template-hash.ts';
import { isEquivalentTemplate } from './same-template.ts';

/** Which ReplicaSet is which of a Deployment's, and the revisions they carry (kubernetes pkg/controller/deployment/util). */

/** Annotation of Deployments and their sets: the number of the template, counted up. */
export const REVISION = 'deployment.kubernetes.io/revision';
const REVISION_HISTORY = 'deployment.kubernetes.io/revision-history';
const DESIRED_REPLICAS = 'deployment.kubernetes.io/desired-replicas';
/** Longest text of the history; the oldest revisions go first (upstream's maxRevHistoryLengthInChars). */
const HISTORY_LENGTH_MAX = 2000;
const MAX_REPLICAS = 'deployment.kubernetes.io/max-replicas';
/** Label by which the pods of one set are told from those of another. */
export const TEMPLATE_HASH = 'pod-template-hash';

/** Annotations of a Deployment that its ReplicaSets do not inherit. */
const OWN_ANNOTATIONS = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  REVISION,
  REVISION_HISTORY,
  DESIRED_REPLICAS,
  MAX_REPLICAS,
  'deprecated.deployment.rollback.to',
]);

/** The template without the label that only ReplicaSets add. */
function bareTemplate(template: PodTemplateSpec | undefined): unknown {
  const { [TEMPLATE_HASH]: _hash, ...labels } = template?.metadata?.labels ?? {};
  return { ...template, metadata: { ...template?.metadata, labels } };
}

/** Whether two templates make the same pods: their hash labels do not count. */
export function isSameTemplate(a: PodTemplateSpec | undefined, b: PodTemplateSpec | undefined): boolean {
  return isEquivalentTemplate(bareTemplate(a), bareTemplate(b));
}

/**
 * The set of the deployment's present template. An earlier release made a set for each form of one template: then it is the
 * one of the latest revision. Sets of the very same form can only come of a race long ago: then it is the oldest.
 */
export function findNewReplicaSet(deployment: Deployment, sets: readonly ReplicaSet[]): ReplicaSet | undefined {
  const template = deployment.spec?.template;
  const [exact] = sets
    .filter((set) => isDeepStrictEqual(bareTemplate(set.spec?.template), bareTemplate(template)))
    .toSorted((a, b) => textOrder(a.metadata?.creationTimestamp, b.metadata?.creationTimestamp));
  if (exact !== undefined) return exact;
  return sets
    .toSorted((a, b) => Number(revisionOf(b) - revisionOf(a)))
    .find((set) => isSameTemplate(set.spec?.template, template));
}

/** 0 for a set that carries none. Upstream counts in 64 bits, and so may the set of another cluster that is adopted. */
export function revisionOf(set: ReplicaSet): bigint {
  const text = set.metadata?.annotations?.[REVISION] ?? '';
  return /^\d+$/.test(text) ? BigInt(text) : 0n;
}

/** What a new or changed set's annotations must be, and its revision. */
export function annotationsFor(
  deployment: Deployment,
  set: ReplicaSet | undefined,
  oldSets: readonly ReplicaSet[],
): Record<string, string> {
  const inherited = Object.entries(deployment.metadata?.annotations ?? {}).filter(([key]) => !OWN_ANNOTATIONS.has(key));
  const annotations: Record<string, string> = { ...set?.metadata?.annotations, ...Object.fromEntries(inherited) };
  const next = oldSets.map(revisionOf).reduce((newest, one) => (one > newest ? one : newest), 0n) + 1n;
  const present = set === undefined ? 0n : revisionOf(set);
  if (present < next) {
    if (present > 0n) {
      const history = (annotations[REVISION_HISTORY] ?? '').split(',').filter((one) => one !== '');
      history.push(String(present));
      while (history.join(',').length > HISTORY_LENGTH_MAX) history.shift();
      annotations[REVISION_HISTORY] = history.join(',');
    }
    annotations[REVISION] = String(next);
  }
  return { ...annotations, ...replicaAnnotations(deployment) };
}

/** The size the deployment had when a set was last scaled: by it proportional scaling is found out. */
export function replicaAnnotations(deployment: Deployment): Record<string, string> {
  const desired = deployment.spec?.replicas ?? 1;
  return { [DESIRED_REPLICAS]: String(desired), [MAX_REPLICAS]: String(desired + maxSurgeOf(deployment)) };
}

/** The deployment's replicas when this set was last scaled; undefined when nothing says so. */
export function desiredReplicasOf(set: ReplicaSet): number | undefined {
  return countIn(set, DESIRED_REPLICAS);
}

/** The deployment's replicas with its surge when this set was last scaled; undefined when nothing says so. */
export function maxReplicasOf(set: ReplicaSet): number | undefined {
  return countIn(set, MAX_REPLICAS);
}

/** What people have written there instead of a number counts as nothing. */
function countIn(set: ReplicaSet, annotation: string): number | undefined {
  const text = set.metadata?.annotations?.[annotation] ?? '';
  return /^\d+$/.test(text) ? Number(text) : undefined;
}

/** A number or percentage of the replicas. */
function resolve(value: string | number | undefined, replicas: number, round: (value: number) => number): number {
  if (typeof value === 'number') return value;
  const match = /^(\d+)%$/.exec(value ?? '0%');
  return match === null ? 0 : round((Number(match[1]) * replicas) / 100);
}

/** Pods that a rollout may have beyond the replicas; percentages are rounded up. */
export function maxSurgeOf(deployment: Deployment): number {
  const { strategy, replicas = 1 } = deployment.spec ?? {};
  if (strategy?.type === 'Recreate') return 0;
  return resolve(strategy?.rollingUpdate?.maxSurge ?? '25%', replicas, Math.ceil);
}

/** At least one when no surge is allowed, or a rollout could never begin. */
export function maxUnavailableOf(deployment: Deployment): number {
  const { strategy, replicas = 1 } = deployment.spec ?? {};
  if (strategy?.type === 'Recreate' || replicas === 0) return 0;
  const unavailable = resolve(strategy?.rollingUpdate?.maxUnavailable ?? '25%', replicas, Math.floor);
  return Math.min(replicas, unavailable === 0 && maxSurgeOf(deployment) === 0 ? 1 : unavailable);
}

/** Name suffix and label of a template's set. */
export function setHash(template: PodTemplateSpec | undefined, collisionCount: number): string {
  return templateHash(bareTemplate(template), collisionCount);
}
