import type { CronJob, Job, JobSpec } from '../objects.ts';
import { defaultPodTemplate } from './default-pod.ts';

/** Go's math.MaxInt32: as good as no limit. */
const INT32_MAX = 2_147_483_647;

/** Fills in a Job (pkg/apis/batch/v1/defaults.go, SetDefaults_Job). */
export function defaultJob(job: Job): void {
  job.status ??= {};
  if (job.spec === undefined) return;
  defaultJobSpec(job.spec);
  // The same map, as upstream: the strategy can tell that the Job has no labels of its own, and adds the generated ones.
  const labels = job.spec.template?.metadata?.labels;
  if (job.metadata !== undefined && labels !== undefined) job.metadata.labels ??= labels;
}

/** Fills in a CronJob; the Jobs' template stays as it is but for its pods: each Job is filled in when it is made. */
export function defaultCronJob(cronJob: CronJob): void {
  cronJob.status ??= {};
  const { spec } = cronJob;
  if (spec === undefined) return;
  spec.concurrencyPolicy ||= 'Allow';
  spec.suspend ??= false;
  spec.successfulJobsHistoryLimit ??= 3;
  spec.failedJobsHistoryLimit ??= 1;
  if (spec.jobTemplate === undefined) return;
  // Upstream's fields have no omitempty.
  spec.jobTemplate.metadata ??= {};
  const job = spec.jobTemplate.spec;
  if (job === undefined) return;
  if (job.template !== undefined) job.template.metadata ??= {};
  defaultPodTemplate(job.template);
  defaultFailurePolicy(job);
}

function defaultJobSpec(spec: JobSpec): void {
  if (spec.completions === undefined && spec.parallelism === undefined) spec.completions = 1;
  spec.parallelism ??= 1;
  spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : INT32_MAX;
  spec.completionMode ??= 'NonIndexed';
  spec.suspend ??= false;
  spec.podReplacementPolicy ??= spec.podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed';
  spec.manualSelector ??= false;
  defaultFailurePolicy(spec);
  defaultPodTemplate(spec.template);
}

function defaultFailurePolicy({ podFailurePolicy }: JobSpec): void {
  for (const { onPodConditions } of podFailurePolicy?.rules ?? [])
    for (const pattern of onPodConditions ?? []) pattern.status ||= 'True';
}
