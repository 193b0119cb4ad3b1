import { conditionOf } from '../../api/condition.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { KubeObject, PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { ignoring } from '../../api/status.ts';
import type { Resource } from '../../client/api-client.ts';
import { persistentVolumeClaims, persistentVolumes, pods, volumeAttributesClasses } from '../../client/resources.ts';
import { type ControllerContext, type CreateController, queuedController, queueEach, splitKey } from '../controller.ts';
import { BY_CLAIM } from './volume-binder.ts';

const CLAIM_FINALIZER = 'kubernetes.io/pvc-protection';
const CLASS_FINALIZER = 'kubernetes.io/vac-protection';
const VOLUME_FINALIZER = 'kubernetes.io/pv-protection';
const USED = {
  type: 'Unused',
  status: 'False',
  reason: 'PodUsingPVC',
  message: 'A pod is currently referencing this PVC',
};
const UNUSED = {
  type: 'Unused',
  status: 'True',
  reason: 'NoPodsUsingPVC',
  message: 'No pods are currently referencing this PVC',
};

/**
 * Lets a deleted claim go when no pod on any node uses it, and says of a bound one since when it is used or not
 * (pkg/controller/volume/pvcprotection).
 */
export const createClaimProtection: CreateController = (context) => {
  const claims = context.informers.of(persistentVolumeClaims);
  const podInformer = context.informers.of(pods, BY_CLAIM);
  return queuedController({
    name: 'pvc-protection',
    context,
    needs: [claims, podInformer],
    connect: (queue) => {
      queueEach(claims, queue);
      podInformer.onChange((before, now) => {
        const isSame = before !== undefined && now !== undefined && isPodTerminal(before) === isPodTerminal(now);
        if (isSame && !isShutDown(now)) return;
        const pod = now ?? before;
        for (const key of pod === undefined ? [] : BY_CLAIM.claim(pod)) queue.add(key);
      });
    },
    reconcile: async (key, signal) => {
      const { namespace, name } = splitKey(key);
      const claim = claims.lister.get(namespace, name);
      if (claim === undefined) return;
      const named = podInformer.lister.byIndex('claim', key);
      if (!isDeleting(claim) && claim.status?.phase === 'Bound')
        await tellUse(context, claim, !named.every(isPodTerminal), signal);
      if (!isHeld(claim, CLAIM_FINALIZER) || named.some((pod) => uses(pod, claim))) return;
      // A pod may have been bound a moment ago: the server knows.
      const { items } = await context.client.list(pods, { namespace, signal });
      if (items.some((pod) => uses(pod, claim))) return;
      await release(context, persistentVolumeClaims, claim, CLAIM_FINALIZER, signal);
    },
  });
};

/** Lets a deleted volume go when no claim has it (pkg/controller/volume/pvprotection). */
export const createVolumeProtection: CreateController = (context) => {
  const volumes = context.informers.of(persistentVolumes);
  return queuedController({
    name: 'pv-protection',
    context,
    needs: [volumes],
    connect: (queue) => queueEach(volumes, queue),
    reconcile: async (name, signal) => {
      const volume = volumes.lister.get('', name);
      if (volume === undefined || !isHeld(volume, VOLUME_FINALIZER) || volume.status?.phase === 'Bound') return;
      await release(context, persistentVolumes, volume, VOLUME_FINALIZER, signal);
    },
  });
};

/** Lets a deleted class of attributes go when no claim and no volume has it (pkg/controller/volume/vacprotection). */
export const createAttributesClassProtection: CreateController = (context) => {
  const classes = context.informers.of(volumeAttributesClasses);
  const claims = context.informers.of(persistentVolumeClaims);
  const volumes = context.informers.of(persistentVolumes);
  return queuedController({
    name: 'volumeattributesclass-protection',
    context,
    needs: [classes, claims, volumes],
    connect: (queue) => {
      queueEach(classes, queue);
      claims.onChange(
        (before) => before !== undefined && attributesClassesOf(before).forEach((name) => queue.add(name)),
      );
      volumes.onChange(
        (before) => before !== undefined && attributesClassesOf(before).forEach((name) => queue.add(name)),
      );
    },
    reconcile: async (name, signal) => {
      const found = classes.lister.get('', name);
      if (found === undefined || !isHeld(found, CLASS_FINALIZER)) return;
      const users = [...claims.lister.list(), ...volumes.lister.list()];
      if (users.some((one) => attributesClassesOf(one).includes(name))) return;
      await release(context, volumeAttributesClasses, found, CLASS_FINALIZER, signal);
    },
  });
};

/** The class that a claim or volume has, and those that a claim comes from or goes to. */
function attributesClassesOf({ spec, status }: PersistentVolume | PersistentVolumeClaim): readonly string[] {
  const names = [spec?.volumeAttributesClassName];
  if (status !== undefined && 'currentVolumeAttributesClassName' in status)
    names.push(status.currentVolumeAttributesClassName);
  if (status !== undefined && 'modifyVolumeStatus' in status)
    names.push(status.modifyVolumeStatus?.targetVolumeAttributesClassName);
  return names.flatMap((name) => name || []);
}

function isHeld(object: KubeObject, finalizer: string): boolean {
  return isDeleting(object) && (object.metadata?.finalizers ?? []).includes(finalizer);
}

/** The pod's kubelet is done with it, or it was deleted by force. */
function isShutDown(pod: Pod): boolean {
  return isDeleting(pod) && pod.metadata?.deletionGracePeriodSeconds === 0;
}

/** Whether a pod on a node has the claim: an ended one too, until it is deleted. */
function uses(pod: Pod, { metadata }: PersistentVolumeClaim): boolean {
  if (!pod.spec?.nodeName) return false;
  const volumes = (pod.spec.volumes ?? []).filter(({ ephemeral }) => ephemeral === undefined || !isShutDown(pod));
  const names = claimNamesOf({ ...pod, spec: { ...pod.spec, volumes } });
  return names.values().some((name) => name === metadata?.name);
}

/** Keeps the condition `Unused` (KEP-5541). A pod counts from its creation until it has ended. */
async function tellUse(
  { client, clock }: ControllerContext,
  claim: PersistentVolumeClaim,
  isUsed: boolean,
  signal: AbortSignal,
): Promise<void> {
  const told = isUsed ? USED : UNUSED;
  if (conditionOf(claim, told.type)?.status === told.status) return;
  const others = (claim.status?.conditions ?? []).filter(({ type }) => type !== told.type);
  const conditions = [...others, { ...told, lastTransitionTime: new Date(clock.nowMs()).toISOString() }];
  await client
    .update(
      persistentVolumeClaims,
      { ...claim, status: { ...claim.status, conditions } },
      { subresource: 'status', signal },
    )
    .catch(ignoring('NotFound'));
}

async function release<T extends KubeObject>(
  { client }: ControllerContext,
  resource: Resource<T>,
  object: T,
  finalizer: string,
  signal: AbortSignal,
): Promise<void> {
  const finalizers = (object.metadata?.finalizers ?? []).filter((one) => one !== finalizer);
  await client
    .update(resource, { ...object, metadata: { ...object.metadata, finalizers } }, { signal })
    .catch(ignoring('NotFound'));
}
