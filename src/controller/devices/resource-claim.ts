import { errorText } from '../../api/error-text.ts';
import type { Pod } from '../../api/objects.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { deviceClaimsOf } from '../../api/pod-devices.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { pods, resourceClaims, resourceClaimTemplates } from '../../client/resources.ts';
import { WrittenCache } from '../../client/written-cache.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, keyOf, queuedController, splitKey } from '../controller.ts';
import { createResourceClaimRelease } from './resource-claim-release.ts';
import { makeClaims, reserveClaims, type ClaimSources } from './resource-claim-make.ts';

const BY_CLAIM = 'resourceClaim';
const BY_TEMPLATE = 'resourceClaimTemplate';

/** What the index of pods finds a pod's claims, or the templates of them, by. */
function keysOf(pod: Pod, field: 'name' | 'template'): string[] {
  return deviceClaimsOf(pod).flatMap((ref) => {
    const name = ref[field];
    return name === undefined ? [] : [`${pod.metadata?.namespace}/${name}`];
  });
}

/** Makes the ResourceClaims that pods bring with them, reserves claims for pods that the scheduler has not seen (KEP-4381). */
export const createResourceClaimController: CreateController = (context) => {
  const recorder = context.recorder('resource_claim');
  const podInformer = context.informers.of(pods);
  const claimInformer = context.informers.of(resourceClaims);
  const templates = context.informers.of(resourceClaimTemplates);
  podInformer.addIndex(BY_CLAIM, (pod) => keysOf(pod, 'name'));
  podInformer.addIndex(BY_TEMPLATE, (pod) => keysOf(pod, 'template'));
  const sources: ClaimSources = {
    client: context.client,
    claims: new WrittenCache(claimInformer),
    templates: templates.lister,
  };
  const controller = queuedController({
    name: 'resource_claim',
    context,
    needs: [podInformer, claimInformer, templates],
    connect: (queue) => {
      const addAll = (index: string, key: string): void => {
        for (const pod of podInformer.lister.byIndex(index, key)) queue.add(keyOf(pod));
      };
      podInformer.onChange((_before, now) => {
        if (now !== undefined && deviceClaimsOf(now).length > 0) queue.add(keyOf(now));
      });
      claimInformer.onChange((before, now) => {
        const claim = now ?? before;
        if (claim !== undefined) addAll(BY_CLAIM, keyOf(claim));
      });
      templates.onChange((_before, now) => {
        if (now !== undefined) addAll(BY_TEMPLATE, keyOf(now));
      });
    },
    reconcile: async (key, signal) => {
      const { namespace, name } = splitKey(key);
      const pod = podInformer.lister.get(namespace, name);
      if (pod === undefined || pod.metadata?.deletionTimestamp !== undefined || isPodTerminal(pod)) return;
      try {
        await makeClaims(pod, sources, signal);
      } catch (error) {
        signal.throwIfAborted();
        recorder.record(referenceTo(pod, 'v1', 'Pod'), 'Warning', 'FailedResourceClaimCreation', errorText(error));
        throw error;
      }
      // The scheduler reserves claims for the pods that it places.
      if ((pod.spec?.nodeName ?? '') !== '') await reserveClaims(pod, sources, signal);
    },
  });
  const release = createResourceClaimRelease(context);
  return { run: async (signal) => runTogether([controller, release, recorder], signal) };
};
