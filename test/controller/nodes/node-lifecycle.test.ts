import t from 'tap';
import type { Node, Pod } from '../../../src/api/objects.ts';
import { isPodReady } from '../../../src/api/pod-facts.ts';
import { StatusError } from '../../../src/api/status.ts';
import { nodes, pods } from '../../../src/client/resources.ts';
import { createNodeLifecycleController } from '../../../src/controller/nodes/node-lifecycle.ts';
import { startCluster } from '../cluster.ts';

void t.test('pods of a node that is not ready leave their Services, also when that went wrong at first', async (t) => {
  const cluster = startCluster(t, [createNodeLifecycleController(async () => 'answers')]);
  const { client } = cluster;
  let failures = 1;
  client.onCall = ({ verb, plural }) => {
    if (verb !== 'patch' || plural !== 'pods' || failures === 0) return;
    failures -= 1;
    throw new StatusError('Timeout', 'no answer');
  };
  client.seed<Pod>(pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'ns', name: 'web' },
    spec: { nodeName: 'w1', containers: [{ name: 'c', image: 'i' }] },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  });
  const status = { conditions: [{ type: 'Ready', status: 'False' }] };
  client.seed<Node>(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' }, status });
  await cluster.settle();
  t.equal(failures, 0);
  t.notOk(isPodReady(await client.get(pods, 'ns', 'web')));
});
