import { conditionOf } from '../../api/condition.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { ContainerStatus, EnvVar, Job, JobCondition, OwnerReference, Pod, PodSpec } from '../../api/objects.ts';
import { podFrom } from './create-pods.ts';

/** What a Job's controller reads from its pods and writes into them (pkg/controller/job). */

/** Keeps an ended pod until the Job's status counts it. */
export const TRACKING_FINALIZER = 'batch.kubernetes.io/job-tracking';
const INDEX = 'batch.kubernetes.io/job-completion-index';
const FAILURES = 'batch.kubernetes.io/job-index-failure-count';
const IGNORED_FAILURES = 'batch.kubernetes.io/job-index-ignored-failure-count';
/** Longest part of a generated name before its suffix. */
const PREFIX_MAX = 58;

/** Whether this controller acts on the Job: another may have been named to do so. */
export function isOurs({ spec }: Job): boolean {
  return spec?.managedBy === undefined || spec.managedBy === 'kubernetes.io/job-controller';
}

export function isIndexed({ spec }: Job): boolean {
  return spec?.completionMode === 'Indexed';
}

/** The condition that ended the Job; undefined while it is at work. */
export function endOf(job: Job): JobCondition | undefined {
  return job.status?.conditions?.find(
    ({ type, status }) => (type === 'Complete' || type === 'Failed') && status === 'True',
  );
}

/** Whether pods that are being deleted are waited for before others are made in their place. */
export function replacesOnlyFailed({ spec }: Job): boolean {
  return spec?.podReplacementPolicy === 'Failed' || spec?.podFailurePolicy !== undefined;
}

export function isTracked(pod: Pod): boolean {
  return pod.metadata?.finalizers?.includes(TRACKING_FINALIZER) ?? false;
}

/** A pod's completion index; undefined when it has none that the Job knows. */
export function indexOf(job: Job, pod: Pod): number | undefined {
  const text = pod.metadata?.annotations?.[INDEX] ?? '';
  return /^\d+$/.test(text) && Number(text) < (job.spec?.completions ?? 0) ? Number(text) : undefined;
}

/** Whether a pod has failed. A deleted one counts, unless the Job waits for its phase: perhaps nobody will ever write that. */
export function hasFailed(job: Job, pod: Pod): boolean {
  if (pod.status?.phase === 'Failed') return true;
  return !replacesOnlyFailed(job) && isDeleting(pod) && pod.status?.phase !== 'Succeeded';
}

/** What the Job's pod failure policy makes of a failed pod. */
export interface Verdict {
  readonly action: string;
  /** Why the whole Job fails with it. */
  readonly message?: string;
}

/** By the first rule that matches. Without one, a failure is counted. */
export function judgeFailure({ spec }: Job, pod: Pod): Verdict {
  const { namespace, name } = pod.metadata ?? {};
  for (const [at, { action, onExitCodes, onPodConditions }] of (spec?.podFailurePolicy?.rules ?? []).entries()) {
    let why: string | undefined;
    if (onExitCodes !== undefined) {
      const { containerName, operator, values } = onExitCodes;
      const isMatch = (container: ContainerStatus): boolean => {
        const code = container.state?.terminated?.exitCode ?? 0;
        if (code === 0 || (containerName !== undefined && containerName !== container.name)) return false;
        return values.includes(code) === (operator === 'In');
      };
      const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
      const found = containerStatuses.find(isMatch) ?? initContainerStatuses.find(isMatch);
      if (found !== undefined)
        why = `Container ${found.name} for pod ${namespace}/${name} failed with exit code ${found.state?.terminated?.exitCode}`;
    } else {
      const found = pod.status?.conditions?.find((condition) =>
        onPodConditions?.some(({ type, status }) => type === condition.type && (status ?? 'True') === condition.status),
      );
      if (found !== undefined) why = `Pod ${namespace}/${name} has condition ${found.type}`;
    }
    if (why === undefined) continue;
    return { action, ...(action === 'FailJob' ? { message: `${why} matching FailJob rule at index ${at}` } : {}) };
  }
  return { action: 'Count' };
}

/** Failures of the pod's index before it: those that count, and those that the failure policy ignores. */
export function failuresBefore(pod: Pod): { readonly counted: number; readonly ignored: number } {
  const countIn = (annotation: string): number => {
    const text = pod.metadata?.annotations?.[annotation] ?? '';
    return /^\d{1,9}$/.test(text) ? Number(text) : 0;
  };
  return { counted: countIn(FAILURES), ignored: countIn(IGNORED_FAILURES) };
}

/** When the pod ended, as well as that can be told. */
export function finishedMs(pod: Pod): number {
  const ends = (pod.status?.containerStatuses ?? []).map(({ state }) =>
    Date.parse(state?.terminated?.finishedAt ?? ''),
  );
  const ready = conditionOf(pod, 'Ready');
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, creationTimestamp } = pod.metadata ?? {};
  const candidates = [
    ends.length === 0 ? Number.NaN : Math.max(...ends),
    ready?.status === 'False' ? Date.parse(ready.lastTransitionTime ?? '') : Number.NaN,
    Date.parse(deletionTimestamp ?? '') - deletionGracePeriodSeconds * 1000,
    Date.parse(creationTimestamp ?? ''),
  ];
  return candidates.find((time) => !Number.isNaN(time)) ?? 0;
}

/** A pod of the Job. @param predecessor the last pod of its index that failed, when failures are counted per index */
export function jobPod(job: Job, ownerRef: OwnerReference, index?: number, predecessor?: Pod): Pod {
  const pod = podFrom(job.spec?.template, job, ownerRef);
  const finalizers = [...new Set([...(pod.metadata?.finalizers ?? []), TRACKING_FINALIZER])];
  if (index === undefined) return { ...pod, metadata: { ...pod.metadata, finalizers } };
  const suffix = `-${index}-`;
  const generateName = `${(job.metadata?.name ?? '').slice(0, PREFIX_MAX - suffix.length)}${suffix}`;
  const mark = { [INDEX]: String(index) };
  const annotations = { ...pod.metadata?.annotations, ...mark, ...failureMarks(job, predecessor) };
  const labels = { ...pod.metadata?.labels, ...mark };
  const spec = withIndexVariable({ containers: [], ...pod.spec, hostname: `${job.metadata?.name}-${index}` });
  return { ...pod, metadata: { ...pod.metadata, generateName, finalizers, annotations, labels }, spec };
}

function failureMarks(job: Job, predecessor: Pod | undefined): Record<string, string> {
  if (job.spec?.backoffLimitPerIndex === undefined) return {};
  if (predecessor === undefined) return { [FAILURES]: '0' };
  const { counted, ignored } = failuresBefore(predecessor);
  const isIgnored = judgeFailure(job, predecessor).action === 'Ignore';
  const ignoredNow = ignored + (isIgnored ? 1 : 0);
  return {
    [FAILURES]: String(counted + (isIgnored ? 0 : 1)),
    ...(ignoredNow === 0 ? {} : { [IGNORED_FAILURES]: String(ignoredNow) }),
  };
}

function withIndexVariable(spec: PodSpec): PodSpec {
  const variable: EnvVar = {
    name: 'JOB_COMPLETION_INDEX',
    valueFrom: { fieldRef: { fieldPath: `metadata.labels['${INDEX}']` } },
  };
  const add = <T extends { readonly env?: EnvVar[] }>(container: T): T =>
    container.env?.some(({ name }) => name === variable.name) === true
      ? container
      : { ...container, env: [...(container.env ?? []), variable] };
  const { initContainers } = spec;
  return {
    ...spec,
    containers: spec.containers.map(add),
    ...(initContainers === undefined ? {} : { initContainers: initContainers.map(add) }),
  };
}
