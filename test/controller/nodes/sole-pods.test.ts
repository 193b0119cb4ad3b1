import t from 'tap';
import { isDeleting } from '../../../src/api/object-facts.ts';
import type { Pod } from '../../../src/api/objects.ts';
import { StatusError } from '../../../src/api/status.ts';
import type { ApiClient } from '../../../src/client/api-client.ts';
import { pods } from '../../../src/client/resources.ts';
import { SolePodRelease } from '../../../src/controller/nodes/sole-pod-release.ts';
import type { Clock } from '../../../src/process/clock.ts';
import { silentLog as log } from '../../../src/process/log.ts';
import { runTogether } from '../../../src/process/run-together.ts';
import { NodeLease } from '../../../src/kubelet/node/node-lease.ts';
import { SolePods } from '../../../src/kubelet/node/sole-pods.ts';
import { FakeApiClient } from '../../fake/api-client.ts';
import { createFakeClock, type FakeClock } from '../../fake/clock.ts';
import { Random } from '../../sim/raft/random.ts';

/**
 * Three boards and one StatefulSet's pod under one seed: clocks drift, requests take long and fail with and without effect,
 * cables are cut, kubelets hang, start again or cannot end the pod, systemd hangs. Never may the pod run on two boards; once
 * the faults stop, it runs.
 */
const SEEDS = 4;
const STEPS = 40;
const STEP_MS = 180_000;
const WATCHDOG_SECONDS = 60;

const OWNER = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true };

/** tap gives a test 30 s unless told otherwise. */
const LONG = { timeout: 120_000 };
t.setTimeout(4 * LONG.timeout);

interface World {
  readonly clock: FakeClock;
  readonly api: FakeApiClient;
  readonly random: Random;
  /** Boards on which the pod's containers run now. */
  readonly running: Set<string>;
  /** How often it ran on another board than before. */
  moves: number;
  last: string;
}

/** A clock that runs at a rate of its own, and stands still for whoever hangs. */
function driftingClock({ clock }: World, rate: number, awake: () => Promise<void>): Clock {
  return {
    nowMs: () => clock.nowMs() * rate,
    monotonicMs: () => clock.monotonicMs() * rate,
    sleepMs: async (ms, signal) => {
      await clock.sleepMs(ms / rate, signal);
      await awake();
    },
  };
}

class SimulatedBoard {
  readonly name: string;
  #isCut = false;
  /** Whether containers do not end when they are told to. */
  #isStuck = false;
  readonly #world: World;
  readonly #rate: number;
  #thaw: PromiseWithResolvers<void> | undefined;
  #isSystemdHung = false;
  #timers = new Map<string, AbortController>();
  #process = new AbortController();
  #serial = 0;

  constructor(world: World, name: string, rate: number) {
    this.#world = world;
    this.name = name;
    this.#rate = rate;
  }

  cut(isCut: boolean): void {
    this.#isCut = isCut;
  }

  getStuck(): void {
    this.#isStuck = true;
  }

  hang(): void {
    this.#thaw ??= Promise.withResolvers<void>();
  }

  goOn(): void {
    this.#thaw?.resolve();
    this.#thaw = undefined;
  }

  /** Containers run on, and so do timers. */
  restartKubelet(): void {
    this.#process.abort();
    this.goOn();
    this.#start();
  }

  /** Nothing runs on, until it is on again. */
  restart(): void {
    for (const timer of this.#timers.values()) timer.abort();
    this.#timers = new Map();
    this.#world.running.delete(this.name);
    this.#isStuck = false;
    this.#isSystemdHung = false;
    this.restartKubelet();
  }

  /** The watchdog, which nobody feeds now, restarts the board. */
  hangSystemd(): void {
    if (this.#isSystemdHung) return;
    this.#isSystemdHung = true;
    void this.#world.clock.sleepMs(WATCHDOG_SECONDS * 1000, new AbortController().signal).then(() => this.restart());
  }

  stop(): void {
    this.#process.abort();
    this.goOn();
  }

  #start(): void {
    const process = new AbortController();
    this.#process = process;
    void this.#runKubelet(process.signal).catch((error: unknown) => {
      if (!process.signal.aborted) throw error;
    });
  }

  async #runKubelet(signal: AbortSignal): Promise<void> {
    const clock = driftingClock(this.#world, this.#rate, async () => this.#thaw?.promise);
    const client = this.#client(signal);
    const known = new Map<string, Pod>();
    const over = new Set<string>();
    const solePods: SolePods = new SolePods({
      client,
      clock,
      log,
      timer: {
        arm: async (seconds) => this.#arm(seconds),
        disarm: async (names) => {
          for (const name of names) this.#timers.get(name)?.abort();
          for (const name of names) this.#timers.delete(name);
        },
        armed: async () => [...this.#timers.keys()],
      },
      watchdogSeconds: WATCHDOG_SECONDS,
      podsKnown: async () => client.list(pods),
      lease: () => lease,
      kubelet: () => ({
        podByUid: (uid) => known.get(uid),
        evict: ({ metadata }) => void over.add(metadata?.uid ?? ''),
        isGone: (uid) => !known.has(uid) || (over.has(uid) && !this.#world.running.has(this.name)),
      }),
    });
    const lease: NodeLease = new NodeLease({
      client,
      nodeName: this.name,
      clock,
      log,
      node: () => undefined,
      durationSeconds: 16,
      renewMs: 4000,
      solePodsEndWithin: solePods.endWithin ?? 0,
    });
    const sync = async (): Promise<void> => {
      while (!signal.aborted) {
        await clock.sleepMs(1000, signal).catch(() => undefined);
        await this.#sync({ client, known, over, solePods }, signal).catch(() => undefined);
      }
    };
    await runTogether([lease, solePods, { run: sync }], signal);
  }

  /** A kubelet in a few lines: what is bound to the board runs, what is deleted or over does not. */
  async #sync(
    parts: { client: ApiClient; known: Map<string, Pod>; over: Set<string>; solePods: SolePods },
    signal: AbortSignal,
  ): Promise<void> {
    const { client, known, over, solePods } = parts;
    const { running } = this.#world;
    const found = await client.list(pods).catch(() => undefined);
    if (found !== undefined) {
      known.clear();
      for (const pod of found.items) if (pod.spec?.nodeName === this.name) known.set(pod.metadata?.uid ?? '', pod);
    }
    const [pod] = known.values();
    const isOver = pod === undefined || isDeleting(pod) || over.has(pod.metadata?.uid ?? '');
    signal.throwIfAborted();
    if (isOver) {
      if (this.#isStuck || (found === undefined && pod === undefined)) return;
      running.delete(this.name);
      if (pod === undefined || found === undefined) return;
      const key = { namespace: 'default', name: 'db-0' };
      const preconditions = { uid: pod.metadata?.uid ?? '' };
      await client.delete(pods, key, { gracePeriodSeconds: 0, preconditions, signal });
      return;
    }
    await solePods.hold(pod, signal);
    signal.throwIfAborted();
    running.add(this.name);
    if (this.#world.last !== this.name) this.#world.moves += 1;
    this.#world.last = this.name;
  }

  #arm(seconds: number): string {
    const name = `${(this.#serial += 1)}`;
    const timer = new AbortController();
    this.#timers.set(name, timer);
    void this.#restartAfter((seconds * 1000) / this.#rate, timer.signal);
    return name;
  }

  async #restartAfter(ms: number, signal: AbortSignal): Promise<void> {
    await this.#world.clock.sleepMs(ms, signal).catch(() => undefined);
    if (!signal.aborted && !this.#isSystemdHung) this.restart();
  }

  /** Requests and answers take their time; a cut or an aborted caller loses either. */
  #client(signal: AbortSignal): ApiClient {
    const { api, clock, random } = this.#world;
    const travel = async (): Promise<void> => {
      const ms = random.oneIn(20) ? random.below(20_000) : random.below(100);
      await clock.sleepMs(ms, new AbortController().signal);
      if (this.#isCut) await clock.sleepMs(3000, new AbortController().signal);
      await this.#thaw?.promise;
      if (this.#isCut || signal.aborted) throw new StatusError('Timeout', 'no answer');
    };
    const over = async <R>(call: () => Promise<R>): Promise<R> => {
      await travel();
      const answer = await call();
      await travel();
      return answer;
    };
    return {
      get: async (...args) => over(async () => api.get(...args)),
      list: async (...args) => over(async () => api.list(...args)),
      watch: (...args) => api.watch(...args),
      create: async (...args) => over(async () => api.create(...args)),
      update: async (...args) => over(async () => api.update(...args)),
      patch: async (...args) => over(async () => api.patch(...args)),
      delete: async (...args) => over(async () => api.delete(...args)),
      request: async (...args) => over(async () => api.request(...args)),
    };
  }
}

/** The StatefulSet's controller and scheduler: while there is no pod, one is made for any board. */
async function ensurePod({ api, random }: World, boards: readonly SimulatedBoard[]): Promise<void> {
  if ((await api.list(pods)).items.length > 0) return;
  await api.create(pods, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'default', name: 'db-0', ownerReferences: [OWNER] },
    spec: { nodeName: random.pick(boards)?.name ?? '', containers: [{ name: 'db', image: 'db' }] },
  });
}

let moves = 0;
for (let seed = 1; seed <= SEEDS; seed += 1)
  void t.test(`seed ${seed}: a StatefulSet's pod leaves lost boards and never runs twice`, LONG, async (t) => {
    const clock = createFakeClock();
    const api = new FakeApiClient(() => new Date(clock.nowMs()));
    const random = new Random(seed);
    const world: World = { clock, api, random, running: new Set(), moves: 0, last: '' };
    const boards = ['w1', 'w2', 'w3'].map((name) => new SimulatedBoard(world, name, 1 + (random.below(9) - 4) / 1000));
    for (const board of boards) board.restart();
    const release = new SolePodRelease({ client: api, clock: driftingClock(world, 1.004, async () => undefined), log });
    const stop = new AbortController();
    /** Whatever the Nodes' conditions say: that a board is taken for lost wrongly must do no harm. */
    const collect = async (): Promise<void> => {
      await ensurePod(world, boards);
      for (const pod of (await api.list(pods)).items) if (isDeleting(pod)) await release.release(pod, stop.signal);
    };
    const pass = async (ms: number): Promise<void> => {
      for (let left = ms; left > 0; left -= 5000) {
        await collect();
        for (let second = 0; second < 5; second += 1) {
          await clock.advance(1000);
          if (world.running.size > 1) throw new Error(`seed ${seed}: runs on ${[...world.running].join(' and ')}`);
        }
      }
    };
    for (let step = 0; step < STEPS; step += 1) {
      // Most often what happens, happens to the board that has the pod, and the cluster gives the pod up.
      const board = boards.find(({ name }) => name === world.last && !random.oneIn(4)) ?? random.pick(boards);
      const acts = [
        () => board?.cut(true),
        () => board?.cut(false),
        () => board?.hang(),
        () => board?.goOn(),
        () => board?.restartKubelet(),
        () => board?.restart(),
        () => board?.hangSystemd(),
        () => board?.getStuck(),
      ];
      for (let count = random.below(3); count >= 0; count -= 1) random.pick(acts)?.();
      if (random.oneIn(2)) await api.delete(pods, { namespace: 'default', name: 'db-0' }).catch(() => undefined);
      await pass(random.below(STEP_MS));
    }
    for (const board of boards) board.cut(false);
    for (const board of boards) board.goOn();
    await pass(10 * 60_000);
    t.equal(world.running.size, 1, 'it runs');
    moves += world.moves;
    for (const board of boards) board.stop();
    stop.abort();
    await clock.advance(60_000);
  });

void t.test('in these runs it did move', (t) => {
  t.ok(moves > SEEDS, `${moves} times`);
  t.end();
});

void t.test('a pod that waits for a slow answer before it may start is not ended meanwhile', async (t) => {
  const clock = createFakeClock();
  const client = new FakeApiClient(() => new Date(clock.nowMs()));
  const metadata = { namespace: 'ns', name: 'db-0', ownerReferences: [OWNER] };
  const pod = await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [] } });
  const renewal = Promise.withResolvers<void>();
  const ended: string[] = [];
  const solePods = new SolePods({
    client,
    clock,
    log,
    timer: { arm: async () => 'timer', disarm: async () => undefined, armed: async () => [] },
    watchdogSeconds: WATCHDOG_SECONDS,
    podsKnown: async () => undefined,
    lease: () => ({ renewed: async () => renewal.promise }),
    kubelet: () => ({
      podByUid: () => pod,
      evict: (_pod, { message }) => ended.push(message ?? ''),
      isGone: () => false,
    }),
  });
  const stop = new AbortController();
  const running = solePods.run(stop.signal);
  const held = solePods.hold(pod, stop.signal);
  await clock.advance(4_000);
  renewal.resolve();
  await held;
  await clock.advance(4_000);
  t.same(ended, []);
  stop.abort();
  await running;
});
