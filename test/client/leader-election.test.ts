import t from 'tap';
import { StatusError } from '../../src/api/status.ts';
import type { ApiClient } from '../../src/client/api-client.ts';
import { type LeaderElectionOptions, runLeaderElection } from '../../src/client/leader-election.ts';
import { leadingClient } from '../../src/client/leading-client.ts';
import { configMaps, leases } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import { createFakeApiClient, type FakeApiClient } from '../fake/api-client.ts';
import { createFakeClock, settle, type FakeClock } from '../fake/clock.ts';

const lease = { namespace: 'kube-system', name: 'kube-scheduler' };

/** A candidate that notes from when to when it led. */
function candidate(
  client: FakeApiClient,
  clock: FakeClock,
  identity: string,
  reach: () => boolean = () => true,
  extra: Pick<LeaderElectionOptions, 'predecessors' | 'isGated' | 'lives'> = {},
) {
  const stop = new AbortController();
  const spells: string[] = [];
  const own = Object.create(client) as FakeApiClient;
  for (const verb of ['get', 'create', 'update'] as const) {
    Object.assign(own, {
      [verb]: async (...args: never[]) => {
        if (!reach()) throw new StatusError('ServiceUnavailable', 'cut off');
        const { signal } = (args.at(-1) ?? {}) as { signal?: AbortSignal };
        const aborted = new Promise((_resolve, reject) => {
          signal?.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
        });
        return Promise.race([(client[verb] as (...all: never[]) => Promise<unknown>)(...args), aborted]);
      },
    });
  }
  let writer: ApiClient | undefined;
  const running = runLeaderElection(
    { ...extra, client: own, lease, identity, clock, log: silentLog, random: () => 0 },
    async (signal, gate) => {
      writer = leadingClient(client, gate);
      const from = clock.monotonicMs();
      await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
      spells.push(`${from}-${clock.monotonicMs()}`);
    },
    stop.signal,
  );
  /** What became of each write that it tried as the leader. */
  const writes: string[] = [];
  const write = (name: string): void =>
    void writer?.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'ns', name } }).then(
      () => writes.push(`${name} written`),
      () => writes.push(`${name} refused`),
    );
  return { stop, spells, running, write, writes };
}

void t.test('one candidate leads and renews; a clean stop hands over at once', async (t) => {
  const client = createFakeApiClient();
  const clock = createFakeClock();
  const a = candidate(client, clock, 'a');
  await clock.advance(0);
  const b = candidate(client, clock, 'b');
  await clock.advance(60_000);
  t.same(b.spells, []);
  const held = await client.get(leases, lease.namespace, lease.name);
  t.match(held.spec, { holderIdentity: 'a', leaseDurationSeconds: 8, leaseTransitions: 0, renewTime: /\.\d{6}Z$/ });

  a.stop.abort();
  await a.running;
  t.same(a.spells, ['0-60000']);
  await clock.advance(2000);
  t.equal((await client.get(leases, lease.namespace, lease.name)).spec?.holderIdentity, 'b');
  t.equal((await client.get(leases, lease.namespace, lease.name)).spec?.leaseTransitions, 1);
  b.stop.abort();
  await b.running;
  t.same(b.spells, ['62000-62000']);
});

void t.test(
  'a candidate does not wait for the lease of an earlier start of its own process, only of others',
  async (t) => {
    const client = createFakeApiClient();
    const clock = createFakeClock();
    const holder = async () => (await client.get(leases, lease.namespace, lease.name)).spec?.holderIdentity;
    const end = async ({ stop, running }: ReturnType<typeof candidate>) => {
      stop.abort();
      await running;
    };
    let isPlugIn = true;
    const first = candidate(client, clock, 'c1_x_1', () => isPlugIn);
    await clock.advance(1000);
    isPlugIn = false;

    const other = candidate(client, clock, 'c10_x_1', undefined, { predecessors: 'c10_x_' });
    await clock.advance(100);
    t.equal(await holder(), 'c1_x_1', 'another board waits');
    const second = candidate(client, clock, 'c1_x_2', undefined, { predecessors: 'c1_x_' });
    await clock.advance(100);
    t.equal(await holder(), 'c1_x_2', 'the same board does not');
    await end(first);

    // One that is met later is no predecessor: it lives, against all agreement, and is treated like any other.
    const third = candidate(client, clock, 'c1_x_3', undefined, { predecessors: 'c1_x_' });
    await clock.advance(100);
    t.equal(await holder(), 'c1_x_3');
    await clock.advance(20_000);
    const { spec } = await client.get(leases, lease.namespace, lease.name);
    t.match(spec, { holderIdentity: 'c1_x_3', leaseTransitions: 2 }, 'the second does not take it back');
    for (const each of [second, third, other]) await end(each);
  },
);

void t.test(
  'a leader that was late, with nobody else there, asks for twice the time until it is quick again',
  async (t) => {
    const client = createFakeApiClient();
    const clock = createFakeClock();
    let isCut = false;
    const a = candidate(client, clock, 'a', () => !isCut);
    const cut = async (ms: number): Promise<void> => {
      isCut = true;
      await clock.advance(ms);
      isCut = false;
      await clock.advance(4000);
    };
    const asked = async () => (await client.get(leases, lease.namespace, lease.name)).spec?.leaseDurationSeconds;
    await clock.advance(20_000);
    await cut(8000);
    t.equal(a.spells.length, 1, 'lost once');
    t.equal(await asked(), 16);
    await cut(8000);
    t.equal(a.spells.length, 1, 'as long again costs nothing now');
    await clock.advance(12_000);
    t.equal(await asked(), 8);
    a.stop.abort();
    await a.running;
  },
);

void t.test('a leader that is cut off stops before another may start', async (t) => {
  const client = createFakeApiClient();
  const clock = createFakeClock();
  let isCut = false;
  const a = candidate(client, clock, 'a', () => !isCut);
  await clock.advance(0);
  const b = candidate(client, clock, 'b');
  await clock.advance(20_000);
  isCut = true;
  await clock.advance(20_000);
  b.stop.abort();
  await b.running;
  const [aEnd] = a.spells.map((spell) => Number(spell.split('-')[1]));
  const [bStart] = b.spells.map((spell) => Number(spell.split('-')[0]));
  t.ok(aEnd !== undefined && aEnd <= 25_000, `a stopped at ${aEnd}`);
  t.ok(bStart !== undefined && bStart >= 28_000 && bStart <= 32_000, `b started at ${bStart}`);
  a.stop.abort();
  await a.running;
});

void t.test('the lease is judged by when it was seen to change, not by the times written in it', async (t) => {
  const client = createFakeApiClient();
  const clock = createFakeClock();
  const long = '1990-01-01T00:00:00.000000Z';
  const spec = { holderIdentity: 'gone', leaseDurationSeconds: 8, renewTime: long, acquireTime: long };
  client.seed(leases, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: lease, spec });
  const a = candidate(client, clock, 'a');
  await clock.advance(7000);
  t.equal((await client.get(leases, lease.namespace, lease.name)).spec?.holderIdentity, 'gone');
  await clock.advance(2000);
  t.equal((await client.get(leases, lease.namespace, lease.name)).spec?.holderIdentity, 'a');
  a.stop.abort();
  await a.running;
});

void t.test('runLeaderElection() rejects with what lead threw, and releases', async (t) => {
  const client = createFakeApiClient();
  const clock = createFakeClock();
  const running = runLeaderElection(
    { client, lease, identity: 'a', clock, log: silentLog },
    async () => {
      throw new Error('broken part');
    },
    new AbortController().signal,
  );
  await t.rejects(running, { message: 'broken part' });
  await settle();
  t.equal((await client.get(leases, lease.namespace, lease.name)).spec?.holderIdentity, '');
});

void t.test('what lead throws while a renewal is under way is thrown, too, and not lost', async (t) => {
  const client = createFakeApiClient();
  const clock = createFakeClock();
  const broken = Promise.withResolvers<never>();
  const running = runLeaderElection(
    { client, lease, identity: 'a', clock, log: silentLog },
    async () => broken.promise,
    new AbortController().signal,
  );
  await clock.advance(0);
  const answer = Promise.withResolvers<undefined>();
  client.onCall = async () => answer.promise;
  await clock.advance(2000);
  broken.reject(new Error('broken part'));
  await settle();
  client.onCall = () => undefined;
  answer.resolve(undefined);
  await t.rejects(running, { message: 'broken part' });
});

void t.test('a renewal that hangs, and one whose answer was lost, do not cost the lead', async (t) => {
  const client = createFakeApiClient();
  const clock = createFakeClock();
  const a = candidate(client, clock, 'a');
  await clock.advance(9000);
  let hanging = 1;
  client.onCall = async ({ verb }) => {
    if (verb !== 'update' || hanging === 0) return;
    hanging -= 1;
    // As a write that takes effect while its client has given up.
    const lease = await client.get(leases, 'kube-system', 'kube-scheduler');
    client.seed(leases, { ...lease, metadata: { ...lease.metadata, resourceVersion: '' } });
    await clock.sleepMs(1_000_000, new AbortController().signal);
  };
  await clock.advance(20_000);
  t.same(a.spells, []);
  t.equal(hanging, 0);
  a.stop.abort();
  await a.running;
  t.same(a.spells, ['0-29000']);
});

void t.test('a gated leader that is late keeps the lead while it lives, and writes nothing meanwhile', async (t) => {
  const client = createFakeApiClient();
  const clock = createFakeClock();
  let isLate = false;
  const a = candidate(client, clock, 'a', () => !isLate, { isGated: true });
  await clock.advance(0);
  const b = candidate(client, clock, 'b', undefined, { isGated: true, lives: async () => true });
  const holder = async () => (await client.get(leases, lease.namespace, lease.name)).spec?.holderIdentity;
  const late = async (name: string, ms: number): Promise<void> => {
    isLate = true;
    await clock.advance(12_000);
    a.write(name);
    await clock.advance(ms - 12_000);
  };
  await late('first', 35_000);
  t.same(a.writes, []);
  isLate = false;
  await clock.advance(1000);
  t.same([await holder(), a.spells, a.writes], ['a', [], ['first written']]);

  await late('second', 60_000);
  t.equal(await holder(), 'b', 'patience has an end');
  isLate = false;
  await clock.advance(1000);
  t.same([a.spells.length, a.writes], [1, ['first written', 'second refused']]);
  for (const { stop, running } of [a, b]) {
    stop.abort();
    await running;
  }
});
