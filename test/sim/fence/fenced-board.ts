import { isDeleting } from '../../../src/api/object-facts.ts';
import type { Node, Pod } from '../../../src/api/objects.ts';
import { StatusError } from '../../../src/api/status.ts';
import { ApiContact } from '../../../src/autonomy/api-contact.ts';
import { Witness } from '../../../src/autonomy/witness.ts';
import type { ApiClient } from '../../../src/client/api-client.ts';
import { nodes, pods } from '../../../src/client/resources.ts';
import { NodeLease } from '../../../src/kubelet/node/node-lease.ts';
import { SolePods } from '../../../src/kubelet/node/sole-pods.ts';
import type { Clock } from '../../../src/process/clock.ts';
import { silentLog as log } from '../../../src/process/log.ts';
import { runTogether } from '../../../src/process/run-together.ts';
import type { FakeApiClient } from '../../fake/api-client.ts';
import type { FakeClock } from '../../fake/clock.ts';
import type { Random } from '../raft/random.ts';

export const POD = { namespace: 'default', name: 'db-0' } as const;
const NEVER = new AbortController().signal;

/** Any pattern of cuts is allowed, whatever cables could bring it about. */
export interface World {
  readonly clock: FakeClock;
  readonly api: FakeApiClient;
  readonly random: Random;
  readonly boards: Map<string, FencedBoard>;
  readonly watchdogSeconds: number;
  /** Whether one message in twenty takes up to 20 s. */
  readonly isRough: boolean;
  /** `from>to`: messages that are lost. The API is `api`. */
  readonly cuts: Set<string>;
  /** Without a majority the API answers nobody, and no controller runs. */
  hasMajority: boolean;
}

/** A clock that runs at a rate of its own, and stands still for whoever hangs. */
export function driftingClock({ clock }: World, rate: number, awake = async (): Promise<void> => undefined): Clock {
  return {
    nowMs: () => clock.nowMs() * rate,
    monotonicMs: () => clock.monotonicMs() * rate,
    sleepMs: async (ms, signal) => {
      await clock.sleepMs(ms / rate, signal);
      await awake();
    },
  };
}

/** A board with the real SolePods, NodeLease and Witness, and a kubelet of a few lines. */
export class FencedBoard {
  readonly name: string;
  /** Uid of the pod whose containers run here. */
  running: string | undefined;
  starts = 0;
  /** Whether containers do not end when they are told to. */
  isStuck = false;
  readonly #world: World;
  readonly #rate: number;
  readonly #disk = { records: new Map<string, readonly string[]>(), givenUp: [] as readonly string[] };
  #saved: { pod: Pod | undefined; nodes: readonly Node[] } = { pod: undefined, nodes: [] };
  #thaw: PromiseWithResolvers<void> | undefined;
  #isSystemdHung = false;
  #timers = new Map<string, AbortController>();
  #process = new AbortController();
  #witness: Witness | undefined;
  #serial = 0;

  constructor(world: World, name: string, rate: number) {
    this.#world = world;
    this.name = name;
    this.#rate = rate;
  }

  hang(): void {
    this.#thaw ??= Promise.withResolvers<void>();
  }

  goOn(): void {
    this.#thaw?.resolve();
    this.#thaw = undefined;
  }

  /** Containers run on, and so do timers. */
  restartAgent(): void {
    this.#stopAgent();
    const { signal } = (this.#process = new AbortController());
    void this.#runAgent(signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }

  switchOff(): void {
    for (const timer of this.#timers.values()) timer.abort();
    this.#timers = new Map();
    this.running = undefined;
    this.isStuck = this.#isSystemdHung = false;
    this.#stopAgent();
  }

  boot(): void {
    this.switchOff();
    this.restartAgent();
  }

  /** The watchdog, which nobody feeds now, restarts the board. */
  hangSystemd(): void {
    if (this.#isSystemdHung) return;
    this.#isSystemdHung = true;
    void this.#world.clock.sleepMs(this.#world.watchdogSeconds * 1000, NEVER).then(() => this.boot());
  }

  #stopAgent(): void {
    this.#process.abort();
    this.#witness = undefined;
    this.goOn();
  }

  async #runAgent(signal: AbortSignal): Promise<void> {
    const clock = driftingClock(this.#world, this.#rate, async () => this.#thaw?.promise);
    const contact = new ApiContact(clock);
    const client = this.#client(contact, signal);
    const agent = { ...this.#saved, isOver: false, listed: Promise.withResolvers<void>() };
    const { records } = this.#disk;
    const alive = async <T>(act: () => T): Promise<T> => (signal.throwIfAborted(), act());
    const witness = (this.#witness = new Witness({
      nodes: () => agent.nodes,
      disk: {
        read: async () => this.#disk.givenUp,
        write: async (keys) => alive(() => void (this.#disk.givenUp = keys)),
      },
      clock,
      log,
    }));
    const solePods: SolePods = new SolePods({
      client,
      clock,
      log,
      timer: {
        arm: async (seconds) => alive(() => this.#arm(seconds)),
        disarm: async (names) => alive(() => names.forEach((name) => this.#disarm(name))),
        armed: async () => [...this.#timers.keys()],
      },
      records: {
        read: async () => new Map(records),
        put: async (uid, names) => alive(() => void records.set(uid, names)),
        remove: async (uid) => alive(() => void records.delete(uid)),
      },
      witnesses: {
        isApiAway: () => contact.isAway,
        names: () => agent.nodes.map(({ metadata }) => metadata?.name ?? '').filter((name) => name !== this.name),
        ask: async (name, uids, isStart) =>
          this.#call(name, signal, async () => this.#world.boards.get(name)?.vouch(this.name, uids, isStart) ?? []),
        givenUp: () => witness.givenUp(),
      },
      watchdogSeconds: this.#world.watchdogSeconds,
      podsKnown: async () => Promise.race([agent.listed.promise, clock.sleepMs(2 ** 40, signal)]),
      lease: () => lease,
      kubelet: () => ({
        podByUid: (uid) => (agent.pod?.metadata?.uid === uid ? agent.pod : undefined),
        evict: () => void (agent.isOver = true),
        isGone: (uid) => this.running !== uid && (agent.pod?.metadata?.uid !== uid || agent.isOver),
      }),
    });
    const times = { durationSeconds: 16, renewMs: 4000 };
    const annotations = (): ReturnType<SolePods['leaseAnnotations']> => solePods.leaseAnnotations();
    const lease: NodeLease = new NodeLease({
      client,
      nodeName: this.name,
      clock,
      log,
      node: () => undefined,
      ...times,
      annotations,
    });
    const loop = (ms: number, step: () => Promise<void>) => ({
      run: async (): Promise<void> => {
        while (!signal.aborted)
          await clock
            .sleepMs(ms, signal)
            .then(step)
            .catch(() => undefined);
      },
    });
    const follow = async (): Promise<void> => {
      const { api, random } = this.#world;
      const [found, all] = await this.#call('api', signal, async () => Promise.all([api.list(pods), api.list(nodes)]));
      const pod = found.items.find(({ spec }) => spec?.nodeName === this.name);
      agent.isOver &&= pod?.metadata?.uid === agent.pod?.metadata?.uid;
      Object.assign(agent, { pod, nodes: all.items });
      agent.listed.resolve();
      // The disk lags, and never hears that the pod went: the worst that gathered writes can do.
      if (random.oneIn(2))
        this.#saved = { pod: pod !== undefined && !isDeleting(pod) ? pod : this.#saved.pod, nodes: all.items };
    };
    let isListed = false;
    void agent.listed.promise.then(() => (isListed = true));
    const sync = async (): Promise<void> => this.#sync({ ...agent, isListed }, solePods, client, signal);
    await runTogether([lease, solePods, witness, loop(3000, follow), loop(1500, sync)], signal);
  }

  /** The answer of this board's witness. @throws when its agent does not run */
  async vouch(board: string, uids: readonly string[], isStart: boolean): Promise<readonly string[]> {
    await this.#thaw?.promise;
    if (this.#witness === undefined) throw new Error('no answer');
    return this.#witness.vouch(board, uids, isStart);
  }

  /** The pod that is bound to the board runs; one that is deleted or over does not. */
  async #sync(
    known: { pod: Pod | undefined; isOver: boolean; isListed: boolean },
    solePods: SolePods,
    client: ApiClient,
    signal: AbortSignal,
  ) {
    const { pod, isOver, isListed } = known;
    const uid = pod?.metadata?.uid ?? '';
    if (this.running !== undefined && this.running !== uid) {
      if (isListed && !this.isStuck) this.running = undefined; // an orphan
    } else if (pod !== undefined && (isOver || isDeleting(pod))) {
      if (this.isStuck && this.running !== undefined) return;
      this.running = undefined;
      await solePods.letGo(uid);
      await client.delete(pods, POD, { gracePeriodSeconds: 0, preconditions: { uid }, signal });
    } else if (pod !== undefined) {
      await solePods.hold(pod, signal);
      signal.throwIfAborted();
      if (this.running === undefined) this.starts += 1;
      this.running = uid;
    }
  }

  #arm(seconds: number): string {
    const name = `${(this.#serial += 1)}`;
    const timer = new AbortController();
    this.#timers.set(name, timer);
    const fire = (): void => (this.#isSystemdHung ? undefined : this.boot());
    this.#world.clock.sleepMs((seconds * 1000) / this.#rate, timer.signal).then(fire, () => undefined);
    return name;
  }

  #disarm(name: string): void {
    this.#timers.get(name)?.abort();
    this.#timers.delete(name);
  }

  /** Request and answer take their time; a cut loses either. A request outlives its sender. */
  async #call<R>(to: string, signal: AbortSignal, call: () => Promise<R>): Promise<R> {
    const world = this.#world;
    const travel = async (way: string): Promise<void> => {
      if (world.isRough && world.random.oneIn(20)) await world.clock.sleepMs(world.random.below(20_000), NEVER);
      if (!world.cuts.has(way) && (to !== 'api' || world.hasMajority)) return;
      await world.clock.sleepMs(3000, NEVER);
      throw new StatusError('Timeout', 'no answer');
    };
    signal.throwIfAborted();
    await travel(`${this.name}>${to}`);
    const answer = await call();
    await travel(`${to}>${this.name}`);
    await this.#thaw?.promise;
    signal.throwIfAborted();
    return answer;
  }

  #client(contact: ApiContact, signal: AbortSignal): ApiClient {
    const { api } = this.#world;
    const over = async <R>(call: () => Promise<R>): Promise<R> => {
      const answer = await this.#call('api', signal, call);
      contact.heard();
      return answer;
    };
    // Without the callers' signals, whose time limits are by the real clock.
    return {
      get: async (resource, namespace, name) => over(async () => api.get(resource, namespace, name)),
      list: async (resource) => over(async () => api.list(resource)),
      watch: (...args) => api.watch(...args),
      create: async (resource, object) => over(async () => api.create(resource, object)),
      update: async (resource, object) => over(async () => api.update(resource, object)),
      patch: async (resource, key, patch) => over(async () => api.patch(resource, key, patch)),
      delete: async (...args) => over(async () => api.delete(...args)),
      request: async (...args) => over(async () => api.request(...args)),
    };
  }
}
