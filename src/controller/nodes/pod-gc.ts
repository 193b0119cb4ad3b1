import { isDeleting } from '../../api/object-facts.ts';
import type { Node, Pod } from '../../api/objects.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { disruptPod } from '../../client/disrupt-pod.ts';
import { nodes, pods } from '../../client/resources.ts';
import { inLanes } from '../../process/in-lanes.ts';
import { pause } from '../../process/pause.ts';
import type { Runnable } from '../../process/run-together.ts';
import { readyStatus } from './node-health.ts';
import { type ControllerContext, type CreateController } from '../controller.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { textOrder } from '../../api/text-order.ts';
import { runSolePodWatch } from './sole-pod-watch.ts';
import { byNodeName } from './node-name-index.ts';

const PERIOD_MS = 20_000;
/** A Node must be missing this long before its pods are given up (upstream's quarantine). */
const QUARANTINE_MS = 40_000;
/** Ended pods kept for people to look at (upstream's --terminated-pod-gc-threshold). */
const TERMINATED_MAX = 12_500;
/** Each deletion sets other controllers to work, and a single lane would wait behind all of that. */
const AT_ONCE = 8;
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

/** Deletes pods that no kubelet will ever delete: of Nodes that are gone, never bound, or out of service; and old ended ones. */
export const createPodGarbageCollector: CreateController = (context): Runnable => {
  const podInformer = context.informers.of(pods, { node: byNodeName });
  const nodeInformer = context.informers.of(nodes);
  return {
    run: async (signal) => {
      const missing = new Map<string, number>();
      await Promise.all([podInformer.synced(signal), nodeInformer.synced(signal)]);
      const watching = runSolePodWatch(context, { nodes: nodeInformer.lister, pods: podInformer.lister }, signal);
      while (!signal.aborted) {
        await collect(missing, signal);
        await pause(context.clock, PERIOD_MS, signal);
      }
      await watching;
    },
  };

  async function collect(missing: Map<string, number>, signal: AbortSignal): Promise<void> {
    const nowMs = context.clock.monotonicMs();
    const all = podInformer.lister.list();
    const named = new Set(all.map((pod) => pod.spec?.nodeName ?? '').filter((name) => name !== ''));
    for (const name of missing.keys()) if (!named.has(name)) missing.delete(name);
    for (const name of named) {
      const node = nodeInformer.lister.get('', name);
      if (node !== undefined) missing.delete(name);
      else if (!missing.has(name)) missing.set(name, nowMs);
    }
    await inLanes(AT_ONCE, all, async (pod) => {
      const sinceMs = missing.get(pod.spec?.nodeName ?? '');
      const isHomeless = sinceMs !== undefined && nowMs - sinceMs >= QUARANTINE_MS;
      await each(pod, collectPod(pod, isHomeless, signal), signal);
    });
    const ended = all.filter((pod) => isPodTerminal(pod) && !isDeleting(pod));
    const oldest = ended.toSorted((a, b) => textOrder(a.metadata?.creationTimestamp, b.metadata?.creationTimestamp));
    for (const pod of oldest.slice(0, Math.max(0, ended.length - TERMINATED_MAX)))
      await each(pod, forceDelete(context, pod, signal), signal);
  }

  /** @param isHomeless whether its Node has been missing for long enough */
  async function collectPod(pod: Pod, isHomeless: boolean, signal: AbortSignal): Promise<void> {
    const name = pod.spec?.nodeName ?? '';
    const node = nodeInformer.lister.get('', name);
    const isStranded = isDeleting(pod) && (name === '' || (node !== undefined && isOutOfService(node)));
    if (isStranded) return forceDelete(context, pod, signal);
    if (!isHomeless || !(await isGone(context, name, signal))) return;
    context.log.info('collecting a pod', { namespace: pod.metadata?.namespace, name: pod.metadata?.name });
    const why = { reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' };
    await disruptPod(context.client, pod, { ...why, nowMs: context.clock.nowMs(), isForced: true }, signal);
  }

  /** One pod that cannot be collected keeps no other: it is tried again in the next round. */
  async function each({ metadata }: Pod, collecting: Promise<void>, signal: AbortSignal): Promise<void> {
    await collecting.catch((error: unknown) => {
      if (!signal.aborted) context.log.warn('could not collect a pod', { pod: metadata?.name, error });
    });
  }
};

/** Whether a person has said that the board is off and stays so (KEP-2268). One that is ready is not. */
function isOutOfService(node: Node): boolean {
  return readyStatus(node) !== 'True' && (node.spec?.taints ?? []).some(({ key }) => key === OUT_OF_SERVICE);
}

/** Asks the server whether the Node is gone: the cache alone is not enough to end pods. */
async function isGone({ client }: ControllerContext, node: string, signal: AbortSignal): Promise<boolean> {
  try {
    await client.get(nodes, '', node, { signal });
    return false;
  } catch (error) {
    if (isReason(error, 'NotFound')) return true;
    throw error;
  }
}

async function forceDelete({ client }: ControllerContext, pod: Pod, signal: AbortSignal): Promise<void> {
  const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
  await client
    .delete(pods, { namespace, name }, { gracePeriodSeconds: 0, preconditions: { uid }, signal })
    .catch(ignoring('NotFound', 'Conflict'));
}
