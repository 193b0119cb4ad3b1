import { ignoring } from '../../api/status.ts';
import { nodes } from '../../client/resources.ts';
import { type CreateController, keyOf, queuedController } from '../controller.ts';

const ANNOTATION = 'node.alpha.kubernetes.io/ttl';
/** How many seconds a kubelet may keep a Secret or ConfigMap, by the number of Nodes. Steps back are taken later (`backAt`). */
const STEPS = [
  { nodes: 100, backAt: 0, seconds: 0 },
  { nodes: 500, backAt: 90, seconds: 15 },
  { nodes: 1000, backAt: 450, seconds: 30 },
  { nodes: 2000, backAt: 900, seconds: 60 },
  { nodes: Infinity, backAt: 1800, seconds: 300 },
] as const;

/** The step for a number of Nodes, from the one before. */
export function ttlStep(step: number, count: number): number {
  let next = step;
  while (count > (STEPS[next]?.nodes ?? Infinity)) next += 1;
  while (count < (STEPS[next]?.backAt ?? 0)) next -= 1;
  return next;
}

/** Tells kubelets how long they may keep what they have read: the more there are, the longer (pkg/controller/ttl). */
export const createNodeTtlController: CreateController = (context) => {
  const informer = context.informers.of(nodes);
  let step = 0;
  return queuedController({
    name: 'ttlcontroller',
    context,
    needs: [informer],
    connect: (queue) => {
      informer.onChange((before, now) => {
        const next = ttlStep(step, informer.lister.list().length);
        const isNew = next !== step;
        step = next;
        if (isNew) for (const node of informer.lister.list()) queue.add(keyOf(node));
        else if (
          now !== undefined &&
          now.metadata?.annotations?.[ANNOTATION] !== before?.metadata?.annotations?.[ANNOTATION]
        )
          queue.add(keyOf(now));
        else if (before === undefined && now !== undefined) queue.add(keyOf(now));
      });
    },
    reconcile: async (name, signal) => {
      const wanted = String(STEPS[step]?.seconds ?? 0);
      const node = informer.lister.get('', name);
      if (node === undefined || node.metadata?.annotations?.[ANNOTATION] === wanted) return;
      const body = { metadata: { annotations: { [ANNOTATION]: wanted } } };
      await context.client
        .patch(nodes, { namespace: '', name }, { type: 'merge', body }, { signal })
        .catch(ignoring('NotFound'));
    },
  });
};
