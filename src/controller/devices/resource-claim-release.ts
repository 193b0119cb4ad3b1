import { controllerRefOf, isDeleting } from '../../api/object-facts.ts';
import type { Pod, ResourceClaim } from '../../api/objects.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { deviceClaimsOf, DEVICES_FINALIZER } from '../../api/pod-devices.ts';
import { isReason } from '../../api/status.ts';
import { pods, resourceClaims } from '../../client/resources.ts';
import { type CreateController, queueEach, queuedController, splitKey } from '../controller.ts';

type Consumer = NonNullable<NonNullable<ResourceClaim['status']>['reservedFor']>[number];

/** Whether the pod will use no device any more. */
function isDone(pod: Pod): boolean {
  return isPodTerminal(pod) || (isDeleting(pod) && (pod.spec?.nodeName ?? '') === '');
}

/** Takes devices back from pods that have ended, and deletes the claims that were made for them. */
export const createResourceClaimRelease: CreateController = (context) => {
  const { client } = context;
  const podInformer = context.informers.of(pods);
  const claimInformer = context.informers.of(resourceClaims);

  /** A pod that the cache does not know may be too new for it. */
  const mayUse = async (namespace: string, consumer: Consumer, signal: AbortSignal): Promise<boolean> => {
    if (consumer.resource !== 'pods' || (consumer.apiGroup ?? '') !== '') return true;
    let pod = podInformer.lister.get(namespace, consumer.name);
    try {
      pod ??= await client.get(pods, namespace, consumer.name, { signal });
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error;
    }
    return pod !== undefined && pod.metadata?.uid === consumer.uid && !isDone(pod);
  };

  /** Writes what is left, and lets the claim go when that is nothing. */
  const release = async (claim: ResourceClaim, reservedFor: Consumer[], signal: AbortSignal): Promise<void> => {
    const isGuarded = claim.metadata?.finalizers?.includes(DEVICES_FINALIZER) ?? false;
    const isFree = reservedFor.length === 0 && isGuarded;
    const isChanged = reservedFor.length < (claim.status?.reservedFor?.length ?? 0);
    if (!isChanged && !(isFree && isDeleting(claim))) return;
    const status = isFree ? {} : { ...claim.status, reservedFor };
    const written = await client.update(resourceClaims, { ...claim, status }, { subresource: 'status', signal });
    if (!isFree) return;
    const finalizers = (written.metadata?.finalizers ?? []).filter((one) => one !== DEVICES_FINALIZER);
    await client.update(resourceClaims, { ...written, metadata: { ...written.metadata, finalizers } }, { signal });
  };

  return queuedController({
    name: 'resource_claim_release',
    context,
    needs: [podInformer, claimInformer],
    connect: (queue) => {
      queueEach(claimInformer, queue);
      podInformer.onChange((before, now) => {
        const pod = now ?? before;
        if (pod === undefined || (now !== undefined && !isDone(now))) return;
        for (const { name } of deviceClaimsOf(pod))
          if (name !== undefined) queue.add(`${pod.metadata?.namespace}/${name}`);
      });
    },
    reconcile: async (key, signal) => {
      const { namespace, name } = splitKey(key);
      const claim = claimInformer.lister.get(namespace, name);
      if (claim === undefined) return;
      const left: Consumer[] = [];
      for (const consumer of claim.status?.reservedFor ?? [])
        if (await mayUse(namespace, consumer, signal)) left.push(consumer);
      await release(claim, left, signal);
      const owner = controllerRefOf(claim);
      if (left.length > 0 || owner?.kind !== 'Pod' || isDeleting(claim)) return;
      // The garbage collector deletes it when the pod is gone; a pod that has ended may stay for long.
      const pod = podInformer.lister.get(namespace, owner.name);
      if (pod === undefined || (pod.metadata?.uid === owner.uid && !isDone(pod))) return;
      await client.delete(resourceClaims, { namespace, name }, { signal }).catch((error: unknown) => {
        if (!isReason(error, 'NotFound')) throw error;
      });
    },
  });
};
