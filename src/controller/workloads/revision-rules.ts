import type { ControllerRevision, KubeObject, OwnerReference, PodTemplateSpec } from '../../api/objects.ts';
import { textOrder } from '../../api/text-order.ts';
import { stableJson, templateHash } from './template-hash.ts';
import { isEquivalentTemplate } from './same-template.ts';

/** How templates of StatefulSets and DaemonSets are kept as ControllerRevisions (kubernetes pkg/controller/history). */

/** Label of pods: which revision of their owner's template they are of. */
export const REVISION_LABEL = 'controller-revision-hash';
/** Longest part of the owner's name in the revision's. */
const PREFIX_MAX = 223;

/** An owner whose pods are made of a template. */
export interface Templated extends KubeObject {
  readonly spec?: { readonly template: PodTemplateSpec; readonly revisionHistoryLimit?: number };
}

/**
 * A patch that brings the template back: `kubectl rollout undo` applies it as it stands. Upstream's controllers compare its bytes, with keys
 * in order, and would start all pods anew for another order.
 */
function revisionData(template: PodTemplateSpec | undefined): Record<string, unknown> {
  const data = { spec: { template: { ...template, $patch: 'replace' } } };
  return JSON.parse(stableJson(data)) as Record<string, unknown>;
}

/** The template that a revision keeps. */
export function templateOf(revision: ControllerRevision): PodTemplateSpec {
  const data: { spec?: { template?: Record<string, unknown> } } | undefined = revision.data;
  const { $patch: _patch, ...template } = data?.spec?.template ?? {};
  return template;
}

/** Whether it keeps this template. */
export function keepsTemplate(revision: ControllerRevision, template: PodTemplateSpec | undefined): boolean {
  return isEquivalentTemplate(templateOf(revision), template ?? {});
}

/** Oldest first. */
export function byRevision(a: ControllerRevision, b: ControllerRevision): number {
  return (
    a.revision - b.revision ||
    textOrder(a.metadata?.creationTimestamp, b.metadata?.creationTimestamp) ||
    ((a.metadata?.name ?? '') < (b.metadata?.name ?? '') ? -1 : 1)
  );
}

/** The revision that keeps the owner's present template. */
export function newRevision(
  owner: Templated,
  ownerRef: OwnerReference,
  revision: number,
  collisionCount: number,
): ControllerRevision {
  const data = revisionData(owner.spec?.template);
  const hash = templateHash(data, collisionCount);
  const { namespace = '', name = '', annotations } = owner.metadata ?? {};
  return {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      namespace,
      name: `${name.slice(0, PREFIX_MAX)}-${hash}`,
      labels: {
        ...owner.spec?.template.metadata?.labels,
        [ownerRef.kind === 'DaemonSet' ? REVISION_LABEL : 'controller.kubernetes.io/hash']: hash,
      },
      ...(annotations === undefined ? {} : { annotations }),
      ownerReferences: [ownerRef],
    },
    data,
    revision,
  };
}

/** Revisions that nothing runs and the history need not keep, oldest first. @param revisions oldest first */
export function surplusRevisions(
  owner: Templated,
  revisions: readonly ControllerRevision[],
  isLive: (revision: ControllerRevision) => boolean,
): readonly ControllerRevision[] {
  const history = revisions.filter((revision) => !isLive(revision));
  return history.slice(0, Math.max(0, history.length - (owner.spec?.revisionHistoryLimit ?? 10)));
}
