import t, { type Test } from 'tap';
import type { PodSpec } from '../../../src/api/objects.ts';
import { StatusError } from '../../../src/api/status.ts';
import { rfc3339 } from '../../../src/api/time.ts';
import { nodes, pods } from '../../../src/client/resources.ts';
import { createRespreadController } from '../../../src/controller/nodes/respread.ts';
import { startCluster } from '../cluster.ts';

/** Two boards, of which w2 is off. Evictions are noted, and remove the pod unless its name begins with `guarded`. */
async function shelf(t: Test) {
  const cluster = startCluster(t, [createRespreadController]);
  const { client, clock } = cluster;
  const ready = (status: string) => ({
    allocatable: { memory: '1Gi' },
    conditions: [{ type: 'Ready', status, lastTransitionTime: rfc3339(clock.nowMs()) }],
  });
  const setReady = async (name: string, status: string): Promise<void> => {
    const body = { status: ready(status) };
    await client.patch(nodes, { namespace: '', name }, { type: 'merge', body }, { subresource: 'status' });
    await clock.advance(2000);
  };
  for (const name of ['w1', 'w2']) await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name } });
  await setReady('w1', 'True');
  const evicted: string[] = [];
  client.onRequest = async (_method, path) => {
    const name = path.split('/').at(-2) ?? '';
    if (name.startsWith('guarded')) throw new StatusError('TooManyRequests', 'budget');
    evicted.push(name);
    await client.delete(pods, { namespace: 'ns', name }, { gracePeriodSeconds: 0 });
  };
  const add = async (name: string, nodeName: string, more: Partial<PodSpec> = {}): Promise<void> => {
    const set = name.split('-')[0] ?? '';
    const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: set, uid: set, controller: true };
    const spec = { nodeName, containers: [{ name: 'c', image: 'i' }], ...more };
    const metadata = { namespace: 'ns', name, ownerReferences: [owner] };
    await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec });
    await cluster.startPods();
    await clock.advance(2000);
  };
  return { clock, setReady, add, evicted };
}

void t.test('crowded replicas are spread once the board is steady, one at a time, and none twice', async (t) => {
  const { clock, setReady, add, evicted } = await shelf(t);
  for (const name of ['a-1', 'a-2', 'b-1', 'b-2', 'single-1']) await add(name, 'w1');
  await setReady('w2', 'True');
  await clock.advance(50_000);
  t.same(evicted, []);
  await clock.advance(60_000);
  t.same(evicted, ['a-2'], 'the next waits for the replacement');
  await add('a-3', 'w2');
  await clock.advance(20_000);
  t.same(evicted, ['a-2', 'b-2']);
  // A scheduler that insists on w1 is not fought for ever.
  for (const name of ['b-3', 'b-4']) {
    await add(name, 'w1');
    await clock.advance(600_000);
  }
  t.same(evicted, ['a-2', 'b-2', 'b-1']);
});

void t.test('pods stay that a budget guards, that have data, or that do not fit the board', async (t) => {
  const { clock, setReady, add, evicted } = await shelf(t);
  const kinds: Record<string, Partial<PodSpec>> = {
    guarded: {},
    data: { volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'd' } }] },
    choosy: { nodeSelector: { disk: 'ssd' } },
    large: { containers: [{ name: 'c', image: 'i', resources: { requests: { memory: '2Gi' } } }] },
    plain: {},
  };
  for (const [set, spec] of Object.entries(kinds)) for (const i of [1, 2]) await add(`${set}-${i}`, 'w1', spec);
  await setReady('w2', 'True');
  await clock.advance(900_000);
  t.same(evicted, ['plain-2']);
});

void t.test('a board that comes and goes must be steady for longer each time', async (t) => {
  const { clock, setReady, add, evicted } = await shelf(t);
  for (const name of ['a-1', 'a-2']) await add(name, 'w1');
  for (const status of ['True', 'Unknown', 'True', 'Unknown', 'True']) await setReady('w2', status);
  await clock.advance(220_000);
  t.same(evicted, []);
  await clock.advance(40_000);
  t.same(evicted, ['a-2']);
});
