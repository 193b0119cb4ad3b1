import { isDeleting } from '../../api/object-facts.ts';
import type { KubeObject, PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { ignoring } from '../../api/status.ts';
import type { Resource } from '../../client/api-client.ts';
import { persistentVolumeClaims, persistentVolumes, pods, volumeAttributesClasses } from '../../client/resources.ts';
import { type ControllerContext, type CreateController, queuedController, queueEach, splitKey } from '../controller.ts';
import { BY_CLAIM } from './volume-binder.ts';

const CLAIM_FINALIZER = 'kubernetes.io/pvc-protection';
const CLASS_FINALIZER = 'kubernetes.io/vac-protection';
const VOLUME_FINALIZER = 'kubernetes.io/pv-protection';

/** Lets a deleted claim go when no pod on any node uses it (pkg/controller/volume/pvcprotection). */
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
        // One that still runs may hold its claims, but never frees them.
        if (now !== undefined && !isShutDown(now)) return;
        const pod = now ?? before;
        for (const key of pod === undefined ? [] : BY_CLAIM.claim(pod)) queue.add(key);
      });
    },
    reconcile: async (key, signal) => {
      const { namespace, name } = splitKey(key);
      const claim = claims.lister.get(namespace, name);
      if (claim === undefined || !isHeld(claim, CLAIM_FINALIZER)) return;
      if (podInformer.lister.byIndex('claim', key).some((pod) => uses(pod, claim))) return;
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
