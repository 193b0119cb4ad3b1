import { errorText } from '../api/error-text.ts';
import type { Pod } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { referenceTo, type EventRecorder } from '../client/event-recorder.ts';
import { pods } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import { Background } from './background.ts';
import { SchedulerCache } from './cache.ts';
import type { SchedulerConfig } from './config.ts';
import { Extenders, type Advice } from './extenders.ts';
import { CycleState, type Cycle, type PostFilterOutcome, type Rejection } from './framework.ts';
import { groupSelector, type GroupListers } from './group-selector.ts';
import type { AttemptResult, SchedulerMetrics } from './metrics.ts';
import { Nominator } from './nominator.ts';
import type { PluginHandle } from './plugin-handle.ts';
import { type GangPlan, placeGang } from './place-gang.ts';
import type { Placement, Refusal } from './placement.ts';
import { isTold, unschedulableFor, writePodCondition, type Failure } from './pod-condition.ts';
import type { Gang } from './pod-groups.ts';
import type { PodInfo } from './pod-info.ts';
import { Profile } from './profile.ts';
import { hasLocalRules, tryNode } from './filter-node.ts';
import { fittingNodes, schedulePod, type ScheduleOptions, type Unfit } from './schedule-pod.ts';
import { SchedulingQueue, type QueuedPod } from './scheduling-queue.ts';

/** What a Scheduler works with. */
export interface SchedulerParts {
  readonly client: ApiClient;
  readonly recorder: EventRecorder;
  readonly config: SchedulerConfig;
  readonly log: Log;
  readonly clock: Clock;
  readonly listers: GroupListers;
  readonly namespaceLabels: PluginHandle['namespaceLabels'];
  readonly volumes: PluginHandle['volumes'];
  readonly devices: PluginHandle['devices'];
  readonly disruptionBudgets: PluginHandle['disruptionBudgets'];
  readonly gangOf: PluginHandle['gangOf'];
  /** 0 up to 1 */
  readonly random: () => number;
}

/** Bindings and status writes on their way at once. */
export const WRITES_MAX = 32;
/** Cycles after which other work (watches, timers) gets its turn. */
const CYCLES_PER_TURN = 8;
/** Between two questions where a pod is. */
const ASK_AGAIN_MS = 1000;
const NO_NODES = 'no nodes available to schedule pods';
const INCOMPLETE = 'waiting for minCount pods from a gang to appear in scheduling queue';
const GANG: ReadonlySet<string> = new Set(['GangScheduling']);
const GATED = 'Scheduling is blocked due to non-empty scheduling gates';

/** Takes pods from its queue one by one, chooses a node for each and binds it. Fed by `followCluster`. */
export class Scheduler {
  readonly cache = new SchedulerCache();
  readonly nominator = new Nominator();
  readonly queue: SchedulingQueue;
  metrics: SchedulerMetrics | undefined;
  readonly #parts: SchedulerParts;
  readonly #profiles: ReadonlyMap<string, Profile>;
  readonly #writes: Background;
  readonly #extenders: Extenders;
  #startIndex = 0;
  #signal: AbortSignal = new AbortController().signal;

  /** @throws Error when a profile cannot be made */
  constructor(parts: SchedulerParts) {
    this.#parts = parts;
    this.#extenders = new Extenders(parts.config.extenders, parts.log);
    this.#profiles = new Map(
      parts.config.profiles.map((config): [string, Profile] => {
        const handle: PluginHandle = {
          client: parts.client,
          recorder: parts.recorder,
          clock: parts.clock,
          random: parts.random,
          namespaceLabels: parts.namespaceLabels,
          groupSelector: (pod) => groupSelector(pod, parts.listers),
          volumes: parts.volumes,
          devices: parts.devices,
          disruptionBudgets: parts.disruptionBudgets,
          gangOf: parts.gangOf,
          nominated: (nodeName) => this.nominator.on(nodeName),
          hasLocalRules: (cycle) => hasLocalRules(profile, cycle),
          tryOn: (pod, snapshot, node) => tryNode(profile, pod, snapshot, node, (name) => this.nominator.on(name)),
        };
        const profile = new Profile(config, handle, this.#extenders);
        profile.onRun = (point, status, seconds) => this.metrics?.ran(point, status, profile.schedulerName, seconds);
        return [config.schedulerName, profile];
      }),
    );
    const { config, clock } = parts;
    this.queue = new SchedulingQueue({
      clock,
      initialBackoffMs: config.podInitialBackoffMs,
      maxBackoffMs: config.podMaxBackoffMs,
      compare: (a, b) => this.#profileOf(a.info.pod)?.compare(a, b) ?? 0,
      gate: (pod) => this.#profileOf(pod.pod)?.preEnqueue(pod)?.plugin,
      mayHelp: (plugin, pod, event) => this.#profileOf(pod.pod)?.mayHelp(plugin, pod, event) ?? false,
      onQueued: (queue, event) => this.metrics?.queued(queue, event),
    });
    this.#writes = new Background(WRITES_MAX, (error) => parts.log.error('a write of the scheduler failed', { error }));
  }

  /** Whether a profile is for this pod. */
  isOurs(pod: Pod): boolean {
    return this.#profileOf(pod) !== undefined;
  }

  /** Says in a gated pod's condition that it waits for its gates (KEP-3521); the API server does so for new pods. */
  reportGated(pod: PodInfo): void {
    const failure: Failure = { reason: 'SchedulingGated', message: GATED };
    if (!isTold(pod.pod, failure))
      void this.#writes.start(async () => writePodCondition(this.#parts, pod, failure, this.#signal));
  }

  /** Schedules until aborted; settles when the last binding is done. */
  async run(signal: AbortSignal): Promise<void> {
    this.#signal = signal;
    const timers = this.queue.run(signal);
    let cycles = 0;
    for (let pod = await this.queue.pop(signal); pod !== undefined; pod = await this.queue.pop(signal)) {
      await this.#scheduleOne(pod, signal);
      cycles += 1;
      if (cycles % CYCLES_PER_TURN === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    await this.#writes.idle();
    await timers;
  }

  #profileOf(pod: Pod): Profile | undefined {
    return this.#profiles.get(pod.spec?.schedulerName ?? 'default-scheduler');
  }

  /** One cycle: synchronous up to the assumption, so that the next pod's cycle sees this one's choice. */
  async #scheduleOne(pod: QueuedPod, signal: AbortSignal): Promise<void> {
    const profile = this.#profileOf(pod.info.pod);
    if (profile === undefined) return this.queue.finish(pod);
    const startMs = this.#parts.clock.monotonicMs();
    const gang = profile.gangOf(pod.info);
    if (gang !== undefined) return this.#scheduleGang(gang, pod, profile, signal);
    const tried = this.#place(pod, profile, await this.#advise(pod, profile, signal));
    if ('nodeName' in tried) return this.#startBinding(tried, startMs, signal);
    this.#attempted(tried, startMs);
    const outcome = await this.#consult(pod, this.#makeRoom(tried), signal);
    await this.#refuse(tried, outcome, signal);
  }

  /** Places enough pods of the gang at once, or none. */
  async #scheduleGang(gang: Gang, first: QueuedPod, profile: Profile, signal: AbortSignal): Promise<void> {
    const startMs = this.#parts.clock.monotonicMs();
    const isMember = (pod: PodInfo): boolean => this.#profileOf(pod.pod)?.gangOf(pod)?.key === gang.key;
    const members = [first, ...this.queue.popAlso(isMember)];
    members.sort((a, b) => b.info.priority - a.info.priority || a.firstSeenMs - b.firstSeenMs);
    const needed = gang.minCount - this.cache.count(isMember);
    if (members.length < needed) {
      for (const pod of members)
        await this.#giveBack(pod, GANG, { reason: 'Unschedulable', message: INCOMPLETE }, signal);
      return;
    }
    const advices = new Map<QueuedPod, Advice | Error | undefined>();
    for (const pod of members) advices.set(pod, await this.#advise(pod, profile, signal));
    const plan = placeGang(members, needed, {
      cache: this.cache,
      place: (pod) => this.#place(pod, profile, advices.get(pod)),
      displace: (placement) => this.#displace(placement),
      makeRoom: (refusal) => this.#makeRoom(refusal),
    });
    for (const refusal of plan.refused) this.#attempted(refusal, startMs);
    for (const placement of plan.placed) await this.#startBinding(placement, startMs, signal);
    if (plan.placed.length < needed) return this.#refuseGang(members, plan, needed, signal);
    for (const refusal of plan.refused) await this.#refuse(refusal, this.#makeRoom(refusal), signal);
  }

  async #refuseGang(
    members: readonly QueuedPod[],
    { refused, promised, isWaiting }: GangPlan,
    needed: number,
    signal: AbortSignal,
  ): Promise<void> {
    const rejectors = new Set(refused.flatMap((refusal) => [...refusal.rejectors]));
    for (const pod of members) {
      const own = refused.find((refusal) => refusal.pod === pod)?.failure;
      const { nodeName, outcome } = promised.find((one) => one.pod === pod) ?? {};
      const nominatedNode = nodeName ?? (isWaiting ? undefined : '');
      if (nominatedNode !== undefined) this.nominator.set(pod.info, nominatedNode);
      const message = own?.message ?? `its pod group needs room for ${needed} pods at once`;
      await this.#giveBack(pod, rejectors, { reason: own?.reason ?? 'Unschedulable', message, nominatedNode }, signal);
      await this.#carryOut(pod, outcome, signal);
    }
  }

  /** Asks the extenders that want to be asked about the pod. The cluster may change meanwhile: the cycle looks again. */
  async #advise(pod: QueuedPod, profile: Profile, signal: AbortSignal): Promise<Advice | Error | undefined> {
    if (!this.#extenders.isInterested(pod.info.pod)) return undefined;
    const cycle: Cycle = { pod: pod.info, snapshot: this.cache, state: new CycleState() };
    const fitting = fittingNodes(this.#optionsFor(profile, cycle));
    const asked = fitting.map(({ node }) => node);
    return this.#extenders.advise(pod.info, asked, signal).catch((error: Error) => error);
  }

  #optionsFor(profile: Profile, cycle: Cycle): ScheduleOptions {
    const { random } = this.#parts;
    const nominated = (name: string): readonly PodInfo[] => this.nominator.on(name);
    return { profile, cycle, startIndex: this.#startIndex, nominated, random };
  }

  /** Chooses a node and counts the pod there. */
  #place(pod: QueuedPod, profile: Profile, advice: Advice | Error | undefined): Placement | Refusal {
    const cycle: Cycle = { pod: pod.info, snapshot: this.cache, state: new CycleState() };
    const attempt = { pod, profile, cycle };
    try {
      if (advice instanceof Error) throw advice;
      const result = this.#choose(profile, cycle, advice);
      if ('unfit' in result) {
        const { unfit } = result;
        return {
          ...attempt,
          unfit,
          rejectors: unfit.rejectors,
          failure: { reason: 'Unschedulable', message: unfit.message },
        };
      }
      const { nodeName } = result;
      this.cache.assume(cycle.pod, nodeName);
      const rejection = profile.reserve(cycle, nodeName);
      if (rejection === undefined) return { ...attempt, nodeName };
      this.cache.forget(cycle.pod);
      return { ...attempt, rejectors: new Set(), failure: unschedulableFor(rejection) };
    } catch (error) {
      this.#parts.log.error('cannot schedule a pod', { pod: pod.info.key, error });
      this.cache.forget(cycle.pod);
      return { ...attempt, rejectors: new Set(), failure: { reason: 'SchedulerError', message: errorText(error) } };
    }
  }

  #displace({ profile, cycle, nodeName }: Placement): void {
    profile.unreserve(cycle, nodeName);
    this.cache.forget(cycle.pod);
  }

  /** Measures a try that ended without a node. */
  #attempted({ profile, failure }: Refusal, startMs: number): void {
    const result = failure.reason === 'SchedulerError' ? 'error' : 'unschedulable';
    this.metrics?.attempted(result, profile.schedulerName, (this.#parts.clock.monotonicMs() - startMs) / 1000);
  }

  async #startBinding(placement: Placement, startMs: number, signal: AbortSignal): Promise<void> {
    const { pod, profile } = placement;
    this.nominator.delete(pod.info.key);
    const attempted = (result: AttemptResult): void =>
      this.metrics?.attempted(result, profile.schedulerName, (this.#parts.clock.monotonicMs() - startMs) / 1000);
    await this.#writes.start(async () => this.#bind(placement, attempted, signal));
  }

  #choose(
    profile: Profile,
    cycle: Cycle,
    advice: Advice | undefined,
  ): { readonly nodeName: string } | { readonly unfit: Unfit } {
    const nodeCount = this.cache.nodes.length;
    if (nodeCount === 0) return { unfit: { rejected: new Map(), rejectors: new Set(['NodeName']), message: NO_NODES } };
    const { clock } = this.#parts;
    const startMs = clock.monotonicMs();
    const result = schedulePod({ ...this.#optionsFor(profile, cycle), advice });
    this.metrics?.chose((clock.monotonicMs() - startMs) / 1000);
    this.#startIndex = (this.#startIndex + result.looked) % nodeCount;
    return result;
  }

  /** Asks the PostFilter plugins for a way to give the pod a node after all. */
  #makeRoom({ unfit, profile, cycle }: Refusal): PostFilterOutcome | undefined {
    if (unfit === undefined || unfit.message === NO_NODES) return undefined;
    const postFilter = (): PostFilterOutcome => this.#runPostFilters(profile, cycle, unfit.rejected);
    const statusOf = ({ nominatedNode }: PostFilterOutcome): string =>
      (nominatedNode ?? '') === '' ? 'Unschedulable' : 'Success';
    return profile.measure('PostFilter', postFilter, statusOf);
  }

  /** Lets the extenders that have a say in preemption choose among the plans. */
  async #consult(
    { info }: QueuedPod,
    outcome: PostFilterOutcome | undefined,
    signal: AbortSignal,
  ): Promise<PostFilterOutcome | undefined> {
    if (outcome?.choice === undefined || !this.#extenders.preempts(info.pod)) return outcome;
    const { candidates, choose } = outcome.choice;
    try {
      return choose(await this.#extenders.keepCandidates(info, candidates, signal));
    } catch (error) {
      return { nominatedNode: undefined, message: `preemption: ${errorText(error)}`, victims: [] };
    }
  }

  /** Gives a pod back, and does what may help it. */
  async #refuse(
    { pod, rejectors, failure }: Refusal,
    outcome: PostFilterOutcome | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const message = [failure.message, outcome?.message ?? ''].filter((text) => text !== '').join(' ');
    const { nominatedNode } = outcome ?? {};
    if (nominatedNode !== undefined) this.nominator.set(pod.info, nominatedNode);
    await this.#giveBack(pod, rejectors, { ...failure, message, nominatedNode }, signal);
    await this.#carryOut(pod, outcome, signal);
  }

  async #carryOut(pod: QueuedPod, outcome: PostFilterOutcome | undefined, signal: AbortSignal): Promise<void> {
    const { act, victims } = outcome ?? {};
    if (victims !== undefined) this.metrics?.preempted(victims.length);
    if (act === undefined) return;
    await this.#writes.start(async () => {
      try {
        await act(signal);
      } catch (error) {
        if (!signal.aborted) this.#parts.log.warn('cannot preempt', { pod: pod.info.key, error });
        this.nominator.delete(pod.info.key);
        this.queue.retry(pod);
      }
    });
  }

  /** Until one has found the pod a place; what the others say of why not is joined. */
  #runPostFilters(profile: Profile, cycle: Cycle, rejected: ReadonlyMap<string, Rejection>): PostFilterOutcome {
    const messages: string[] = [];
    let last: PostFilterOutcome | undefined;
    let act: PostFilterOutcome['act'];
    for (const { plugin } of profile.at('postFilter')) {
      const outcome = plugin.postFilter?.(cycle, rejected);
      if (outcome === undefined) continue;
      if ((outcome.nominatedNode ?? '') !== '') return outcome;
      messages.push(outcome.message);
      act ??= outcome.act;
      if (last === undefined || outcome.nominatedNode !== undefined) last = outcome;
    }
    return { nominatedNode: undefined, ...last, ...(act === undefined ? {} : { act }), message: messages.join(', ') };
  }

  /** Permit, PreBind, Bind, PostBind; or everything is undone and the pod goes back. */
  async #bind(placement: Placement, attempted: (result: AttemptResult) => void, signal: AbortSignal): Promise<void> {
    const { pod, profile, cycle, nodeName } = placement;
    const { clock, log, recorder } = this.#parts;
    const { key, pod: object, namespace, name } = cycle.pod;
    let failure: Failure | undefined;
    try {
      const rejection = await profile.permit(cycle, nodeName);
      if (rejection !== undefined) failure = unschedulableFor(rejection);
      else await profile.bind(cycle, nodeName, signal);
    } catch (error) {
      if (signal.aborted) return; // the next leader sees where the pod is
      log.warn('cannot bind a pod', { pod: key, node: nodeName, error });
      // An answer may be lost where the binding was not: the room is given back only when the pod is known to have no node.
      if ((await this.#nodeOf(cycle.pod, signal)) !== nodeName)
        failure = { reason: 'SchedulerError', message: `binding rejected: ${errorText(error)}` };
    }
    if (failure !== undefined) {
      attempted(failure.reason === 'Unschedulable' ? 'unschedulable' : 'error');
      this.#undo(placement);
      this.#putBack(pod, new Set(), failure);
      if (!isTold(pod.info.pod, failure)) await writePodCondition(this.#parts, pod.info, failure, signal);
      return;
    }
    this.queue.finish(pod);
    attempted('scheduled');
    this.metrics?.bound(pod.attempts, (clock.monotonicMs() - pod.firstSeenMs) / 1000);
    const message = `Successfully assigned ${namespace}/${name} to ${nodeName}`;
    recorder.record(referenceTo(object, 'v1', 'Pod'), 'Normal', 'Scheduled', message);
    log.debug('pod bound', { pod: key, node: nodeName });
  }

  /** The node that the API server has for the pod now; asked until it answers. Undefined: none, or no such pod. */
  async #nodeOf({ namespace, name, uid }: PodInfo, signal: AbortSignal): Promise<string | undefined> {
    const { client, clock } = this.#parts;
    while (!signal.aborted) {
      try {
        const { metadata, spec } = await client.get(pods, namespace, name, { signal });
        return metadata?.uid === uid ? spec?.nodeName : undefined;
      } catch (error) {
        if (isReason(error, 'NotFound')) return undefined;
      }
      await pause(clock, ASK_AGAIN_MS, signal);
    }
    return undefined;
  }

  #undo(placement: Placement): void {
    this.#displace(placement);
    // Room that others were refused because of this pod.
    this.queue.moveOn({ resource: 'AssignedPod', change: 'deleted', now: placement.pod.info.pod });
  }

  /** Puts a pod back and tells people why; its condition is written beside the next cycles. */
  async #giveBack(
    pod: QueuedPod,
    rejectors: ReadonlySet<string>,
    failure: Failure,
    signal: AbortSignal,
  ): Promise<void> {
    this.#putBack(pod, rejectors, failure);
    const { info } = pod;
    if (!isTold(info.pod, failure))
      await this.#writes.start(async () => writePodCondition(this.#parts, info, failure, signal));
  }

  #putBack(pod: QueuedPod, rejectors: ReadonlySet<string>, { message }: Failure): void {
    this.queue.giveBack(pod, rejectors);
    this.#parts.recorder.record(referenceTo(pod.info.pod, 'v1', 'Pod'), 'Warning', 'FailedScheduling', message);
  }
}
