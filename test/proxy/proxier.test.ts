import t from 'tap';
import type { EndpointSlice, Service } from '../../src/api/objects.ts';
import type { Conntrack, Flow } from '../../src/host/conntrack.ts';
import { silentLog } from '../../src/process/log.ts';
import { healthAnswer } from '../../src/proxy/health-server.ts';
import { createCanary } from '../../src/proxy/canary.ts';
import { Proxier } from '../../src/proxy/proxier.ts';
import type { ServiceHealth } from '../../src/proxy/service-health.ts';
import { ProxyMetrics } from '../../src/proxy/proxy-metrics.ts';
import { createFakeClock, settle, type FakeClock } from '../fake/clock.ts';
import { createFakeNft, type FakeNft } from '../fake/nft.ts';
import { service, slice } from './world.ts';

const TABLE = { family: 'ip', name: 'bramble' } as const;

/** A proxier over a kernel in memory. */
class World {
  readonly nft: FakeNft = createFakeNft();
  readonly clock: FakeClock = createFakeClock();
  readonly metrics = new ProxyMetrics();
  readonly forgotten: Flow[] = [];
  rulesLost = 0;
  flows: Flow[] = [];
  readonly health = new Map<string, ServiceHealth | undefined>();
  readonly #services = new Map<string, Service>();
  readonly #slices = new Map<string, EndpointSlice>();
  readonly #stop = new AbortController();
  readonly #proxier: Proxier;
  readonly #running: Promise<void>;

  constructor(isRefused?: (nft: FakeNft) => boolean) {
    const conntrack: Conntrack = {
      flows: async (protocol) => this.flows.filter((flow) => flow.protocol === protocol),
      delete: async (flow) => void this.forgotten.push(flow),
    };
    this.#proxier = new Proxier({
      context: { family: 'ip', nodeName: 'n1', podCidr: '10.244.1.0/24' },
      clusterCidr: '10.244.0.0/16',
      nodeAddresses: ['192.168.7.1'],
      services: {
        get: (_, name) => this.#services.get(name),
        list: () => [...this.#services.values()],
        byIndex: () => [],
      },
      nft: this.nft,
      canary: isRefused && { ...createCanary('ip'), isRefused: async () => isRefused(this.nft) },
      conntrack,
      metrics: this.metrics,
      health: { set: (key, health) => void this.health.set(key, health) },
      onRulesLost: () => (this.rulesLost += 1),
      log: silentLog,
      clock: this.clock,
    });
    this.#running = this.#proxier.run(this.#stop.signal);
  }

  put(next: Service, endpoints: EndpointSlice): void {
    const name = next.metadata?.name ?? '';
    const before = this.#services.get(name);
    const sliceBefore = this.#slices.get(name);
    this.#services.set(name, next);
    this.#slices.set(name, endpoints);
    this.#proxier.onService(before, next);
    this.#proxier.onSlice(sliceBefore, endpoints);
  }

  /** This node is in that zone now. */
  move(zone: string): void {
    this.#proxier.onNode({ family: 'ip', nodeName: 'n1', podCidr: '10.244.1.0/24', zone });
  }

  async addresses(): Promise<string[]> {
    const { signal } = this.#stop;
    return [...((await this.nft.list(TABLE, signal))?.elements.get('service-ips')?.keys() ?? [])];
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }
}

async function open(
  t: { teardown: (act: () => Promise<void>) => unknown },
  isRefused?: (nft: FakeNft) => boolean,
): Promise<World> {
  const world = new World(isRefused);
  t.teardown(() => world.stop());
  await settle();
  await world.clock.advance(100);
  return world;
}

const web = service('web', { clusterIP: '10.96.0.10' });
const api = service('api', { clusterIP: '10.96.0.11' });

void t.test('Proxier batches: the first change at once, the next ones together', async (t) => {
  const world = await open(t);
  const before = world.nft.transactions.length;
  world.put(web, slice('web', ['10.244.1.1']));
  await settle();
  t.equal(world.nft.transactions.length, before + 1);
  world.put(api, slice('api', ['10.244.1.2']));
  world.put(web, slice('web', ['10.244.1.1', '10.244.1.3']));
  await settle();
  t.equal(world.nft.transactions.length, before + 1, 'not within 100 ms');
  await world.clock.advance(100);
  t.equal(world.nft.transactions.length, before + 2);
  t.same((await world.addresses()).toSorted(), ['10.96.0.10 . tcp . 80', '10.96.0.11 . tcp . 80']);
});

void t.test('Proxier sends as much for one Service of many as for one of few', async (t) => {
  const world = await open(t);
  const many = Array.from({ length: 500 }, (_, index) =>
    service(`s${index}`, { clusterIP: `10.97.${index >> 8}.${index & 255}` }),
  );
  for (const one of many) world.put(one, slice(one.metadata?.name ?? '', ['10.244.1.1']));
  await settle();
  await world.clock.advance(1000);
  world.put(web, slice('web', ['10.244.1.1']));
  await settle();
  t.ok((world.nft.transactions.at(-1)?.length ?? 99) < 10, `${world.nft.transactions.at(-1)?.length} commands`);
});

// The Node may register, and get its zone and its pods' addresses, long after the proxy has started.
void t.test('Proxier follows what its Node says', async (t) => {
  const world = await open(t);
  const places = [
    { address: '10.244.1.1', hints: { forZones: [{ name: 'a' }] } },
    { address: '10.244.1.2', hints: { forZones: [{ name: 'b' }] } },
  ];
  world.put(web, slice('web', places));
  await settle();
  const endpoints = async (): Promise<number | undefined> => {
    const chains = (await world.nft.list(TABLE, new AbortController().signal))?.chains ?? new Map<string, number>();
    return chains.entries().find(([name]) => name.startsWith('service-') && name.includes('default/web'))?.[1];
  };
  t.equal(await endpoints(), 2);
  world.move('b');
  await world.clock.advance(1000);
  t.equal(await endpoints(), 1);
});

void t.test('Proxier writes the whole table again when a transaction fails, and when someone flushed it', async (t) => {
  const world = await open(t);
  world.put(web, slice('web', ['10.244.1.1']));
  await settle();
  await world.clock.advance(100);
  world.nft.flushRuleset();
  world.put(api, slice('api', ['10.244.1.2']));
  await settle();
  t.same(await world.addresses(), [], 'the change alone could not be applied');
  await world.clock.advance(500);
  t.same((await world.addresses()).toSorted(), ['10.96.0.10 . tcp . 80', '10.96.0.11 . tcp . 80']);
});

for (const [what, flush] of [
  ['the ruleset', (nft: FakeNft) => nft.flushRuleset()],
  ['the rules of its table', (nft: FakeNft) => nft.flushTable(TABLE)],
] as const)
  void t.test(`Proxier notices within 15 s that someone flushed ${what}, says so and writes all again`, async (t) => {
    const world = await open(t);
    world.put(web, slice('web', ['10.244.1.1']));
    await settle();
    await world.clock.advance(15_000);
    t.equal(world.rulesLost, 0, 'its own looking does no harm');
    const before = world.nft.rules(TABLE, 'services').length;
    t.ok(before > 0);
    flush(world.nft);
    await world.clock.advance(15_000);
    await settle();
    t.equal(world.nft.rules(TABLE, 'services').length, before);
    t.same(await world.addresses(), ['10.96.0.10 . tcp . 80']);
    t.equal(world.rulesLost, 1);
    await world.clock.advance(30_000);
    t.equal(world.rulesLost, 1, 'once');
  });

for (const [canary, isRefused, withinSeconds, checksAtRest] of [
  ['works', (nft: FakeNft) => nft.rules(TABLE, 'services').length > 0, 2, 2],
  ['always passes', () => false, 16, 8],
  ['is refused by another firewall', () => true, 62, 2],
] as const)
  void t.test(`With a canary that ${canary}, Proxier notices a flush within ${withinSeconds} s`, async (t) => {
    const world = await open(t, isRefused);
    const pass = async (seconds: number): Promise<void> => {
      for (let i = 0; i < seconds; i += 1) await world.clock.advance(1000);
    };
    await pass(125);
    const checks = world.nft.transactions.filter(([first]) => first !== undefined && 'flush' in first);
    t.equal(checks.length, checksAtRest, 'and seldom starts nft at rest');
    world.nft.flushRuleset();
    await pass(withinSeconds);
    t.equal(world.rulesLost, 1);
  });

void t.test('Proxier forgets flows to an endpoint that is gone, once the rules have changed', async (t) => {
  for (const protocol of ['UDP', 'TCP'] as const) {
    const world = await open(t);
    const dns = service('dns', { clusterIP: '10.96.0.12' }, { protocol });
    world.put(dns, slice('dns', ['10.244.1.1', '10.244.1.2'], protocol));
    await settle();
    await world.clock.advance(100);
    const to = (replySource: string, of: Flow['protocol']): Flow => ({
      protocol: of,
      destination: '10.96.0.12',
      destinationPort: 80,
      replySource,
      replyPort: 8080,
    });
    world.flows = (['udp', 'tcp'] as const).flatMap((of) => [to('10.244.1.1', of), to('10.244.1.2', of)]);
    world.put(dns, slice('dns', ['10.244.1.2'], protocol));
    await settle();
    t.same(world.forgotten, [to('10.244.1.1', protocol === 'UDP' ? 'udp' : 'tcp')]);
  }
});

// kube-proxy's /healthz: not before the first sync, and not with a change that waits for too long.
void t.test('healthAnswer() follows the syncs, and says no on a node that leaves', async (t) => {
  const clock = createFakeClock();
  const metrics = new ProxyMetrics();
  const at = (path: '/healthz' | '/livez', taints: string[] = []): number =>
    healthAnswer(
      {
        metrics,
        clock,
        node: () => ({
          apiVersion: 'v1',
          kind: 'Node',
          spec: { taints: taints.map((key) => ({ key, effect: 'NoSchedule' })) },
        }),
      },
      path,
    ).status;
  t.equal(at('/healthz'), 503, 'before the first sync');
  metrics.synced(clock.nowMs(), 1, 1);
  t.equal(at('/healthz'), 200);
  t.equal(at('/healthz', ['ToBeDeletedByClusterAutoscaler']), 503);
  t.equal(at('/livez', ['ToBeDeletedByClusterAutoscaler']), 200);
  metrics.pending(clock.nowMs());
  await clock.advance(59_000);
  t.equal(at('/livez'), 200);
  await clock.advance(2000);
  t.equal(at('/livez'), 503, 'a change has been waiting for a minute');
  metrics.synced(clock.nowMs(), 1, 1);
  t.equal(at('/livez'), 200);
});

void t.test('Proxier tells of the health check port of a Service that keeps to local endpoints', async (t) => {
  const world = await open(t);
  const spec = { clusterIP: '10.96.0.12', healthCheckNodePort: 31_234 };
  const places = ['10.244.1.5', { address: '10.244.2.5', node: 'n2' }];
  world.put(service('lb', { ...spec, externalTrafficPolicy: 'Local' }), slice('lb', places));
  await settle();
  const health = { namespace: 'default', name: 'lb', port: 31_234, localEndpoints: 1 };
  t.same(world.health.get('default/lb'), health);
  world.put(service('lb', { ...spec, externalTrafficPolicy: 'Cluster' }), slice('lb', places));
  await world.clock.advance(100);
  t.equal(world.health.get('default/lb'), undefined);
});
