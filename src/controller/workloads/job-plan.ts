import { isDeleting } from '../../api/object-facts.ts';
import type { Job, Pod } from '../../api/objects.ts';
import { isPodActive, isPodReady, isPodTerminal } from '../../api/pod-facts.ts';
import { backoffMs } from '../../process/backoff.ts';
import { parseRanges } from './index-ranges.ts';
import {
  endOf,
  failuresBefore,
  finishedMs,
  hasFailed,
  indexOf,
  isIndexed,
  isTracked,
  judgeFailure,
  replacesOnlyFailed,
} from './job-rules.ts';
import { leastWantedFirst } from './replica-set-plan.ts';

/** Most pods that one sync makes or deletes; the rest follows in the next. */
const BURST = 500;
const BACKOFF_FIRST_MS = 10_000;
const BACKOFF_MAX_MS = 600_000;

/** A Job's failures since a pod last succeeded. */
export interface FailureRecord {
  readonly count: number;
  readonly lastMs: number;
}

/** What a plan is made by. */
export interface JobState {
  readonly job: Job;
  readonly pods: readonly Pod[];
  readonly nowMs: number;
  readonly failures: FailureRecord;
}

/** Why a Job comes to its end, as the condition says it that is written before its pods are let go. */
export interface Target {
  readonly type: 'FailureTarget' | 'SuccessCriteriaMet';
  readonly reason: string;
  readonly message: string;
}

/** A pod to make. */
export interface NewPod {
  readonly index?: number;
  /** The last of its index that failed, when failures are counted per index. */
  readonly predecessor?: Pod;
}

/** What to do in one sync. */
export interface JobPlan {
  readonly tally: Tally;
  readonly target: Target | undefined;
  readonly create: readonly NewPod[];
  /** Pods beyond what is needed, or of a suspended Job: their end is no failure. */
  readonly withdraw: readonly Pod[];
  /** Still at work when the Job has come to its end. */
  readonly end: readonly Pod[];
  readonly failures: FailureRecord;
  /** In how long to look again because of time alone. */
  readonly againInMs: number | undefined;
}

/** A Job's pods, counted. */
export interface Tally {
  readonly active: readonly Pod[];
  readonly terminating: number;
  readonly ready: number;
  /** With what the status has counted already. */
  readonly succeeded: number;
  readonly failed: number;
  readonly succeededIndexes: ReadonlySet<number>;
  readonly failedIndexes: ReadonlySet<number>;
  /** The last failed pod of each index, kept until its successor carries on its count of failures. */
  readonly kept: ReadonlyMap<number, Pod>;
}

/** What to change for the Job to go on, or to end. */
export function planJob(state: JobState): JobPlan {
  const { job, pods } = state;
  const uncounted = new Set([
    ...(job.status?.uncountedTerminatedPods?.succeeded ?? []),
    ...(job.status?.uncountedTerminatedPods?.failed ?? []),
  ]);
  const news = pods.filter(
    (pod) =>
      isTracked(pod) && !uncounted.has(pod.metadata?.uid ?? '') && (!isIndexed(job) || indexOf(job, pod) !== undefined),
  );
  const succeeded = news.filter((pod) => pod.status?.phase === 'Succeeded');
  const failed = news.filter((pod) => hasFailed(job, pod));
  const tally = tallyOf(job, pods, { succeeded: succeeded.length, failed });
  const failures = nextFailures(state.failures, succeeded, failed);
  const target = targetOf(state, tally);
  const nothing = { create: [], withdraw: [], end: [], againInMs: undefined };
  if (target !== undefined) return { ...nothing, tally, target, failures, end: tally.active };
  const steps = isDeleting(job) ? nothing : manage({ ...state, failures }, tally);
  const deadlineMs = deadlineOf(job);
  const waits = [steps.againInMs, deadlineMs === undefined ? undefined : deadlineMs - state.nowMs];
  const known = waits.filter((wait) => wait !== undefined);
  const isAtRest = tally.active.length === steps.withdraw.length && steps.create.length === 0;
  const againInMs = known.length === 0 ? undefined : Math.max(0, Math.min(...known));
  return { tally, ...steps, failures, againInMs, target: isAtRest ? completionOf(job, tally) : undefined };
}

function tallyOf(
  job: Job,
  pods: readonly Pod[],
  news: { readonly succeeded: number; readonly failed: readonly Pod[] },
): Tally {
  const { status = {}, spec } = job;
  const { uncountedTerminatedPods: uncounted = {} } = status;
  const active = pods.filter(isPodActive);
  const completions = spec?.completions ?? 0;
  const succeededIndexes = new Set(parseRanges(status.completedIndexes, completions));
  const failedIndexes = new Set(parseRanges(status.failedIndexes, completions));
  if (isIndexed(job))
    for (const pod of pods) {
      const index = indexOf(job, pod);
      if (index === undefined || !isTracked(pod)) continue;
      if (pod.status?.phase === 'Succeeded') succeededIndexes.add(index);
      else if (isIndexLost(job, pod)) failedIndexes.add(index);
    }
  const counted = news.failed.filter((pod) => judgeFailure(job, pod).action !== 'Ignore').length;
  return {
    active,
    ready: active.filter(isPodReady).length,
    terminating: pods.filter((pod) => isDeleting(pod) && !isPodTerminal(pod)).length,
    succeeded: isIndexed(job)
      ? succeededIndexes.size
      : (status.succeeded ?? 0) + news.succeeded + (uncounted.succeeded?.length ?? 0),
    failed: (status.failed ?? 0) + counted + (uncounted.failed?.length ?? 0),
    succeededIndexes,
    failedIndexes,
    kept: keptPods(job, pods, new Set([...succeededIndexes, ...failedIndexes, ...indexesOf(job, active)])),
  };
}

function indexesOf(job: Job, pods: readonly Pod[]): readonly number[] {
  return pods.map((pod) => indexOf(job, pod)).filter((index) => index !== undefined);
}

/** Whether the index of a failed pod gets no further one. */
function isIndexLost(job: Job, pod: Pod): boolean {
  const limit = job.spec?.backoffLimitPerIndex;
  if (limit === undefined || !hasFailed(job, pod)) return false;
  const { action } = judgeFailure(job, pod);
  return action === 'FailIndex' || (action !== 'Ignore' && failuresBefore(pod).counted >= limit);
}

function keptPods(job: Job, pods: readonly Pod[], settled: ReadonlySet<number>): ReadonlyMap<number, Pod> {
  const kept = new Map<number, Pod>();
  if (job.spec?.backoffLimitPerIndex === undefined) return kept;
  const rank = (pod: Pod): number => {
    const { counted, ignored } = failuresBefore(pod);
    return counted + ignored;
  };
  for (const pod of pods) {
    const index = indexOf(job, pod);
    if (index === undefined || settled.has(index) || !isTracked(pod) || !hasFailed(job, pod)) continue;
    const before = kept.get(index);
    if (before === undefined || rank(before) < rank(pod)) kept.set(index, pod);
  }
  return kept;
}

function nextFailures(before: FailureRecord, succeeded: readonly Pod[], failed: readonly Pod[]): FailureRecord {
  const successMs = Math.max(...succeeded.map(finishedMs));
  const later = failed.map(finishedMs).filter((time) => time > successMs);
  const base = succeeded.length > 0 ? 0 : before.count;
  if (later.length === 0) return succeeded.length > 0 ? { count: 0, lastMs: 0 } : before;
  return { count: base + later.length, lastMs: Math.max(...later) };
}

/** Why the Job ends, if it does: what an earlier sync has found comes first, then failure, then success. */
function targetOf({ job, pods, nowMs }: JobState, tally: Tally): Target | undefined {
  for (const type of ['SuccessCriteriaMet', 'FailureTarget'] as const) {
    const found = job.status?.conditions?.find((one) => one.type === type && one.status === 'True');
    if (found !== undefined) return { type, reason: found.reason ?? '', message: found.message ?? '' };
  }
  const fail = (reason: string, message: string): Target => ({ type: 'FailureTarget', reason, message });
  const fatal = pods.filter((pod) => hasFailed(job, pod)).map((pod) => judgeFailure(job, pod).message);
  const policyMessage = fatal.find((message) => message !== undefined);
  if (policyMessage !== undefined) return fail('PodFailurePolicy', policyMessage);
  if (tally.failed > (job.spec?.backoffLimit ?? 6) || hasRestartedTooOften(job, pods))
    return fail('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  if (nowMs >= (deadlineOf(job) ?? Infinity))
    return fail('DeadlineExceeded', 'Job was active longer than specified deadline');
  if (!isIndexed(job)) return undefined;
  const { completions = 0, maxFailedIndexes = Infinity, backoffLimitPerIndex } = job.spec ?? {};
  const lost = tally.failedIndexes.size;
  if (backoffLimitPerIndex !== undefined && lost > maxFailedIndexes)
    return fail('MaxFailedIndexesExceeded', 'Job has exceeded the specified maximal number of failed indexes');
  if (backoffLimitPerIndex !== undefined && lost > 0 && lost + tally.succeededIndexes.size >= completions)
    return fail('FailedIndexes', 'Job has failed indexes');
  return successByPolicy(job, tally.succeededIndexes);
}

function successByPolicy({ spec }: Job, succeeded: ReadonlySet<number>): Target | undefined {
  if (succeeded.size === 0) return undefined;
  const at = (spec?.successPolicy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount = Infinity }) => {
    if (succeededIndexes === undefined) return succeeded.size >= succeededCount;
    const required = parseRanges(succeededIndexes, spec?.completions ?? 0);
    const met = [...required].filter((index) => succeeded.has(index)).length;
    return required.size > 0 && (met === required.size || met >= succeededCount);
  });
  if (at < 0) return undefined;
  return { type: 'SuccessCriteriaMet', reason: 'SuccessPolicy', message: `Matched rules at index ${at}` };
}

function completionOf({ spec }: Job, tally: Tally): Target | undefined {
  const isDone = spec?.completions === undefined ? tally.succeeded > 0 : tally.succeeded >= spec.completions;
  if (!isDone) return undefined;
  const message = 'Reached expected number of succeeded pods';
  return { type: 'SuccessCriteriaMet', reason: 'CompletionsReached', message };
}

/** Pods that restart their containers themselves never fail: their restarts count instead. */
function hasRestartedTooOften({ spec }: Job, pods: readonly Pod[]): boolean {
  if (spec?.template.spec?.restartPolicy !== 'OnFailure') return false;
  const running = pods.filter(({ status }) => status?.phase === 'Running' || status?.phase === 'Pending');
  const restarts = running
    .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
    .reduce((sum, { restartCount }) => sum + restartCount, 0);
  return restarts > 0 && restarts >= (spec.backoffLimit ?? 6);
}

function deadlineOf({ spec, status }: Job): number | undefined {
  if (spec?.activeDeadlineSeconds === undefined || spec.suspend === true || status?.startTime === undefined)
    return undefined;
  return Date.parse(status.startTime) + spec.activeDeadlineSeconds * 1000;
}

type Steps = Pick<JobPlan, 'create' | 'withdraw' | 'end' | 'againInMs'>;

/** As many pods at work as there is work for, and no more than in parallel allowed. */
function manage(state: JobState, tally: Tally): Steps {
  const { job, nowMs, failures } = state;
  const { active } = tally;
  const steps = { create: [], withdraw: [], end: [], againInMs: undefined };
  if (endOf(job) !== undefined) return steps;
  if (job.spec?.suspend === true) return { ...steps, withdraw: active };
  const wanted = wantedActive(job, tally);
  const withdraw = surplusOf(state, active, Math.max(0, active.length - wanted));
  if (withdraw.length > 0) return { ...steps, withdraw: withdraw.slice(0, BURST) };
  const missing = wanted - active.length - (replacesOnlyFailed(job) ? tally.terminating : 0);
  if (missing <= 0) return steps;
  const isPerIndex = job.spec?.backoffLimitPerIndex !== undefined;
  const waitMs = isPerIndex ? 0 : failureDelayMs(failures) - (nowMs - failures.lastMs);
  if (waitMs > 0) return { ...steps, againInMs: waitMs };
  const count = Math.min(missing, BURST);
  if (!isIndexed(job)) return { ...steps, create: Array.from({ length: count }, () => ({})) };
  return { ...steps, ...createIndexes(state, tally, count) };
}

function wantedActive({ spec }: Job, { active, succeeded }: Tally): number {
  const parallelism = spec?.parallelism ?? 1;
  if (spec?.completions === undefined) return succeeded > 0 ? active.length : parallelism;
  return Math.max(0, Math.min(parallelism, spec.completions - succeeded));
}

function failureDelayMs({ count }: FailureRecord): number {
  return backoffMs(count, BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
}

/** Pods to do without: of an index twice, or of none, whatever their number. */
function surplusOf({ job, nowMs }: JobState, active: readonly Pod[], atLeast: number): readonly Pod[] {
  const wantedLast = leastWantedFirst(active, nowMs).toReversed();
  const seen = new Set<number>();
  const isSurplus = (pod: Pod): boolean => {
    if (!isIndexed(job)) return false;
    const index = indexOf(job, pod);
    if (index === undefined || seen.has(index)) return true;
    seen.add(index);
    return false;
  };
  const surplus = wantedLast.filter(isSurplus);
  const rest = wantedLast.filter((pod) => !surplus.includes(pod)).toReversed();
  return [...surplus, ...rest.slice(0, Math.max(0, atLeast - surplus.length))];
}

/** Pods for the lowest indexes that have none; one whose last pods have failed waits its time. */
function createIndexes(
  { job, pods, nowMs }: JobState,
  tally: Tally,
  count: number,
): Pick<JobPlan, 'create' | 'againInMs'> {
  const leaving = replacesOnlyFailed(job) ? pods.filter((pod) => isDeleting(pod) && !isPodTerminal(pod)) : [];
  const taken = new Set([
    ...tally.succeededIndexes,
    ...tally.failedIndexes,
    ...indexesOf(job, [...tally.active, ...leaving]),
  ]);
  const create: NewPod[] = [];
  let againInMs: number | undefined;
  let candidates = 0;
  for (let index = 0; index < (job.spec?.completions ?? 0) && candidates < count; index += 1) {
    if (taken.has(index)) continue;
    candidates += 1;
    const predecessor = tally.kept.get(index);
    if (predecessor === undefined) {
      create.push({ index });
      continue;
    }
    const { counted, ignored } = failuresBefore(predecessor);
    const lastMs = finishedMs(predecessor);
    const waitMs = failureDelayMs({ count: counted + ignored + 1, lastMs }) - (nowMs - lastMs);
    if (waitMs <= 0) create.push({ index, predecessor });
    else againInMs = Math.min(waitMs, againInMs ?? Infinity);
  }
  return { create, againInMs };
}
