import { controllerRefOf, isDeleting } from '../../api/object-facts.ts';
import { errorText } from '../../api/error-text.ts';
import type { PersistentVolumeClaim, Pod } from '../../api/objects.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { isReason } from '../../api/status.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { persistentVolumeClaims, pods } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, keyOf, queuedController, splitKey } from '../controller.ts';
import { controllerRefTo } from '../workloads/controller-ref.ts';

/** The claims of a pod's generic ephemeral volumes, which go with the pod (KEP-1698). */
export function ephemeralClaims(pod: Pod): readonly PersistentVolumeClaim[] {
  if (isDeleting(pod) || isPodTerminal(pod)) return [];
  return (pod.spec?.volumes ?? []).flatMap(({ name, ephemeral }): PersistentVolumeClaim[] => {
    const template = ephemeral?.volumeClaimTemplate;
    if (template === undefined) return [];
    const { labels, annotations } = template.metadata ?? {};
    const metadata = {
      namespace: pod.metadata?.namespace ?? '',
      name: `${pod.metadata?.name}-${name}`,
      ...(labels === undefined ? {} : { labels }),
      ...(annotations === undefined ? {} : { annotations }),
      ownerReferences: [controllerRefTo(pod, 'v1', 'Pod')],
    };
    return [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: template.spec }];
  });
}

/** Makes the claims of pods that bring their own. */
export const createEphemeralVolumeController: CreateController = (context) => {
  const recorder = context.recorder('ephemeral_volume');
  const podInformer = context.informers.of(pods);
  const claims = context.informers.of(persistentVolumeClaims);
  const controller = queuedController({
    name: 'ephemeral_volume',
    context,
    needs: [podInformer, claims],
    connect: (queue) => {
      podInformer.onChange((before, now) => {
        if (before === undefined && now !== undefined && ephemeralClaims(now).length > 0) queue.add(keyOf(now));
      });
      claims.onChange((before, now) => {
        const owner = before === undefined || now !== undefined ? undefined : controllerRefOf(before);
        if (owner?.kind === 'Pod') queue.add(`${before?.metadata?.namespace}/${owner.name}`);
      });
    },
    reconcile: async (key, signal) => {
      const { namespace, name } = splitKey(key);
      const pod = podInformer.lister.get(namespace, name);
      for (const claim of pod === undefined ? [] : ephemeralClaims(pod)) {
        const found = claims.lister.get(namespace, claim.metadata?.name ?? '');
        try {
          if (found === undefined) await context.client.create(persistentVolumeClaims, claim, { signal });
          else if (controllerRefOf(found)?.uid !== pod?.metadata?.uid)
            throw new Error(`PVC ${keyOf(claim)} was not created for pod ${key} (pod is not owner)`);
        } catch (error) {
          signal.throwIfAborted();
          if (isReason(error, 'AlreadyExists')) continue; // the cache lags
          const about = referenceTo(pod ?? claim, 'v1', 'Pod');
          recorder.record(about, 'Warning', 'FailedBinding', `ephemeral volume: ${errorText(error)}`);
          throw error;
        }
      }
    },
  });
  return { run: async (signal) => runTogether([controller, recorder], signal) };
};
