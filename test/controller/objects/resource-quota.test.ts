import t from 'tap';
import type { Pod, ResourceQuota } from '../../../src/api/objects.ts';
import { configMaps, pods, resourceQuotas } from '../../../src/client/resources.ts';
import { createResourceQuotaController } from '../../../src/controller/objects/resource-quota.ts';
import { startCluster } from '../cluster.ts';

const NAMESPACE = 'ns';

void t.test('a quota says what its namespace uses, and gives back what goes', async (t) => {
  const cluster = startCluster(t, [createResourceQuotaController]);
  const { client } = cluster;
  client.onRequest = (_method, path) => {
    const verbs = ['list', 'watch'];
    const resource = { name: 'configmaps', kind: 'ConfigMap', namespaced: true, verbs };
    return path === '/apis' ? { groups: [] } : { resources: [resource] };
  };
  const pod = (name: string, namespace = NAMESPACE): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name },
    spec: { containers: [{ name: 'c', resources: { requests: { cpu: '500m' } } }] },
  });
  const hard = { pods: '5', 'requests.cpu': '2', 'count/configmaps': '3', resourcequotas: '1' };
  for (const one of [pod('a'), pod('b'), pod('elsewhere', 'other')]) await client.create(pods, one);
  const metadata = { namespace: NAMESPACE, name: 'c' };
  await client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata });
  await client.create(resourceQuotas, {
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { namespace: NAMESPACE, name: 'room' },
    spec: { hard },
  });
  const status = async (): Promise<ResourceQuota['status']> =>
    (await client.get(resourceQuotas, NAMESPACE, 'room')).status;

  await cluster.settle();
  t.same(await status(), {
    hard,
    used: { pods: '2', 'requests.cpu': '1', 'count/configmaps': '1', resourcequotas: '1' },
  });
  await client.delete(pods, { namespace: NAMESPACE, name: 'a' }, {});
  await client.delete(configMaps, { namespace: NAMESPACE, name: 'c' }, {});
  await cluster.settle();
  t.same(await status(), {
    hard,
    used: { pods: '1', 'requests.cpu': '500m', 'count/configmaps': '0', resourcequotas: '1' },
  });
});

void t.test('a pod that gets a deadline leaves the scope NotTerminating', async (t) => {
  const cluster = startCluster(t, [createResourceQuotaController]);
  const { client } = cluster;
  const metadata = { namespace: NAMESPACE, name: 'a' };
  await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [{ name: 'c' }] } });
  const spec = { hard: { pods: '5' }, scopes: ['NotTerminating' as const] };
  await client.create(resourceQuotas, { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec });
  const used = async (): Promise<unknown> =>
    cluster.settle().then(async () => (await client.get(resourceQuotas, NAMESPACE, 'a')).status?.used);
  t.same(await used(), { pods: '1' });
  await client.patch(pods, metadata, { type: 'merge', body: { spec: { activeDeadlineSeconds: 60 } } });
  t.same(await used(), { pods: '0' });
});
