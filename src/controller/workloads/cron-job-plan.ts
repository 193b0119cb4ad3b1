import { type CronSchedule, parseCronSchedule } from '../../api/cron-schedule.ts';
import { controllerRefOf, isDeleting } from '../../api/object-facts.ts';
import type { CronJob, Job, ObjectReference, OwnerReference } from '../../api/objects.ts';
import { zoneOffset } from '../../api/time-zone.ts';
import { rfc3339 } from '../../api/time.ts';
import { endOf } from './job-rules.ts';

/** More missed runs than this are reported: a clock may have jumped. */
const MISSED_MAX = 100;

/** Something that people are to be told. */
export interface Note {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

/** What a CronJob's status should say of the Jobs that there are. */
export interface ActiveJobs {
  readonly active: readonly ObjectReference[];
  readonly lastSuccessfulTime: string | undefined;
  readonly notes: readonly Note[];
}

/** Which of its Jobs are at work. An unknown one is reported: somebody else has made it. */
export function activeJobs({ status }: CronJob, jobs: readonly Job[]): ActiveJobs {
  const notes: Note[] = [];
  const byUid = new Map(jobs.map((job) => [job.metadata?.uid, job]));
  const active = (status?.active ?? []).filter(({ uid, name }) => {
    const job = byUid.get(uid);
    const end = job === undefined ? undefined : endOf(job);
    if (job !== undefined && end === undefined) return true;
    const done = `Saw completed job: ${name}, condition: ${end?.type}`;
    if (job === undefined)
      notes.push({ type: 'Normal', reason: 'MissingJob', message: `Active job went missing: ${name}` });
    else notes.push({ type: 'Normal', reason: 'SawCompletedJob', message: done });
    return false;
  });
  for (const job of jobs) {
    if (endOf(job) !== undefined || active.some(({ uid }) => uid === job.metadata?.uid)) continue;
    const message = `Saw a job that the controller did not create or forgot: ${job.metadata?.name}`;
    notes.push({ type: 'Warning', reason: 'UnexpectedJob', message });
  }
  const successes = jobs.map((job) => job.status?.completionTime).filter((time) => time !== undefined);
  return {
    active,
    lastSuccessfulTime: [status?.lastSuccessfulTime ?? '', ...successes].sort().at(-1) || undefined,
    notes,
  };
}

/** Ended Jobs beyond the history's limits, oldest first. */
export function surplusJobs({ spec }: CronJob, jobs: readonly Job[]): readonly Job[] {
  const surplus = (type: string, limit: number | undefined): readonly Job[] => {
    const ended = jobs.filter((job) => endOf(job)?.type === type).toSorted(byStart);
    return limit === undefined ? [] : ended.slice(0, Math.max(0, ended.length - limit));
  };
  return [...surplus('Complete', spec?.successfulJobsHistoryLimit), ...surplus('Failed', spec?.failedJobsHistoryLimit)];
}

function byStart(a: Job, b: Job): number {
  const rank = ({ status, metadata }: Job): string => `${status?.startTime ?? '~'} ${metadata?.name}`;
  return rank(a) < rank(b) ? -1 : 1;
}

/** Whether a run is due. */
export interface Run {
  /** When it should have begun; undefined: nothing is to be started now. */
  readonly dueMs: number | undefined;
  /** When to look again; undefined: not before the CronJob changes. */
  readonly nextMs: number | undefined;
  readonly notes: readonly Note[];
}

/** The last run that is due and was not made; earlier ones that were missed are not made up for. */
export function planRun(cronJob: CronJob, active: readonly ObjectReference[], nowMs: number): Run {
  const { spec, status, metadata } = cronJob;
  const none = { dueMs: undefined, nextMs: undefined, notes: [] };
  if (spec === undefined || isDeleting(cronJob) || spec.suspend === true) return none;
  let schedule: CronSchedule;
  try {
    schedule = parseCronSchedule(spec.schedule, spec.timeZone);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const isZone = error instanceof RangeError;
    const message = isZone
      ? `invalid timeZone: "${spec.timeZone}": ${why}`
      : `unparseable schedule: "${spec.schedule}" : ${why}`;
    return {
      ...none,
      notes: [{ type: 'Warning', reason: isZone ? 'UnknownTimeZone' : 'UnparseableSchedule', message }],
    };
  }
  const lastMs = Date.parse(status?.lastScheduleTime ?? metadata?.creationTimestamp ?? '');
  const deadlineMs = (spec.startingDeadlineSeconds ?? Infinity) * 1000;
  const missed = lastMissed(schedule, Math.max(lastMs, nowMs - deadlineMs), nowMs);
  const next = { ...none, nextMs: schedule.next(nowMs) };
  if (missed === undefined) return next;
  const notes: Note[] = [];
  if (missed.isMany) {
    const message = 'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew';
    notes.push({ type: 'Warning', reason: 'TooManyMissedTimes', message });
  }
  if (spec.concurrencyPolicy === 'Forbid' && active.length > 0) {
    const message = 'Not starting job because prior execution is running and concurrency policy is Forbid';
    return { ...next, notes: [...notes, { type: 'Normal', reason: 'JobAlreadyActive', message }] };
  }
  return { ...next, dueMs: missed.lastMs, notes };
}

/** The last time of the schedule after `fromMs` that is not after `nowMs`. */
function lastMissed(
  schedule: CronSchedule,
  fromMs: number,
  nowMs: number,
): { readonly lastMs: number; readonly isMany: boolean } | undefined {
  const firstMs = schedule.next(fromMs);
  if (firstMs === undefined || firstMs > nowMs) return undefined;
  const stepMs = (schedule.next(firstMs) ?? Infinity) - firstMs;
  if (firstMs + stepMs > nowMs) return { lastMs: firstMs, isMany: false };
  // The search begins near the end, in whole steps so that `@every` keeps its beat, and goes further back if it finds nothing.
  for (let windowMs = 2 * stepMs; ; windowMs *= 2) {
    const startMs = firstMs + Math.max(0, Math.floor((nowMs - windowMs - firstMs) / stepMs)) * stepMs;
    let lastMs = startMs === firstMs ? firstMs : undefined;
    for (let time = schedule.next(startMs); time !== undefined && time <= nowMs; time = schedule.next(time))
      lastMs = time;
    if (lastMs !== undefined) return { lastMs, isMany: (nowMs - firstMs) / stepMs > MISSED_MAX };
  }
}

/** The Job of one run. Its name says which run, so that none is made twice. */
export function jobOfRun(cronJob: CronJob, ownerRef: OwnerReference, dueMs: number): Job {
  const { metadata, spec } = cronJob;
  const template = spec?.jobTemplate;
  const { labels, annotations } = template?.metadata ?? {};
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      namespace: metadata?.namespace ?? '',
      name: `${metadata?.name}-${Math.floor(dueMs / 60_000)}`,
      ...(labels === undefined ? {} : { labels }),
      annotations: {
        ...annotations,
        'batch.kubernetes.io/cronjob-scheduled-timestamp': localTime(dueMs, spec?.timeZone),
      },
      ownerReferences: [ownerRef],
    },
    ...(template?.spec === undefined ? {} : { spec: template.spec }),
  };
}

/** RFC 3339 as a clock in that zone shows it. */
function localTime(timeMs: number, timeZone = 'UTC'): string {
  const shiftMs = zoneOffset(timeZone)(timeMs);
  if (shiftMs === 0) return rfc3339(timeMs);
  const hoursAndMinutes = rfc3339(Math.abs(shiftMs)).slice(11, 16);
  return rfc3339(timeMs + shiftMs).replace('Z', `${shiftMs < 0 ? '-' : '+'}${hoursAndMinutes}`);
}

/** Whether the Job is one of this CronJob's, not of a predecessor of its name. */
export function isJobOf(cronJob: CronJob, job: Job): boolean {
  return controllerRefOf(job)?.uid === cronJob.metadata?.uid;
}
