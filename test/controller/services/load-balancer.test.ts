import t from 'tap';
import { assignedAddresses } from '../../../src/api/load-balancer.ts';
import type { Service } from '../../../src/api/objects.ts';
import { notFound } from '../../../src/api/status.ts';
import { configMaps, coreEvents, nodes, services } from '../../../src/client/resources.ts';
import { createLoadBalancerController } from '../../../src/controller/services/load-balancer.ts';
import { startCluster } from '../cluster.ts';

const door = (name: string): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'home', name },
  spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
});

void t.test('Services without a class are left to MetalLB once it has a pool for them', async (t) => {
  const cluster = startCluster(t, [
    createLoadBalancerController({ whoHas: async () => undefined, apiNames: new Set() }),
  ]);
  const { client, clock } = cluster;
  let pools: readonly object[] | undefined;
  client.onRequest = () => {
    if (pools === undefined) throw notFound('ipaddresspools', '');
    return { items: pools };
  };
  const addressOf = async (name: string): Promise<string | undefined> => {
    await cluster.settle();
    return (await client.get(services, 'home', name)).status?.loadBalancer?.ingress?.[0]?.ip;
  };
  await client.create(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'kube-system', name: 'bramble-network' },
    data: { loadBalancerAddresses: '192.168.1.200-192.168.1.209' },
  });
  await client.create(services, door('before'));
  t.match(await addressOf('before'), /^192\.168\.1\.20/, 'no MetalLB');
  pools = [];
  await client.create(services, door('installed'));
  t.match(await addressOf('installed'), /^192\.168\.1\.20/, 'MetalLB has no pool: nobody else would give one');
  pools = [{ spec: { autoAssign: false } }, { spec: {} }];
  await client.create(services, door('left'));
  t.equal(await addressOf('left'), undefined);

  const taken = await client.get(services, 'home', 'before');
  const status = { ...taken.status, loadBalancer: { ingress: [{ ip: '192.168.1.50' }] } };
  await client.update(services, { ...taken, status }, { subresource: 'status' });
  t.equal(await addressOf('before'), '192.168.1.50', 'what MetalLB takes over it keeps');

  await clock.advance(61_000);
  await cluster.settle();
  const said = (await client.list(coreEvents)).items.filter(({ reason }) => reason === 'LeftToMetalLB');
  t.same(
    said.map(({ involvedObject }) => involvedObject.name),
    ['left'],
  );
  pools = [{ spec: { autoAssign: false } }];
  await clock.advance(61_000);
  t.match(await addressOf('left'), /^192\.168\.1\.20/);
});

void t.test("a Service is warned of external addresses and names that are another's", async (t) => {
  const cluster = startCluster(t, [
    createLoadBalancerController({ whoHas: async () => undefined, apiNames: new Set(['192.168.1.50']) }),
  ]);
  const { client } = cluster;
  client.onRequest = () => ({ items: [] });
  const metadata = { namespace: 'kube-system', name: 'bramble-network' };
  await client.create(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata,
    data: { loadBalancerAddresses: '192.168.1.200-192.168.1.209' },
  });
  await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w2' } });
  await client.create(services, door('w2'));
  await client.create(services, door('fine'));
  await client.create(services, {
    ...door('api'),
    spec: { externalIPs: ['192.168.1.50', '192.168.1.60'], ports: [{ port: 6443 }] },
  });
  await cluster.settle();
  const warnings = (await client.list(coreEvents)).items.filter(({ type }) => type === 'Warning');
  t.same(warnings.map(({ message = '' }) => message).toSorted(), [
    'The external address 192.168.1.50 has no effect: it is an address of pods, of Services or of the API',
    "w2.local is not announced to the home: it is the name of a board or of the cluster's page",
  ]);
});

void t.test('after a new router, pool and addresses keep their host numbers', async (t) => {
  const networks = { present: '192.168.1.0/24', former: [] as string[] };
  const cluster = startCluster(t, [
    createLoadBalancerController({ whoHas: async () => undefined, apiNames: new Set(), networks }),
  ]);
  const { client } = cluster;
  client.onRequest = () => ({ items: [] });
  const metadata = { namespace: 'kube-system', name: 'bramble-network' };
  const data = { loadBalancerAddresses: '192.168.1.200-192.168.1.209' };
  await client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
  for (const [name, loadBalancerIP] of Object.entries({ any: '', fixed: '192.168.1.53', routed: '172.16.0.1' }))
    await client.create(services, { ...door(name), spec: { ...door(name).spec, loadBalancerIP } });
  const addresses = async (): Promise<string> => {
    await cluster.settle();
    return (await client.list(services)).items.map(({ status }) => status?.loadBalancer?.ingress?.[0]?.ip).join();
  };
  const before = await addresses();
  t.match(before, /^192\.168\.1\.20\d,192\.168\.1\.53,172\.16\.0\.1$/);
  Object.assign(networks, { present: '10.0.4.0/22', former: ['192.168.1.0/24'] });
  await client.patch(configMaps, metadata, { type: 'merge', body: { data: { formerNetworks: '192.168.1.0/24' } } });
  t.equal(await addresses(), before.replaceAll('192.168.1.', '10.0.4.'));
});

void t.test('a dual-stack Service gets an address of each family that has a pool', async (t) => {
  const whoHas = async (address: string): Promise<string | undefined> => (address === 'fd00::9' ? 'a:mac' : undefined);
  const cluster = startCluster(t, [createLoadBalancerController({ whoHas, apiNames: new Set() })]);
  const { client, clock } = cluster;
  client.onRequest = () => ({ items: [] });
  const key = { namespace: 'kube-system', name: 'bramble-network' };
  await client.create(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: key,
    data: { loadBalancerAddresses: '192.168.1.200' },
  });
  const both = door('both');
  await client.create(services, {
    ...both,
    spec: { ...both.spec, ipFamilyPolicy: 'PreferDualStack', ipFamilies: ['IPv4', 'IPv6'] },
  });
  const assigned = async (): Promise<readonly string[]> => {
    await cluster.settle();
    await clock.advance(2000);
    await cluster.settle();
    return assignedAddresses(await client.get(services, 'home', 'both'));
  };
  t.same(await assigned(), ['192.168.1.200']);
  t.same(
    (await client.list(coreEvents)).items.filter(({ type }) => type === 'Warning'),
    [],
  );
  await client.patch(configMaps, key, {
    type: 'merge',
    body: { data: { loadBalancerAddresses: '192.168.1.200, fd00::9-fd00::a' } },
  });
  t.same(await assigned(), ['192.168.1.200', 'fd00::a']);
  t.match(
    (await client.get(services, 'home', 'both')).status?.conditions?.[0],
    { type: 'bramble/AddressAssigned', message: /for 192.168.1.200$/ },
    'as older boards read it',
  );
});
