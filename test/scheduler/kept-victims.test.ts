import t, { type Test } from 'tap';
import { nodes, podDisruptionBudgets, pods } from '../../src/client/resources.ts';
import { arrangeScheduler } from './arrange-scheduler.ts';
import { node, pod } from './arrange.ts';

/** Three full nodes, whose pods are ever more important. `urgent` gives the nodes that new, equal pods are promised. */
function fullNodes(t: Test) {
  const { client, start, get, advance } = arrangeScheduler(t);
  for (const priority of [1, 2, 3]) {
    const nodeName = `w${priority}`;
    client.seed(nodes, node(nodeName));
    client.seed(
      pods,
      pod(`on-${nodeName}`, { labels: { nodeName }, requests: { cpu: '4' }, spec: { nodeName, priority } }),
    );
  }
  start();
  const urgent = async (...names: string[]) => {
    client.seed(pods, ...names.map((name) => pod(name, { requests: { cpu: '4' }, spec: { priority: 9 } })));
    await advance(10);
    return Promise.all(names.map(async (name) => (await get(name)).status?.nominatedNodeName));
  };
  return { client, urgent, advance };
}

void t.test('pods that are alike are not promised the room of the same victim', async (t) => {
  t.same(await fullNodes(t).urgent('a', 'b', 'c', 'd'), ['w1', 'w2', 'w3', undefined]);
});

void t.test('a budget that comes between two pods that are alike counts for the second', async (t) => {
  const { client, urgent, advance } = fullNodes(t);
  t.same(await urgent('a'), ['w1']);
  client.seed(podDisruptionBudgets, {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { namespace: 'ns', name: 'guard' },
    spec: { selector: { matchLabels: { nodeName: 'w2' } }, minAvailable: 1 },
    status: { currentHealthy: 1, desiredHealthy: 1, expectedPods: 1, disruptionsAllowed: 0 },
  });
  await advance(10);
  t.same(await urgent('b'), ['w3']);
});
