import type { KubeObject, OwnerReference, Pod, PodTemplateSpec } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import { isNamespaceTerminating } from '../../api/namespace-terminating.ts';
import type { OwnedPods } from './owned-pods.ts';

/** A pod of a template, to be named after its owner unless a name is given. */
export function podFrom(
  template: PodTemplateSpec | undefined,
  owner: KubeObject,
  ownerRef: OwnerReference,
  name?: string,
): Pod {
  const { labels, annotations, finalizers } = template?.metadata ?? {};
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace: owner.metadata?.namespace ?? '',
      ...(name === undefined ? { generateName: `${owner.metadata?.name ?? ''}-` } : { name }),
      ...(labels === undefined ? {} : { labels: { ...labels } }),
      ...(annotations === undefined ? {} : { annotations: { ...annotations } }),
      ...(finalizers === undefined ? {} : { finalizers }),
      ownerReferences: [ownerRef],
    },
    spec: template?.spec,
  };
}

/**
 * Creates an owner's pods, ever more at a time. Gives the first failure, of which people have been told.
 * @throws what says nothing yet: the pod may have been created or not
 */
export async function createPods<T extends KubeObject>(
  owned: OwnedPods<T>,
  owner: T,
  wanted: readonly Pod[],
  signal: AbortSignal,
): Promise<Error | undefined> {
  const error = await slowStart(wanted, async (pod) => void (await owned.create(owner, pod, signal)));
  signal.throwIfAborted(); // people need not hear of this
  if (error === undefined || isNamespaceTerminating(error)) return undefined;
  if (isReason(error, 'Timeout') || isReason(error, 'ServiceUnavailable')) throw error;
  owned.tell(owner, { verb: 'Create', name: '', failure: error.message });
  return error;
}

/**
 * Calls `act` for each in batches of 1, 2, 4 …; stops after a batch in which one failed, so that what is bound to
 * fail (a quota, a bad template) fails once and not each time. Gives the first failure.
 */
export async function slowStart<T>(items: readonly T[], act: (item: T) => Promise<void>): Promise<Error | undefined> {
  let done = 0;
  for (let batch = 1; done < items.length; batch *= 2) {
    const results = await Promise.allSettled(items.slice(done, done + batch).map(act));
    done += results.length;
    const failed = results.find((result) => result.status === 'rejected');
    if (failed === undefined) continue;
    const reason: unknown = failed.reason;
    return reason instanceof Error ? reason : new Error(String(reason));
  }
  return undefined;
}
