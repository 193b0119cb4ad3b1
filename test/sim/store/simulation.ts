import type { Log } from '../../../src/process/log.ts';
import { clusterIdOf } from '../../../src/store/member-info.ts';
import type { MemberInfo } from '../../../src/store/member-info.ts';
import type { Member as ApiMember } from '../../../src/store/etcd-api/cluster.ts';
import { foundMember } from '../../../src/store/open-member.ts';
import type { Identity } from '../../../src/store/open-member.ts';
import { Random } from '../raft/random.ts';
import { Admin } from './admin.ts';
import { Client } from './client.ts';
import { breakSomething } from './faults.ts';
import { GroupChecker } from './group-checker.ts';
import { must } from './history.ts';
import { LeaseChecker } from './lease-checker.ts';
import { drawPlan, drawRenewalsPlan } from './plan.ts';
import type { Plan } from './plan.ts';
import { Renewer } from './renewer.ts';
import { SimDisk } from './sim-disk.ts';
import { HEALTHY_NETWORK, SimNetwork } from './sim-network.ts';
import { SimStoreMember } from './sim-store-member.ts';
import { Life, Timeline } from './timeline.ts';
import { Watcher } from './watcher.ts';

/** One run. */
export interface SimulationOptions {
  readonly seed: number;
  /** Simulated time with faults; half a minute without follows. */
  readonly seconds: number;
  /** One write in so many is lost by a disk that says it has it. */
  readonly lieOneIn?: number;
  /** Kubernetes' Leases are renewed, other writes are rare, and members keep renewals off their disks. */
  readonly hasRenewals?: boolean;
  /** In the place of what the seed draws. */
  readonly plan?: Partial<Plan>;
  readonly log?: Log;
}

/** What a run saw. */
export interface SimulationResult {
  readonly steps: number;
  readonly revisions: number;
  readonly answers: number;
  readonly events: number;
  readonly gaps: number;
  readonly elections: number;
  readonly crashes: number;
  readonly changes: number;
  readonly snapshots: number;
  /** Renewals that were acknowledged; those that were lost; members that started again because of it. */
  readonly renewals: number;
  readonly lost: number;
  readonly misled: number;
  readonly flushes: number;
  /** Simulated time from the end of the faults until all was well. */
  readonly recoveryMs: number;
}

/** How long a group that is left alone may take until all is well again. */
const RECOVERY_MS_MAX = 40_000;
/** For how long what is well must stay so. */
const CALM_MS_MIN = 2000;
/** Within which a snapshot has come and is written, mostly. */
const SNAPSHOT_MS_MAX = 100;
const LOOK_MS = 100;
/** Votes are so much rarer than acknowledged entries, and worth as much. */
const VOTES_RARER = 25;

/** Whole members in one process, on simulated time, network and disks. */
export class Simulation {
  readonly random: Random;
  readonly timeline: Timeline;
  readonly plan: Plan;
  readonly network: SimNetwork;
  readonly stations = new Map<string, SimStoreMember>();
  crashes = 0;
  readonly #options: SimulationOptions;
  readonly #leases: LeaseChecker;
  readonly #checker: GroupChecker;
  readonly #clients: Client[];
  readonly #renewers: Renewer[];
  readonly #watchers: Watcher[];
  readonly #admins: readonly Admin[];
  #snapshots = 0;
  #clusterId = 0;
  #failure: unknown;
  /** When the faults ended. */
  #calmSinceMs = Infinity;

  constructor(options: SimulationOptions) {
    this.#options = options;
    this.random = new Random(options.seed);
    this.timeline = new Timeline(this.random);
    this.plan = { ...(options.hasRenewals === true ? drawRenewalsPlan : drawPlan)(this.random), ...options.plan };
    this.#leases = new LeaseChecker(this.timeline);
    this.#checker = new GroupChecker(this.#leases);
    this.network = new SimNetwork(this.timeline, this.stations, (message) => {
      if (message.type === 'MsgSnap') this.#onSnapshot(message.to);
      this.guard(() => this.#checker.onSend(message));
      if (message.type === 'MsgAppResp') this.#onPromise(message.from, 1);
      else if (message.type === 'MsgVoteResp') this.#onPromise(message.from, VOTES_RARER);
    });
    this.network.manners = this.plan.network;
    const { timeline } = this;
    const { history } = this.#checker;
    const members = (): readonly SimStoreMember[] => [...this.stations.values()];
    const world = { timeline, history, members };
    this.#clients = Array.from(
      { length: this.plan.clients },
      (_, i) =>
        new Client({
          ...world,
          name: `c${i}`,
          leases: this.#leases,
          largeOneIn: this.plan.largeOneIn,
          onAnswer: () => this.#onAnswer(),
        }),
    );
    this.#renewers = Array.from(
      { length: this.plan.renewers },
      (_, i) => new Renewer({ ...world, name: `r${i}`, onAnswer: () => this.#onAnswer() }),
    );
    this.#watchers = [...(this.plan.renewers > 0 ? [['/', '0']] : []), ['a', 'z'], ['a', 'c'], ['k', 'l']].map(
      ([key = '', end = '']) => new Watcher({ ...world, name: `the watch of ${key} to ${end}`, key, end }),
    );
    const addBoard = (added: ApiMember): void => this.#join(added);
    const removeBoard = (url: string): void => this.#retire(url);
    this.#admins = ['ada', 'bob'].map((name) => new Admin({ name, timeline, members, addBoard, removeBoard }));
  }

  get #isCalm(): boolean {
    return this.timeline.nowMs >= this.#calmSinceMs;
  }

  /** Runs to the end. @throws ViolationError, or what a member threw */
  async run(): Promise<SimulationResult> {
    const onUnhandled = (error: unknown): void => this.fail(error);
    process.on('unhandledRejection', onUnhandled);
    try {
      await this.#found();
      this.#begin();
      await this.#runUntil(() => this.timeline.nowMs >= this.#options.seconds * 1000);
      const recoveryMs = await this.#recover();
      for (const { life } of this.stations.values()) life?.end();
      return this.#result(recoveryMs);
    } finally {
      process.off('unhandledRejection', onUnhandled);
    }
  }

  /** Notes the first thing that must not be. */
  fail(error: unknown): void {
    this.#failure ??= error ?? new Error('undefined was thrown');
  }

  guard(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Has two operators change the members, mostly without knowing of each other. */
  changeMembers(): void {
    for (const admin of this.#admins)
      if (!this.random.oneIn(3)) admin.change().catch((error: unknown) => this.fail(error));
  }

  /** The member that believes that it leads, if any. */
  leader(): SimStoreMember | undefined {
    return [...this.stations.values()].find(({ member }) => {
      const status = member?.status;
      return status !== undefined && status.leader === status.memberId;
    });
  }

  #onPromise(id: number, rarer: number): void {
    if (this.#isCalm || !this.random.oneIn(this.plan.cutAfterPromiseOneIn / rarer)) return;
    this.timeline.after(0, () => this.cutPower(this.#stationsOf(id)));
  }

  /** A snapshot takes several writes of whoever gets it: one plug in three is pulled among them. */
  #onSnapshot(to: number): void {
    this.#snapshots += 1;
    const { timeline, random } = this;
    if (this.#isCalm || !random.oneIn(3)) return;
    timeline.after(random.below(SNAPSHOT_MS_MAX), () => this.cutPower(this.#stationsOf(to)));
  }

  #stationsOf(id: number): readonly SimStoreMember[] {
    return [...this.stations.values()].filter(({ member }) => member?.status.memberId === BigInt(id));
  }

  #onAnswer(): void {
    if (!this.#isCalm && this.random.oneIn(this.plan.cutAfterAnswerOneIn)) this.cutPower([...this.stations.values()]);
  }

  /** Pulls these plugs at once. */
  cutPower(stations: readonly SimStoreMember[]): void {
    for (const station of stations) {
      this.crashes += 1;
      station.cutPower();
    }
  }

  async #found(): Promise<void> {
    const founders: MemberInfo[] = Array.from({ length: this.plan.voters }, (_, i) => ({
      id: i + 1,
      name: `http://m${i + 1}`,
      peerUrls: [`http://m${i + 1}`],
      clientUrls: [],
    }));
    this.#clusterId = clusterIdOf(founders.map(({ id }) => id));
    const founded = founders.map(async ({ id, name }) => {
      const identity = { clusterId: this.#clusterId, memberId: id, format: id % 2 === 0 ? 1 : 2 } as const;
      const station = this.#board(name, identity);
      await foundMember(station.disk.mount(new Life(0)), identity, founders);
      return station;
    });
    let isDone = false;
    const stations = Promise.all(founded).finally(() => {
      isDone = true;
    });
    await this.#runUntil(() => isDone);
    for (const station of await stations) station.start();
  }

  #board(url: string, identity: Identity): SimStoreMember {
    const { timeline, network, plan } = this;
    const { lieOneIn = Infinity, log } = this.#options;
    const disk = new SimDisk(timeline, { ...plan.disk, lieOneIn });
    // One member in `oldOneIn` runs an older release, until it is upgraded at some start.
    let isOld = plan.renewers === 0 || (plan.oldOneIn < Infinity && this.random.oneIn(plan.oldOneIn));
    const station = new SimStoreMember({
      defersRenewals: () => !(isOld &&= plan.renewers === 0 || timeline.nowMs < plan.upgradeAtMs),
      url,
      identity,
      disk,
      timeline,
      network,
      sizes: plan.sizes,
      onProgress: (member, observed) => this.guard(() => this.#checker.onProgress(member, observed)),
      onFailure: (error) => this.fail(error),
      ...(log === undefined ? {} : { log }),
    });
    this.stations.set(url, station);
    return station;
  }

  #join({ id, peerUrls: [url = ''] }: ApiMember): void {
    if (this.stations.has(url)) return;
    const contacts: MemberInfo[] = [];
    for (const { member } of this.stations.values())
      if (contacts.length === 0) for (const one of member?.info.members ?? []) contacts.push(one);
    this.#board(url, { clusterId: this.#clusterId, memberId: Number(id), contacts }).start();
  }

  #retire(url: string): void {
    const station = this.stations.get(url);
    if (station === undefined) return;
    station.isRemoved = true;
    station.cutPower();
    this.stations.delete(url);
  }

  #begin(): void {
    const { timeline, random, plan } = this;
    for (const client of this.#clients) this.#keepAsking(client, plan.thinkMsMax);
    for (const renewer of this.#renewers) this.#keepAsking(renewer, plan.renewMsMax);
    const look = (): void => {
      for (const watcher of this.#watchers) {
        if (random.oneIn(30)) watcher.leave();
        watcher.look((error) => this.fail(error));
      }
      for (const station of this.stations.values())
        if (station.life === undefined && (this.#isCalm || random.oneIn(plan.downMsMax / LOOK_MS))) station.start();
      timeline.after(LOOK_MS, look);
    };
    look();
    const fault = (): void => {
      if (this.#isCalm) return;
      breakSomething(this);
      timeline.after(random.below(plan.faultMsMax), fault);
    };
    timeline.after(random.below(2000), fault);
  }

  #keepAsking(client: Pick<Client, 'ask'>, thinkMsMax: number): void {
    const { timeline, random } = this;
    const ask = (): void => {
      client
        .ask()
        .catch((error: unknown) => this.fail(error))
        .finally(() => timeline.after(1 + random.below(thinkMsMax), ask));
    };
    timeline.after(random.below(1000), ask);
  }

  /** The faults end: within a time all members that belong to the group are even, and all that was promised is kept. */
  async #recover(): Promise<number> {
    const { timeline } = this;
    this.#calmSinceMs = timeline.nowMs;
    this.network.cut([]);
    this.network.manners = HEALTHY_NETWORK;
    for (const { disk, life } of this.stations.values()) {
      disk.manners = { ...disk.manners, latencyMsMax: 1, stallOneIn: Infinity };
      if (life !== undefined) life.frozenUntilMs = 0;
    }
    const startMs = timeline.nowMs;
    let nextMs = startMs + CALM_MS_MIN;
    let isWell = false;
    let why = '';
    await this.#runUntil(() => {
      if (timeline.nowMs < nextMs) return isWell;
      nextMs = timeline.nowMs + LOOK_MS;
      why = this.#ailment();
      isWell = why === '';
      return isWell || timeline.nowMs > startMs + RECOVERY_MS_MAX;
    });
    must(isWell, `not well ${RECOVERY_MS_MAX} ms after the last fault: ${why}\n${this.#describe()}`);
    return Math.round(timeline.nowMs - startMs);
  }

  /** What is not well yet; empty if all is. */
  #ailment(): string {
    const running = [...this.stations.values()].flatMap(({ member }) => member ?? []);
    const [newest] = running.toSorted((one, other) => other.status.appliedIndex - one.status.appliedIndex);
    if (newest === undefined) return 'all are down';
    const belongs = newest.members;
    for (const one of belongs) {
      const [url = ''] = one.peerUrls;
      if (!this.stations.has(url)) {
        this.#join(one);
        return `${url} is joining`;
      }
    }
    const leader = this.leader();
    if (leader?.member === undefined) return 'nobody leads';
    const { revision, acknowledged } = this.#checker.history;
    for (const [url, { member }] of this.stations) {
      if (!belongs.some(({ peerUrls }) => peerUrls[0] === url)) continue;
      if (member === undefined) return `${url} is down`;
      if (member.state.store.revision + 50 < acknowledged)
        return `${url} is at revision ${member.state.store.revision}`;
      if (member.status.leader !== leader.member.status.memberId) return `${url} knows another leader`;
    }
    const behind = this.#watchers.findIndex((watcher) => !watcher.hasSeen(revision - 50));
    if (behind >= 0) return `watch ${behind} has not seen revision ${revision - 50}`;
    const { leases } = leader.member.state;
    const late = this.#leases.notRenewedSince(this.#calmSinceMs).find((id) => leases.get(id) !== undefined);
    if (late !== undefined) return `lease ${late} does not end`;
    return '';
  }

  /** Every board, for the report of a failure. */
  #describe(): string {
    return [...this.stations.values()]
      .map(({ url, isRemoved, member }) => {
        if (member === undefined) return `${url}: down${isRemoved ? ', removed' : ''}`;
        const { memberId, leader, term, index, appliedIndex } = member.status;
        const members = member.members.map(({ id, isLearner }) => (isLearner ? `(${id})` : `${id}`)).join(' ');
        return `${url}: ${memberId} term ${term} leader ${leader} commit ${index} applied ${appliedIndex} of ${members}`;
      })
      .join('\n');
  }

  async #runUntil(isDone: () => boolean): Promise<void> {
    for (let idle = 0; !isDone();) {
      idle = (await this.timeline.step()) ? 0 : idle + 1;
      if (this.#failure !== undefined) throw this.#failure;
      // A checkpoint that is written gives way between its chunks.
      must(idle < 100, 'nothing happens any more');
    }
  }

  #result(recoveryMs: number): SimulationResult {
    const sum = (of: (one: Client) => number): number => this.#clients.reduce((all, one) => all + of(one), 0);
    return {
      steps: this.timeline.steps,
      revisions: this.#checker.history.revision,
      answers: sum(({ answers }) => answers),
      events: this.#watchers.reduce((all, { events }) => all + events, 0),
      gaps: this.#watchers.reduce((all, { gaps }) => all + gaps, 0),
      elections: this.#checker.leaderCount,
      crashes: this.crashes,
      changes: this.#admins.reduce((all, { changes }) => all + changes, 0),
      snapshots: this.#snapshots,
      renewals: this.#renewers.reduce((all, { renewals }) => all + renewals, 0),
      lost: this.#checker.history.lost,
      misled: this.stations.values().reduce((all, { misled }) => all + misled, 0),
      flushes: this.stations.values().reduce((all, { disk }) => all + disk.flushes, 0),
      recoveryMs,
    };
  }
}

/** Runs one simulation. @throws ViolationError when a promise is broken, or what a member threw */
export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  return new Simulation(options).run();
}
