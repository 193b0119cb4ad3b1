import { errorText } from '../../api/error-text.ts';
import { controllerRefOf } from '../../api/object-facts.ts';
import type { KubeObject, Pod, ReplicaSet } from '../../api/objects.ts';
import { pods, replicaSets } from '../../client/resources.ts';
import type { ControllerContext } from '../controller.ts';
import { createPods, podFrom } from './create-pods.ts';
import type { OwnedPods } from './owned-pods.ts';
import { planReplicaSet, type ReplicaSetFailure } from './replica-set-plan.ts';

interface Parts<T extends KubeObject> {
  readonly context: ControllerContext;
  readonly owned: OwnedPods<T>;
  /** A ReplicaSet, or what is seen as one. */
  readonly owner: T;
}

/**
 * Creates the pods that a set lacks or deletes those it has too many of. Gives what people are to be told of a failure.
 * @throws what says nothing yet
 */
export async function managePods<T extends KubeObject>(
  { context, owned, owner }: Parts<T>,
  set: ReplicaSet,
  present: readonly Pod[],
  signal: AbortSignal,
): Promise<ReplicaSetFailure | undefined> {
  const plan = planReplicaSet(set, present, context.clock.nowMs(), relatedPods(context, set, present));
  if (plan.create > 0) {
    if (owned.backoffMs(owner) > 0) return undefined;
    const pod = podFrom(set.spec?.template, set, owned.referenceFrom(owner));
    const error = await createPods(
      owned,
      owner,
      Array.from({ length: plan.create }, () => pod),
      signal,
    );
    return error === undefined ? undefined : { reason: 'FailedCreate', message: error.message };
  }
  const results = await Promise.allSettled(plan.delete.map(async (pod) => owned.delete(owner, pod, signal)));
  signal.throwIfAborted();
  const failed = results.find((result) => result.status === 'rejected');
  return failed === undefined ? undefined : { reason: 'FailedDelete', message: errorText(failed.reason) };
}

/** The pods of all sets that have the same owner: in the middle of a rollout old and new ones crowd on nodes together. */
function relatedPods({ informers }: ControllerContext, set: ReplicaSet, present: readonly Pod[]): readonly Pod[] {
  const owner = controllerRefOf(set);
  if (owner === undefined) return present;
  const siblings = informers.of(replicaSets).lister.byIndex('controller', owner.uid);
  const { lister } = informers.of(pods);
  return siblings.flatMap((one) =>
    one.metadata?.uid === set.metadata?.uid ? present : lister.byIndex('controller', one.metadata?.uid ?? ''),
  );
}
