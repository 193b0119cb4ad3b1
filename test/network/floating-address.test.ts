import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { StatusError } from '../../src/api/status.ts';
import type { Lease } from '../../src/api/objects.ts';
import { leases } from '../../src/client/resources.ts';
import { silentLog } from '../../src/process/log.ts';
import type { NetLinks } from '../../src/host/net-links.ts';
import { runFloatingAddress } from '../../src/network/floating-address.ts';
import { createFakeApiClient, type FakeApiClient } from '../fake/api-client.ts';
import { cutClient } from '../fake/cut-client.ts';
import { createFakeClock, settle, type FakeClock } from '../fake/clock.ts';

const ADDRESS = '192.168.7.100';

const unused = (): never => {
  throw new Error('not used');
};
const unusedLinks = {
  links: unused,
  ensureBridge: unused,
  routes: unused,
  routeTable: unused,
  putRoute: unused,
  removeRoute: unused,
  setSysctl: unused,
  whoHas: unused,
};

/** Boards on one network: who has the address, who announced it last, whose plug is in. */
class Shelf {
  readonly clock: FakeClock = createFakeClock();
  readonly server: FakeApiClient = createFakeApiClient();
  readonly holders = new Set<string>();
  readonly announced: string[] = [];
  /** Unless 0: boards so busy that none hears an answer, and each sees that only after so long. */
  lookMs = 0;
  /** How long a starved board takes to put the address on its interface. */
  putMs = 0;
  /** One board is the whole shelf. */
  isAlone = false;
  readonly #cut = new Set<string>();
  readonly #stops = new Map<string, AbortController>();
  readonly #running = new Map<string, Promise<void>>();

  start(name: string): void {
    const stop = new AbortController();
    this.#stops.set(name, stop);
    const options = {
      client: cutClient(this.server, () => this.#cut.has(name)),
      address: ADDRESS,
      device: 'eth0',
      identity: `${name}_1`,
      isAlone: async () => this.isAlone,
      log: silentLog,
      clock: this.clock,
      links: this.#linksOf(name),
      openProbe: () => ({
        isServed: async () => {
          if (this.lookMs > 0) await this.clock.sleepMs(this.lookMs, new AbortController().signal);
          return this.lookMs === 0 && [...this.holders].some((holder) => !this.#cut.has(holder));
        },
        drop: () => undefined,
      }),
    };
    this.#running.set(name, runFloatingAddress(options, stop.signal));
  }

  /** The board's API server cannot write, and nobody reaches the board. */
  cut(name: string): void {
    this.#cut.add(name);
  }

  mend(name: string): void {
    this.#cut.delete(name);
  }

  async stop(name: string): Promise<void> {
    this.#stops.get(name)?.abort();
    await this.#running.get(name);
  }

  /** Lets time go by in small steps, so that what waits for answers gets them. */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 50) {
      await this.clock.advance(50);
      await settle();
    }
  }

  #linksOf(name: string): NetLinks {
    return {
      ...unusedLinks,
      putAddress: async (_address, _device, _seconds, signal) => {
        if (this.putMs > 0) await this.clock.sleepMs(this.putMs, signal);
        this.holders.add(name);
      },
      removeAddress: async () => void this.holders.delete(name),
      announce: async () => void this.announced.push(name),
      whoHas: async () => [...this.holders].find((other) => other !== name && !this.#cut.has(name)),
    };
  }
}

async function shelf(t: { teardown: (act: () => Promise<void>) => unknown }, ...names: string[]): Promise<Shelf> {
  const own = new Shelf();
  for (const name of names) {
    own.start(name);
    await own.pass(1000);
  }
  t.teardown(async () => {
    await Promise.all(names.map((name) => own.stop(name)));
  });
  return own;
}

void t.test('runFloatingAddress() gives the address to one board, which announces it again and again', async (t) => {
  const own = await shelf(t, 'c1', 'c2', 'c3');
  t.same([...own.holders], ['c1']);
  const before = own.announced.length;
  const calls = own.server.calls.length;
  await own.pass(60_000);
  t.equal(own.server.calls.length - calls, 30, 'the holder renews every 2 s, the others ask nothing');
  t.same([...own.holders], ['c1'], 'and stays where it is');
  t.ok(own.announced.length >= before + 6, `${own.announced.length - before} announcements in a minute`);
});

void t.test('runFloatingAddress() moves the address within 1.2 s of a pulled plug', async (t) => {
  const own = await shelf(t, 'c1', 'c2', 'c3');
  own.cut('c1');
  await own.pass(1200);
  const [next] = [...own.holders].filter((name) => name !== 'c1');
  t.ok(next, 'somebody else has it');
  t.equal(own.announced.at(-1), next);
  await own.pass(5000);
  own.announced.length = 0;
  await own.pass(20_000);
  own.mend('c1');
  await own.pass(500);
  t.same([...own.holders], [next], 'the old holder gives it up as soon as it is back');
  t.notOk(own.announced.includes('c1'), 'and has not announced it meanwhile');
  await own.pass(20_000);
  t.same([...own.holders], [next], 'nor does it take it back');
});

void t.test(
  'runFloatingAddress() leaves the address to a holder that renews while all are too busy to look in time',
  async (t) => {
    const own = await shelf(t, 'c1', 'c2', 'c3');
    own.lookMs = 400;
    await own.pass(30_000);
    t.same([...own.holders], ['c1']);
    own.cut('c1');
    await own.pass(15_000);
    own.mend('c1');
    await own.pass(500);
    t.equal(own.holders.has('c1'), false, 'a holder that does not renew loses it');
    t.equal(own.holders.size, 1);
    own.lookMs = 0;
    await own.pass(500); // for looks under way to end
  },
);

void t.test('runFloatingAddress() leaves the address to the only board, however slow its API is', async (t) => {
  const own = await shelf(t, 'c1');
  own.isAlone = true;
  own.server.onCall = () => {
    throw new StatusError('Timeout', 'busy');
  };
  await own.pass(70_000);
  t.same([...own.holders], ['c1']);
  own.isAlone = false;
  await own.pass(6_000);
  t.same([...own.holders], [], 'another has joined');
  own.server.onCall = () => undefined;
});

void t.test('runFloatingAddress() keeps the address where it is while nobody can write for 50 s', async (t) => {
  const own = await shelf(t, 'c1', 'c2');
  const refuse = (): void => {
    throw new StatusError('Timeout', 'no leader');
  };
  own.server.onCall = refuse;
  await own.pass(50_000);
  t.same([...own.holders], ['c1']);
  own.server.onCall = () => undefined;
  await own.pass(3000);
  t.same([...own.holders], ['c1']);
  own.server.onCall = refuse;
  await own.pass(63_000);
  t.same([...own.holders], [], 'for longer than that it may not be held');
  own.server.onCall = () => undefined;
  await own.pass(3000);
  t.equal(own.holders.size, 1, 'and somebody has it again afterwards');
});

void t.test('runFloatingAddress() gets the address on a board whose every write takes a second', async (t) => {
  const server = createFakeApiClient();
  const slow = Object.create(server) as FakeApiClient;
  for (const [verb, tookMs] of [
    ['get', 0],
    ['create', 1000],
    ['update', 1000],
  ] as const) {
    Object.assign(slow, {
      [verb]: async (...args: readonly { signal?: AbortSignal }[]) => {
        await sleep(tookMs, undefined, args.at(-1));
        return (server[verb] as (...all: unknown[]) => Promise<unknown>)(...args);
      },
    });
  }
  const stop = new AbortController();
  const held = Promise.withResolvers<void>();
  const links = { putAddress: async () => held.resolve(), removeAddress: async () => {}, announce: async () => {} };
  const running = runFloatingAddress(
    {
      client: slow,
      address: ADDRESS,
      device: 'eth0',
      identity: 'c1_1',
      log: silentLog,
      links: { ...unusedLinks, ...links },
      openProbe: () => ({ isServed: async () => false, drop: () => undefined }),
    },
    stop.signal,
  );
  await Promise.race([held.promise, sleep(15_000)]);
  t.equal((await server.get(leases, 'kube-system', 'bramble-api-address')).spec?.holderIdentity, 'c1_1');
  stop.abort();
  await running;
});

void t.test('runFloatingAddress() hands the address over at once when it is stopped', async (t) => {
  const own = await shelf(t, 'c1', 'c2');
  await own.stop('c1');
  t.notOk(own.holders.has('c1'));
  await own.pass(700);
  t.same([...own.holders], ['c2']);
});

void t.test('runFloatingAddress() drops an address that a killed process left', async (t) => {
  const own = new Shelf();
  const taken: Lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { namespace: 'kube-system', name: 'bramble-api-address' },
    spec: { holderIdentity: 'c2_1', leaseDurationSeconds: 8, renewTime: '2026-01-01T00:00:00.000000Z' },
  };
  own.server.seed(leases, taken);
  own.holders.add('c1');
  own.holders.add('c2');
  own.start('c1');
  await own.pass(100);
  t.same([...own.holders], ['c2']);
  await own.stop('c1');
});

void t.test('runFloatingAddress() moves the address once, though the new holder is slow to put it', async (t) => {
  const own = await shelf(t, 'c1', 'c2', 'c3');
  own.putMs = 2500;
  own.cut('c1');
  await own.pass(20_000);
  t.equal((await own.server.get(leases, 'kube-system', 'bramble-api-address')).spec?.leaseTransitions, 1);
  t.equal(own.holders.size, 2, 'the new holder, and the one that is cut off');
});
