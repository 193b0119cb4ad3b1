import { conditionOf } from '../../api/condition.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { Node, Pod } from '../../api/objects.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, pods } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, keyOf, queuedController, splitKey } from '../controller.ts';
import { whereabouts } from './lost-volume-plan.ts';

/** How long the scheduler has to place a pod first. */
const AFTER_MS = 5_000;
/** Told again before the last Event expires. */
const AGAIN_MS = 30 * 60_000;

/** Tells a pod that cannot be placed where its data is, when that board is off: the scheduler only counts nodes. */
export const createLostVolumeNotices: CreateController = (context) => {
  const podInformer = context.informers.of(pods);
  const nodeInformer = context.informers.of(nodes);
  const claims = context.informers.of(persistentVolumeClaims);
  const volumes = context.informers.of(persistentVolumes);
  const recorder = context.recorder('persistentvolume-controller');
  const isWaiting = (pod: Pod): boolean =>
    !pod.spec?.nodeName && !isDeleting(pod) && !isPodTerminal(pod) && claimNamesOf(pod).size > 0;
  const nodeOf = (hostname: string): Node | undefined =>
    nodeInformer.lister.get('', hostname) ??
    nodeInformer.lister.list().find(({ metadata }) => metadata?.labels?.['kubernetes.io/hostname'] === hostname);

  const controller = queuedController({
    name: 'lost-volumes',
    context,
    needs: [podInformer, nodeInformer, claims, volumes],
    connect: (queue) => {
      podInformer.onChange((before, now) => {
        if (before === undefined && now !== undefined && isWaiting(now)) queue.addAfter(keyOf(now), AFTER_MS);
      });
      nodeInformer.onChange((before, now) => {
        const [was, is] = [before, now].map((node) => node && conditionOf(node, 'Ready')?.status);
        if (was === is) return;
        for (const pod of podInformer.lister.list()) if (isWaiting(pod)) queue.addAfter(keyOf(pod), AFTER_MS);
      });
    },
    reconcile: async (key, _signal, queue) => {
      const { namespace, name } = splitKey(key);
      const pod = podInformer.lister.get(namespace, name);
      if (pod === undefined || !isWaiting(pod)) return;
      const claimed = [...claimNamesOf(pod).values()].flatMap((claim) => {
        const volume = volumes.lister.get('', claims.lister.get(namespace, claim)?.spec?.volumeName ?? '');
        return volume === undefined ? [] : [{ claim, volume }];
      });
      const message = whereabouts(namespace, claimed, nodeOf);
      if (message === undefined) return;
      recorder.record(referenceTo(pod, 'v1', 'Pod'), 'Warning', 'DataOnSilentNode', message);
      queue.addAfter(key, AGAIN_MS);
    },
  });
  return { run: async (signal) => runTogether([recorder, controller], signal) };
};
