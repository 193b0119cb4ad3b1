import t from 'tap';
import type { Pod, Taint } from '../../../src/api/objects.ts';
import { coreEvents, nodes, persistentVolumeClaims, persistentVolumes, pods } from '../../../src/client/resources.ts';
import { evictionTimeMs } from '../../../src/api/eviction-rules.ts';
import { createTaintEvictionController } from '../../../src/controller/nodes/taint-eviction.ts';
import { startCluster } from '../cluster.ts';

const NOW_MS = Date.UTC(2026, 0, 1);
const NOW = '2026-01-01T00:00:00Z';

void t.test('evictionTimeMs() follows the shortest toleration, counted from when the taint was set', (t) => {
  const taint: Taint = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute', timeAdded: NOW };
  const tolerate = (tolerationSeconds?: number) => ({
    key: taint.key,
    operator: 'Exists' as const,
    effect: 'NoExecute' as const,
    ...(tolerationSeconds === undefined ? {} : { tolerationSeconds }),
  });
  t.equal(evictionTimeMs([taint], [], NOW_MS + 1), NOW_MS + 1, 'not tolerated: now');
  t.equal(evictionTimeMs([taint], [tolerate()], NOW_MS), undefined, 'tolerated for good');
  t.equal(evictionTimeMs([taint], [tolerate(5), tolerate(300)], NOW_MS + 2_000), NOW_MS + 5_000);
  t.equal(evictionTimeMs([taint], [tolerate(-1)], NOW_MS), NOW_MS);
  t.equal(evictionTimeMs([], [], NOW_MS), undefined);
  t.end();
});

void t.test(
  'a pod whose taint goes in time is spared and told so; one whose taint stays is deleted with the reason',
  async (t) => {
    const cluster = startCluster(t, [createTaintEvictionController()]);
    const { client, clock } = cluster;
    const taints: Taint[] = [{ key: 'broken', effect: 'NoExecute', timeAdded: NOW }];
    const conditions = [{ type: 'Ready', status: 'True' }];
    for (const name of ['mended', 'lost'])
      client.seed(nodes, {
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name },
        spec: { taints },
        status: { conditions },
      });
    const pod = (name: string, nodeName: string): Pod => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: 'ns', name },
      spec: {
        nodeName,
        containers: [{ name: 'c', image: 'one' }],
        tolerations: [{ key: 'broken', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 60 }],
      },
    });
    await client.create(pods, pod('spared', 'mended'));
    await client.create(pods, pod('deleted', 'lost'));
    await cluster.settle();
    await clock.advance(30_000);
    await client.patch(nodes, { namespace: '', name: 'mended' }, { type: 'merge', body: { spec: { taints: null } } });
    await clock.advance(40_000);
    await cluster.settle();
    const { items } = await client.list(pods);
    t.same(
      items.flatMap(({ metadata }) => (metadata?.deletionTimestamp === undefined ? [metadata?.name] : [])),
      ['spared'],
    );
    t.match(items.find(({ metadata }) => metadata?.name === 'deleted')?.status?.conditions, [
      { type: 'DisruptionTarget', status: 'True', reason: 'DeletionByTaintManager' },
    ]);
    const events = (await client.list(coreEvents)).items.map(({ message = '' }) => message).toSorted();
    t.same(events, ['Cancelling deletion of Pod ns/spared', 'Marking for deletion Pod ns/deleted']);
  },
);

void t.test('a failed board loses no pod that cannot move, and a slow one none for five minutes', async (t) => {
  const probe = async (address: string) => (address === 'slow' ? ('answers' as const) : ('silent' as const));
  const cluster = startCluster(t, [createTaintEvictionController(probe)]);
  const { client, clock } = cluster;
  const [key, hostname] = ['node.kubernetes.io/unreachable', 'kubernetes.io/hostname'];
  for (const name of ['dead', 'slow', 'well', 'fine'])
    client.seed(nodes, {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels: { [hostname]: name } },
      spec: { taints: ['dead', 'slow'].includes(name) ? [{ key, effect: 'NoExecute', timeAdded: NOW }] : [] },
      status: { conditions: [{ type: 'Ready', status: 'True' }], addresses: [{ type: 'InternalIP', address: name }] },
    });
  const term = { matchExpressions: [{ key: hostname, operator: 'In' as const, values: ['dead'] }] };
  const nodeAffinity = { required: { nodeSelectorTerms: [term] } };
  client.seed(persistentVolumes, {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'v' },
    spec: { nodeAffinity },
  });
  const claim = { metadata: { namespace: 'ns', name: 'c' }, spec: { volumeName: 'v' } };
  client.seed(persistentVolumeClaims, { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim });
  const specs = {
    free: { nodeName: 'dead' },
    'with-data': { nodeName: 'dead', volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'c' } }] },
    selecting: { nodeName: 'dead', nodeSelector: { [hostname]: 'dead' } },
    'on-slow': { nodeName: 'slow' },
  };
  const tolerations = [{ key, operator: 'Exists' as const, tolerationSeconds: 2 }];
  for (const [name, own] of Object.entries(specs)) {
    const spec = { ...own, tolerations, containers: [{ name: 'c', image: 'one' }] };
    await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'ns', name }, spec });
  }
  const evictedAfter = async (ms: number): Promise<unknown[]> => {
    await cluster.settle();
    await clock.advance(ms);
    const { items } = await client.list(pods);
    return items.filter(({ metadata }) => metadata?.deletionTimestamp).map(({ metadata }) => metadata?.name);
  };
  t.same(await evictedAfter(280_000), ['free']);
  t.same(await evictedAfter(120_000), ['free', 'on-slow']);
  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }];
  await client.patch(nodes, { namespace: '', name: 'dead' }, { type: 'merge', body: { spec: { taints } } });
  t.equal((await evictedAfter(1000)).length, 4, "an owner's taint evicts all");
});
