import t from 'tap';
import type { Service, ServiceCIDR } from '../../../src/api/objects.ts';
import { MemoryStorage } from '../memory-storage.ts';
import { DecisionServer, messageOf } from '../decision-server.ts';

const service = (name: string, spec: Service['spec']) => ({
  metadata: { namespace: 'default', name },
  spec: { ports: [{ port: 80 }], ...spec },
});

void t.test('Services get addresses and ports that nobody else has, and give them back', async (t) => {
  const storage = new MemoryStorage();
  const [a, b] = [await DecisionServer.start(storage), await DecisionServer.start(storage)];
  const both = await Promise.all(
    [0, 1, 2, 3, 4, 5].map((i) =>
      (i % 2 === 0 ? a : b).create<Service>('services', service(`s${i}`, { type: 'NodePort' })),
    ),
  );
  t.equal(new Set(both.map(({ spec }) => spec?.clusterIP)).size, 6, 'six addresses');
  t.equal(new Set(both.map(({ spec }) => spec?.ports?.[0]?.nodePort)).size, 6, 'six ports');

  const dns = await a.create<Service>('services', service('dns', { clusterIP: '10.96.0.10' }));
  t.match(dns.spec, {
    clusterIPs: ['10.96.0.10'],
    ipFamilies: ['IPv4'],
    ipFamilyPolicy: 'SingleStack',
    internalTrafficPolicy: 'Cluster',
  });
  const again = service('again', { clusterIP: '10.96.0.10' });
  t.equal(
    await messageOf(b.create('services', again)),
    '422 Service "again" is invalid: spec.clusterIPs: Invalid value: ["10.96.0.10"]: failed to allocate IP 10.96.0.10: provided IP is already allocated',
  );
  t.match(
    await messageOf(b.create('services', service('dns', { clusterIP: '10.96.0.10' }))),
    /^409 services "dns" already exists/,
  );
  t.match(
    await messageOf(b.create('services', again)),
    /already allocated/,
    'a create that failed gave nothing back of another',
  );
  t.match(
    await messageOf(b.create('services', service('out', { clusterIP: '10.1.1.1' }))),
    /the provided network does not match the current range/,
  );
  await b.delete('services', 'default', 'dns');
  t.equal((await b.create<Service>('services', again)).spec?.clusterIP, '10.96.0.10', 'free again');

  const [first] = both;
  if (first?.spec === undefined) throw new Error('no service');
  const port = first.spec.ports?.[0]?.nodePort;
  const inside = await a.update<Service>('services', { ...first, spec: { ...first.spec, type: 'ClusterIP' } });
  t.equal(inside.spec?.ports?.[0]?.nodePort, undefined, 'a port goes with its type');
  t.equal(inside.spec?.externalTrafficPolicy, undefined);
  const taker = service('taker', {
    type: 'NodePort',
    ports: [{ port: 80, ...(port === undefined ? {} : { nodePort: port }) }],
  });
  t.equal((await b.create<Service>('services', taker)).spec?.ports?.[0]?.nodePort, port);
  const headless = await a.create<Service>('services', service('headless', { clusterIP: 'None' }));
  t.same(headless.spec?.clusterIPs, ['None']);
});

// pkg/registry/core/service/storage/alloc.go, initIPFamilyFields, on a cluster of one family.
void t.test('a headless Service without a selector is of both families unless it says otherwise', async (t) => {
  const server = await DecisionServer.start(new MemoryStorage());
  const selector = { app: 'x' };
  for (const [what, spec, policy, families] of [
    ['no selector', { clusterIP: 'None' }, 'RequireDualStack', ['IPv4', 'IPv6']],
    ['IPv6', { clusterIP: 'None', ipFamilies: ['IPv6'] }, 'RequireDualStack', ['IPv6', 'IPv4']],
    ['said', { clusterIP: 'None', ipFamilyPolicy: 'SingleStack', ipFamilies: ['IPv6'] }, 'SingleStack', ['IPv6']],
    ['a selector', { clusterIP: 'None', selector }, 'SingleStack', ['IPv4']],
    ['an address', {}, 'SingleStack', ['IPv4']],
    ['both if possible', { ipFamilyPolicy: 'PreferDualStack', selector }, 'PreferDualStack', ['IPv4']],
  ] as const) {
    const name = what.toLowerCase().replaceAll(' ', '-');
    const made = await server.create<Service>('services', service(name, structuredClone(spec) as Service['spec']));
    t.match(made.spec, { ipFamilyPolicy: policy, ipFamilies: families }, what);
    t.equal(made.spec?.ipFamilies?.length, families.length, what);
  }
  for (const [spec, says] of [
    [
      { clusterIP: 'None', selector, ipFamilies: ['IPv6'] },
      /spec.ipFamilies\[0\]: Invalid value: "IPv6": not configured/,
    ],
    [{ clusterIP: 'None', selector, ipFamilyPolicy: 'RequireDualStack' }, /not configured for dual-stack services/],
    [{ clusterIP: 'None', ipFamilyPolicy: 'SingleStack', ipFamilies: ['IPv4', 'IPv6'] }, /when multiple IP families/],
  ] as const)
    t.match(
      await messageOf(server.create('services', service('wrong', structuredClone(spec) as Service['spec']))),
      says,
    );
});

void t.test('a port keeps its node port by its name, and gives it back with the type', async (t) => {
  const server = await DecisionServer.start(new MemoryStorage());
  const ports = (http: number) => [
    { name: 'http', port: http },
    { name: 'dns', port: 53, nodePort: 30053 },
  ];
  const first = await server.create<Service>('services', service('web', { type: 'NodePort', ports: ports(80) }));
  const given = first.spec?.ports?.[0]?.nodePort;
  const metadata = { ...service('web', {}).metadata, resourceVersion: first.metadata?.resourceVersion ?? '' };
  const moved = await server.update<Service>('services', { metadata, spec: { type: 'NodePort', ports: ports(8080) } });
  t.equal(moved.spec?.ports?.[0]?.nodePort, given, 'another port of the same name');
  const now = { ...metadata, resourceVersion: moved.metadata?.resourceVersion ?? '' };
  const inside = await server.update<Service>('services', {
    metadata: now,
    spec: { type: 'ClusterIP', ports: ports(8080) },
  });
  t.same(
    inside.spec?.ports?.map(({ nodePort }) => nodePort),
    [undefined, undefined],
    'one was in the manifest',
  );
});

void t.test('Services get addresses of each ServiceCIDR that is ready, and of none that goes', async (t) => {
  const server = await DecisionServer.start(new MemoryStorage());
  const { registry } = server;
  const ranges = 'servicecidrs.networking.k8s.io';
  const say = async (name: string, status: 'True' | 'False'): Promise<unknown> => {
    const condition = { type: 'Ready', status, reason: '', message: '', lastTransitionTime: '2026-01-01T00:00:00Z' };
    const change = (range: ServiceCIDR): ServiceCIDR => ({ ...range, status: { conditions: [condition] } });
    return registry.update<ServiceCIDR>(ranges, '', name, change, 'status');
  };
  const make = (name: string, clusterIP: string): Promise<string> =>
    messageOf(server.create('services', service(name, { clusterIP })));
  await server.create(ranges, { metadata: { name: 'more' }, spec: { cidrs: ['10.200.0.0/29'] } });
  t.match(await make('early', '10.200.0.1'), /does not match the current range/);
  await say('more', 'True');
  await registry.list(ranges, ''); // the cache knows it, too
  t.equal(await make('second', '10.200.0.1'), 'no error');
  t.equal(await make('first', '10.96.0.20'), 'no error', 'the configured range, which nobody has made an object of');

  await server.create(ranges, { metadata: { name: 'kubernetes' }, spec: { cidrs: ['10.96.0.0/12'] } });
  await say('kubernetes', 'False');
  await registry.list(ranges, '');
  t.match(await make('late', '10.96.0.21'), /does not match the current range/);
  const any = await server.create<Service>('services', service('any', {}));
  t.match(any.spec?.clusterIP, /^10\.200\.0\.[2-6]$/);
});

void t.test('with two ranges, Services get and give up a second family as upstream lets them', async (t) => {
  const storage = new MemoryStorage();
  const [without, dual] = [
    await DecisionServer.start(storage),
    await DecisionServer.start(storage, { ranges: '10.96.0.0/12,fd00:0:0:1::/108' }),
  ];
  const shape = ({ spec }: Service): string =>
    `${spec?.ipFamilies?.join()} ${spec?.clusterIPs?.map((one) => one.slice(0, 3)).join()}`;
  const make = async (name: string, spec: Service['spec']): Promise<Service> =>
    dual.create<Service>('services', service(name, spec));
  const change = async (old: Service, spec: Service['spec'], server = dual): Promise<Service> =>
    server.update<Service>('services', { ...old, spec: { ...old.spec, ...spec } });
  t.equal(shape(await make('six', { ipFamilies: ['IPv6'] })), 'IPv6 fd0');
  t.equal(
    shape(await make('headless', { clusterIP: 'None', selector: { a: 'b' }, ipFamilyPolicy: 'PreferDualStack' })),
    'IPv4,IPv6 Non',
  );
  const fixed = await make('fixed', { clusterIP: 'FD00:0:0:1::0:50', ipFamilyPolicy: 'RequireDualStack' });
  t.equal(shape(fixed), 'IPv6,IPv4 fd0,10.');
  t.match(await messageOf(make('twice', { clusterIP: 'fd00:0:0:1::50' })), /already allocated/, 'in any spelling');
  t.match(await messageOf(make('odd', { clusterIP: '10.96.0.9', ipFamilies: ['IPv6'] })), /expected an IPv6 address/);
  t.match(await messageOf(change(fixed, { ipFamilies: ['IPv4', 'IPv6'] })), /expected an IPv4 address/);
  t.equal(
    shape(await change(fixed, { selector: { a: 'b' } }, without)),
    shape(fixed),
    'a server without IPv6 leaves it whole',
  );

  const early = await without.create<Service>('services', service('early', { ipFamilyPolicy: 'PreferDualStack' }));
  const edited = await change(early, { selector: { a: 'b' } });
  t.equal(shape(edited), 'IPv4 10.', 'an edit of something else adds no family');
  const both = await change(edited, { ipFamilyPolicy: 'RequireDualStack' });
  t.equal(shape(both), 'IPv4,IPv6 10.,fd0');
  t.match(await messageOf(change(both, { ipFamilies: ['IPv4'] })), /must be 'SingleStack' to release/);
  t.same((await change(both, { ipFamilyPolicy: 'SingleStack' })).spec?.clusterIPs, early.spec?.clusterIPs);
  const released = both.spec?.clusterIPs?.[1] ?? '';
  t.equal((await make('next', { clusterIP: released })).spec?.clusterIP, released);
});
