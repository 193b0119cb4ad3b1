import { isDeleting } from '../../api/object-facts.ts';
import type { Job, JobCondition, JobStatus, Pod } from '../../api/objects.ts';
import { isPodReady } from '../../api/pod-facts.ts';
import { rfc3339 } from '../../api/time.ts';
import { formatRanges, parseRanges } from './index-ranges.ts';
import type { JobPlan, Target } from './job-plan.ts';
import { hasFailed, indexOf, isIndexed, isTracked, judgeFailure } from './job-rules.ts';

/** Pods that one status names: it must not grow without end. */
const UNCOUNTED_MAX = 500;

/** What was done of a plan. */
export interface Done {
  readonly created: number;
  /** Deleted by this sync, for whatever reason. */
  readonly deleted: readonly Pod[];
}

/**
 * The status before pods are let go: it names those that it will count, so that a sync that is cut short counts none
 * twice and forgets none. @returns also the pods whose finalizer may go once this is written
 */
export function openStatus(
  job: Job,
  pods: readonly Pod[],
  { plan, done, nowMs }: { readonly plan: JobPlan; readonly done: Done; readonly nowMs: number },
): { readonly status: JobStatus; readonly release: readonly Pod[] } {
  const { tally, target } = plan;
  const tracked = pods.filter((pod) => isTracked(pod) && !plan.withdraw.includes(pod));
  const before = settledStatus(job.status ?? {}, new Set(tracked.map(({ metadata }) => metadata?.uid ?? '')));
  const succeeded = [...(before.uncountedTerminatedPods?.succeeded ?? [])];
  const failed = [...(before.uncountedTerminatedPods?.failed ?? [])];
  const completed = new Set(parseRanges(before.completedIndexes, job.spec?.completions ?? 0));
  const release: Pod[] = [];
  const kept = new Set(tally.kept.values());
  for (const pod of tracked) {
    const { uid = '' } = pod.metadata ?? {};
    const isLost = hasFailed(job, pod);
    const isOver = pod.status?.phase === 'Succeeded' || (isLost && !kept.has(pod));
    if (!isDeleting(job) && target === undefined && !isOver) continue;
    release.push(pod);
    const index = indexOf(job, pod);
    if (pod.status?.phase === 'Succeeded' && !failed.includes(uid)) {
      if (index !== undefined) completed.add(index);
      else if (!isIndexed(job) && !succeeded.includes(uid)) succeeded.push(uid);
    } else if (isLost || target?.type === 'FailureTarget') {
      const isCounted = (!isIndexed(job) || index !== undefined) && judgeFailure(job, pod).action !== 'Ignore';
      if (isCounted && !failed.includes(uid)) failed.push(uid);
    }
    if (succeeded.length + failed.length >= UNCOUNTED_MAX) break;
  }
  const active = tally.active.length - done.deleted.length + done.created;
  const status: JobStatus = {
    ...before,
    active,
    ready: tally.ready - done.deleted.filter(isPodReady).length,
    terminating: tally.terminating + done.deleted.length,
    uncountedTerminatedPods: {
      ...(succeeded.length === 0 ? {} : { succeeded }),
      ...(failed.length === 0 ? {} : { failed }),
    },
    ...indexFields(job, completed, tally.failedIndexes),
  };
  if (active === 0) delete status.active;
  const started = job.status?.startTime === undefined && job.spec?.suspend !== true;
  if (started) status.startTime = rfc3339(nowMs);
  noteSuspension(job, status, target, nowMs);
  if (target !== undefined) addCondition(status, target, nowMs);
  return { status, release };
}

function indexFields(job: Job, completed: ReadonlySet<number>, lost: ReadonlySet<number>): Partial<JobStatus> {
  if (!isIndexed(job)) return {};
  return {
    ...(completed.size === 0 ? {} : { completedIndexes: formatRanges(completed), succeeded: completed.size }),
    ...(job.spec?.backoffLimitPerIndex === undefined ? {} : { failedIndexes: formatRanges(lost) }),
  };
}

/** Counts the pods that have been let go. @param tracked uids of those that still have their finalizer */
export function settledStatus(status: JobStatus, tracked: ReadonlySet<string>): JobStatus {
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const [openSucceeded, openFailed] = [succeeded, failed].map((uids) => uids.filter((uid) => tracked.has(uid)));
  const succeededNow = (status.succeeded ?? 0) + succeeded.length - (openSucceeded?.length ?? 0);
  const failedNow = (status.failed ?? 0) + failed.length - (openFailed?.length ?? 0);
  return {
    ...status,
    ...(succeededNow === 0 ? {} : { succeeded: succeededNow }),
    ...(failedNow === 0 ? {} : { failed: failedNow }),
    uncountedTerminatedPods: {
      ...(openSucceeded?.length === 0 ? {} : { succeeded: openSucceeded ?? [] }),
      ...(openFailed?.length === 0 ? {} : { failed: openFailed ?? [] }),
    },
  };
}

/** The status with the Job's end, once all its pods are counted and none is on its way out. Undefined: not yet. */
export function finalStatus(status: JobStatus, target: Target | undefined, nowMs: number): JobStatus | undefined {
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  if (target === undefined || succeeded.length + failed.length > 0 || (status.terminating ?? 0) > 0) return undefined;
  const final = { ...status, conditions: [...(status.conditions ?? [])] };
  const isComplete = target.type === 'SuccessCriteriaMet';
  addCondition(final, { ...target, type: isComplete ? 'Complete' : 'Failed' }, nowMs);
  return isComplete ? { ...final, completionTime: rfc3339(nowMs) } : final;
}

type News = Pick<JobCondition, 'type' | 'reason' | 'message'>;

function addCondition(status: JobStatus, news: News, nowMs: number, value = 'True'): void {
  const conditions = status.conditions ?? [];
  const found = conditions.find(({ type }) => type === news.type);
  if (found?.status === value && found.reason === news.reason) return;
  if (found === undefined && value === 'False') return;
  const now = rfc3339(nowMs);
  const next: JobCondition = { ...news, status: value, lastProbeTime: now, lastTransitionTime: now };
  status.conditions =
    found === undefined ? [...conditions, next] : conditions.map((one) => (one === found ? next : one));
}

/** A Job's deadline does not run while it is suspended, and begins anew when it goes on. */
function noteSuspension(job: Job, status: JobStatus, target: Target | undefined, nowMs: number): void {
  if (target !== undefined || isDeleting(job)) return;
  const before = job.status?.conditions?.find(({ type }) => type === 'Suspended')?.status ?? 'False';
  if (job.spec?.suspend === true) {
    addCondition(status, { type: 'Suspended', reason: 'JobSuspended', message: 'Job suspended' }, nowMs);
    if (before !== 'True') delete status.startTime;
  } else if (before === 'True') {
    addCondition(status, { type: 'Suspended', reason: 'JobResumed', message: 'Job resumed' }, nowMs, 'False');
    status.startTime = rfc3339(nowMs);
  }
}
