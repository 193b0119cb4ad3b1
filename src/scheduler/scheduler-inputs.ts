import type { Node, Pod } from '../api/objects.ts';
import { isPodTerminal } from '../api/pod-facts.ts';
import type { Informer } from '../client/informer.ts';
import { assignedPodChange, isTargetChanged, nodeChanges } from './cluster-event.ts';
import type { SchedulerCache } from './cache.ts';
import type { Nominator } from './nominator.ts';
import { readPod, type PodInfo } from './pod-info.ts';
import type { SchedulingQueue } from './scheduling-queue.ts';

/** Where the news come from, and where they are led. */
export interface SchedulerInputs {
  readonly pods: Informer<Pod>;
  readonly nodes: Informer<Node>;
  readonly cache: SchedulerCache;
  readonly queue: SchedulingQueue;
  readonly nominator: Nominator;
  /** Whether one of the profiles is for this pod. */
  readonly isOurs: (pod: Pod) => boolean;
  /** Told of a pod that is kept out of the queue. */
  readonly onGated: (pod: PodInfo) => void;
}

/** Leads what the API server tells into the cache and the queue (scheduler/eventhandlers.go). Returns how to stop it. */
export function followCluster(inputs: SchedulerInputs): () => void {
  const stops = [
    inputs.nodes.onChange((before, now) => followNode(inputs, before, now)),
    inputs.pods.onChange((before, now) => followPod(inputs, before, now)),
  ];
  return () => stops.forEach((stop) => stop());
}

function followNode({ cache, queue }: SchedulerInputs, before: Node | undefined, now: Node | undefined): void {
  if (now === undefined) {
    cache.removeNode(before?.metadata?.name ?? '');
    queue.moveOn({ resource: 'NodeDeleted' });
    return;
  }
  cache.putNode(now);
  const changes = nodeChanges(before, now);
  if (changes.size > 0) queue.moveOn({ resource: 'Node', changes, now, ...(before === undefined ? {} : { before }) });
}

function keyOf({ metadata }: Pod): string {
  const { namespace = '', name = '' } = metadata ?? {};
  return `${namespace}/${name}`;
}

/** A pod that takes up room on a node. */
function isOnNode(pod: Pod | undefined): pod is Pod {
  return pod !== undefined && (pod.spec?.nodeName ?? '') !== '' && !isPodTerminal(pod);
}

/** A pod that is ours to place. */
function isWaiting({ isOurs }: SchedulerInputs, pod: Pod | undefined): pod is Pod {
  if (pod === undefined || (pod.spec?.nodeName ?? '') !== '' || !isOurs(pod)) return false;
  return pod.metadata?.deletionTimestamp === undefined && !isPodTerminal(pod);
}

function followPod(inputs: SchedulerInputs, before: Pod | undefined, now: Pod | undefined): void {
  const { cache, queue } = inputs;
  if (isOnNode(now)) {
    followAssigned(inputs, isOnNode(before) ? before : undefined, now);
    return;
  }
  if (isOnNode(before)) {
    cache.removePod(keyOf(before));
    queue.moveOn({ resource: 'AssignedPod', change: 'deleted', now: now ?? before });
  }
  followWaiting(inputs, before, now);
}

function followAssigned({ cache, queue, nominator }: SchedulerInputs, before: Pod | undefined, now: Pod): void {
  const info = readPod(now, cache.pod(keyOf(now)));
  queue.delete(info.key);
  nominator.delete(info.key);
  const known = cache.pod(info.key);
  cache.putPod(info);
  const change = before === undefined || known === undefined ? 'added' : assignedPodChange(known, info);
  if (change === undefined) return;
  queue.moveOn({ resource: 'AssignedPod', change, now, ...(before === undefined ? {} : { before }) });
}

function followWaiting(inputs: SchedulerInputs, before: Pod | undefined, now: Pod | undefined): void {
  const { cache, queue, nominator } = inputs;
  if (isWaiting(inputs, now)) {
    const info = readPod(now, queue.newest);
    // While its binding is on its way the pod is on a node already; news of it without a node are old.
    if (cache.isAssumed(info.key)) return;
    // A promise that is not written yet is not taken back by news that know nothing of it.
    const promised = now.status?.nominatedNodeName ?? '';
    if (promised !== '' || (before?.status?.nominatedNodeName ?? '') !== '') nominator.set(info, promised);
    queue.put(info, before !== undefined && isTargetChanged(before, now));
    if (queue.get(info.key)?.place === 'gated') inputs.onGated(info);
    return;
  }
  const gone = now ?? before;
  if (gone === undefined) return;
  const key = keyOf(gone);
  const { uid = '' } = gone.metadata ?? {};
  queue.delete(key);
  nominator.delete(key);
  if (cache.isAssumed(key)) {
    cache.forget({ key, uid });
    queue.moveOn({ resource: 'AssignedPod', change: 'deleted', now: gone });
  }
}
