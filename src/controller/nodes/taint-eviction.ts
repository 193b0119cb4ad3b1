import { evictionTimeMs, isDisrupted } from '../../api/eviction-rules.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { Node, Pod, Taint } from '../../api/objects.ts';
import { cachedVolumes } from '../../client/claimed-volumes.ts';
import { disruptPod } from '../../client/disrupt-pod.ts';
import { referenceTo } from '../../client/event-recorder.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, pods } from '../../client/resources.ts';
import { runTogether, type Runnable } from '../../process/run-together.ts';
import { probeTcp } from '../../wire/tcp-probe.ts';
import { type ControllerContext, type CreateController, keyOf, queuedController, splitKey } from '../controller.ts';
import { NOT_READY, UNREACHABLE } from './node-health.ts';
import { knock, type Probe } from './node-monitor.ts';
import { byNodeName } from './node-name-index.ts';
import { canMove } from '../../api/placement-rules.ts';

/** How soon to look again after nobody was evicted because too many Nodes are gone. */
const DISRUPTED_AGAIN_MS = 5_000;

/** How soon to look again at a pod that cannot move: another board may have come to fit it. */
const PINNED_AGAIN_MS = 60_000;
/** Pods stay this long on a board that is silent to the API but answers on the network: upstream's five minutes. */
const SLOW_BOARD_MS = 300_000;
/** One knock stands for all pods of a board that are due at the same time. */
const KNOCK_HOLDS_MS = 2_000;

/**
 * Deletes pods from Nodes whose NoExecute taints they do not tolerate, or no longer (KEP-166). A board's failure alone evicts
 * no pod that no other board could run, and for five minutes none from a board that is only slow.
 */
export function createTaintEvictionController(probe: Probe = probeTcp): CreateController {
  return (context) => taintEviction(context, probe);
}

function taintEviction(context: ControllerContext, probe: Probe): Runnable {
  const claims = context.informers.of(persistentVolumeClaims);
  const volumes = context.informers.of(persistentVolumes);
  const nodeInformer = context.informers.of(nodes);
  const podInformer = context.informers.of(pods, { node: byNodeName });
  const recorder = context.recorder('taint-eviction-controller');
  /** Pods that are to go when their tolerations end. */
  const pending = new Set<string>();
  const tell = (pod: Pod, message: string): void =>
    recorder.record(referenceTo(pod, 'v1', 'Pod'), 'Normal', 'TaintManagerEviction', message);
  const knocks = new WeakMap<Node, { readonly untilMs: number; readonly lives: Promise<boolean> }>();
  const lives = async (node: Node): Promise<boolean> => {
    let last = knocks.get(node);
    if (last === undefined || context.clock.monotonicMs() > last.untilMs) {
      const asked = knock(node, probe).then((result) => result === 'answers' || result === 'refuses');
      knocks.set(node, (last = { untilMs: context.clock.monotonicMs() + KNOCK_HOLDS_MS, lives: asked }));
    }
    return last.lives;
  };
  const isPinned = (pod: Pod): boolean =>
    !canMove(pod, cachedVolumes(claims.lister, volumes.lister, pod), nodeInformer.lister.list());
  /** How long a pod whose tolerations have ended is spared; undefined when it must go. */
  const reprieveMs = async (pod: Pod, node: Node): Promise<number | undefined> => {
    const nowMs = context.clock.nowMs();
    const taints = noExecuteTaints(node.spec?.taints);
    const others = taints.filter(({ key }) => key !== UNREACHABLE && key !== NOT_READY);
    const otherMs = (evictionTimeMs(others, pod.spec?.tolerations ?? [], nowMs) ?? Infinity) - nowMs;
    if (otherMs <= 0) return undefined;
    if (isPinned(pod)) return Math.min(otherMs, PINNED_AGAIN_MS);
    const silentMs = nowMs - Date.parse(taints.find(({ key }) => key === UNREACHABLE)?.timeAdded ?? '');
    return silentMs < SLOW_BOARD_MS && (await lives(node)) ? DISRUPTED_AGAIN_MS : undefined;
  };
  const controller = queuedController({
    name: 'taint-eviction',
    context,
    workers: 4,
    needs: [nodeInformer, podInformer, claims, volumes],
    connect: (queue) => {
      nodeInformer.onChange((before, now) => {
        const name = now?.metadata?.name ?? '';
        // When the last taint goes, planned evictions are called off.
        if ([before, now].some((node) => noExecuteTaints(node?.spec?.taints).length > 0))
          for (const pod of podInformer.lister.byIndex('node', name)) queue.add(keyOf(pod));
      });
      podInformer.onChange((before, now) => {
        if (now === undefined) {
          if (before !== undefined) pending.delete(keyOf(before));
          return;
        }
        const taints = nodeInformer.lister.get('', now.spec?.nodeName ?? '')?.spec?.taints;
        if (noExecuteTaints(taints).length > 0) queue.add(keyOf(now));
      });
    },
    reconcile: async (key, signal, queue) => {
      const { namespace, name } = splitKey(key);
      const pod = podInformer.lister.get(namespace, name);
      if (pod === undefined || isDeleting(pod)) {
        pending.delete(key);
        return;
      }
      const node = nodeInformer.lister.get('', pod.spec?.nodeName ?? '');
      const untilMs = evictionTimeMs(
        noExecuteTaints(node?.spec?.taints),
        pod.spec?.tolerations ?? [],
        context.clock.nowMs(),
      );
      if (untilMs === undefined) {
        if (pending.delete(key)) tell(pod, `Cancelling deletion of Pod ${key}`);
        return;
      }
      const leftMs = untilMs - context.clock.nowMs();
      if (leftMs > 0) {
        pending.add(key);
        return queue.addAfter(key, leftMs);
      }
      if (isDisrupted(nodeInformer.lister.list(), node)) return queue.addAfter(key, DISRUPTED_AGAIN_MS);
      const sparedMs = node === undefined ? undefined : await reprieveMs(pod, node);
      if (sparedMs !== undefined) return queue.addAfter(key, sparedMs);
      // A knock takes time, in which the board may have come back.
      if (nodeInformer.lister.get('', pod.spec?.nodeName ?? '') !== node) return queue.add(key);
      pending.delete(key);
      tell(pod, `Marking for deletion Pod ${key}`);
      const reason = 'DeletionByTaintManager';
      const message = 'Taint manager: deleting due to NoExecute taint';
      await disruptPod(context.client, pod, { reason, message, nowMs: context.clock.nowMs() }, signal);
    },
  });

  return { run: async (signal) => runTogether([controller, recorder], signal) };
}

function noExecuteTaints(taints: readonly Taint[] | undefined): readonly Taint[] {
  return (taints ?? []).filter(({ effect }) => effect === 'NoExecute');
}
