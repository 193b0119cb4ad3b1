import { isDeleting } from '../../api/object-facts.ts';
import type { Node, Pod } from '../../api/objects.ts';
import { isSole, RELEASING, releasingOf } from '../../api/sole-pod.ts';
import type { Lister } from '../../client/informer.ts';
import { nodes } from '../../client/resources.ts';
import { pauseInStep } from '../../process/pause.ts';
import type { ControllerContext } from '../controller.ts';
import { readyStatus } from './node-health.ts';
import { SolePodRelease } from './sole-pod-release.ts';

interface Caches {
  readonly nodes: Lister<Node>;
  /** With an index `node`. */
  readonly pods: Lister<Pod>;
}

const PERIOD_MS = 2_000;
/** A board that has been lost for longer than any promise is looked at in every tenth round only. */
const EAGER_ROUNDS = 150;

/** Releases the sole pods of lost boards, until aborted. A board's time is counted from when it was lost. Never throws. */
export async function runSolePodWatch(context: ControllerContext, caches: Caches, signal: AbortSignal): Promise<void> {
  const release = new SolePodRelease(context);
  /** Rounds for which each lost board has been looked at. */
  let lost = new Map<string, number>();
  const warn = (error: unknown): void => {
    if (!signal.aborted) context.log.warn('could not release a pod of a lost board', { error });
  };
  for (; !signal.aborted; await pauseInStep(context.clock, PERIOD_MS, signal)) {
    const still = new Map<string, number>();
    for (const node of caches.nodes.list()) {
      const name = node.metadata?.name ?? '';
      await withdrawRequests(context, node, caches.pods, signal).catch(warn);
      const sole = readyStatus(node) === 'True' ? [] : caches.pods.byIndex('node', name).filter(isSole);
      if (sole.length === 0) continue;
      const rounds = lost.get(name) ?? 0;
      still.set(name, rounds + 1);
      if (rounds > EAGER_ROUNDS && rounds % 10 !== 0) continue;
      if (rounds % 10 === 0) await release.lookAt(name, signal).catch(warn);
      for (const pod of sole.filter(isDeleting)) await release.release(pod, signal).catch(warn);
    }
    for (const name of lost.keys()) if (!still.has(name)) release.forget(name);
    lost = still;
  }
}

/** Takes the requests for pods that are gone off the Node. */
async function withdrawRequests({ client }: ControllerContext, node: Node, pods: Lister<Pod>, signal: AbortSignal) {
  const name = node.metadata?.name ?? '';
  const isGone = (uid: string): boolean => !pods.byIndex('node', name).some(({ metadata }) => metadata?.uid === uid);
  const gone = [...releasingOf(node).keys()].filter(isGone);
  if (gone.length === 0) return;
  const body = { metadata: { annotations: Object.fromEntries(gone.map((uid) => [`${RELEASING}${uid}`, null])) } };
  await client.patch(nodes, { namespace: '', name }, { type: 'merge', body }, { signal });
}
