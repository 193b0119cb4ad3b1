import type { FieldError } from '../field-error.ts';
import { forbiddenField, invalid, notSupported, required, tooLong } from '../field-error.ts';
import type { Job, JobSpec, PodTemplateSpec } from '../objects.ts';
import { matchesLabels, selectorOf } from '../selector.ts';
import { validateFailurePolicy, validateSuccessPolicy } from './job-policy.ts';
import { validateLabelSelector } from './label-selector.ts';
import { dns1123Label, domainPrefixedPath } from './names.ts';
import { countsNotNegative } from './numbers.ts';
import { immutable, sameJson } from './object-meta.ts';
import { selectsTemplate, validatePodTemplate } from './pod-template.ts';

const COUNTS = [
  'parallelism',
  'completions',
  'activeDeadlineSeconds',
  'backoffLimit',
  'ttlSecondsAfterFinished',
  'backoffLimitPerIndex',
  'maxFailedIndexes',
];
const INDEXES_MAX = 100_000;
/** With more completions than INDEXES_MAX, what may fail or run at once is bounded lower. */
const MANY_COMPLETIONS_MAX = 10_000;
const MANAGED_BY_MAX = 63;
const PREFIX = 'batch.kubernetes.io/';

/** A new Job, apart from its metadata, its selector made already (pkg/apis/batch/validation, ValidateJob). */
export function validateJob(job: Job): FieldError[] {
  const { metadata: { name = '' } = {}, spec } = job;
  if (spec === undefined) return [required('spec.template.spec.containers')];
  const errors = [...validateGenerated(job, spec), ...validateWhole(spec)];
  if (spec.completionMode !== 'Indexed' || !spec.completions) return errors;
  const hostname = `${name}-${spec.completions - 1}`;
  if (dns1123Label(hostname).length > 0)
    errors.push(invalid('metadata.name', name, `will not able to create pod with invalid DNS label: ${hostname}`));
  return errors;
}

/** What of a Job may change: how many run at once, and how it ends; its pods only while it is suspended and has none. */
export function validateJobUpdate(job: Job, old: Job): FieldError[] {
  const [now, before] = [job.spec, old.spec];
  if (now === undefined || before === undefined) return [required('spec.template.spec.containers')];
  const errors = [...validateWhole(now), ...completionsUpdate(now, before)];
  errors.push(...immutable('spec.selector', now.selector, before.selector));
  const wasSuspended = old.status?.conditions?.some(({ type, status }) => type === 'Suspended' && status === 'True');
  const isIdle = !old.status?.active && (old.status?.startTime === undefined || wasSuspended === true);
  const isFree = before.suspend === true && isIdle;
  const template = isFree ? scheduledAs(before.template, now.template) : before.template;
  errors.push(...immutable('spec.template', now.template, template));
  for (const field of [
    'completionMode',
    'podFailurePolicy',
    'backoffLimitPerIndex',
    'managedBy',
    'successPolicy',
  ] as const)
    errors.push(...immutable(`spec.${field}`, now[field], before[field]));
  return errors;
}

/** What a Job and a CronJob's template of one have in common (validateJobSpec). */
export function validateJobSpec(spec: JobSpec, path: string): FieldError[] {
  const errors = countsNotNegative(spec, COUNTS, path);
  if (spec.maxFailedIndexes !== undefined && spec.backoffLimitPerIndex === undefined)
    errors.push(required(`${path}.backoffLimitPerIndex`, 'when maxFailedIndexes is specified'));
  if (spec.managedBy !== undefined) {
    errors.push(...domainPrefixedPath(spec.managedBy, `${path}.managedBy`));
    if (spec.managedBy.length > MANAGED_BY_MAX) errors.push(tooLong(`${path}.managedBy`, MANAGED_BY_MAX));
  }
  errors.push(...validateMode(spec, path));
  errors.push(...validateFailurePolicy(spec, `${path}.podFailurePolicy`));
  errors.push(...validateSuccessPolicy(spec, `${path}.successPolicy`));
  const policies = spec.podFailurePolicy === undefined ? ['Failed', 'TerminatingOrFailed'] : ['Failed'];
  if (spec.podReplacementPolicy !== undefined && !policies.includes(spec.podReplacementPolicy))
    errors.push(notSupported(`${path}.podReplacementPolicy`, spec.podReplacementPolicy, policies));
  if (spec.template === undefined) return [...errors, required(`${path}.template.spec.containers`)];
  return [...errors, ...validatePodTemplate(spec.template, `${path}.template`), ...validateRestart(spec, path)];
}

function validateWhole(spec: JobSpec): FieldError[] {
  const errors = validateJobSpec(spec, 'spec');
  if (spec.selector === undefined) errors.push(required('spec.selector'));
  else errors.push(...validateLabelSelector(spec.selector, 'spec.selector'));
  if (spec.template !== undefined)
    errors.push(...selectsTemplate(selectorOf(spec.selector), spec.template, 'spec.template'));
  return errors;
}

/** A selector that was not written by hand is the Job's uid, and its pods carry that. */
function validateGenerated({ metadata }: Job, { manualSelector, selector, template }: JobSpec): FieldError[] {
  if (manualSelector === true || selector === undefined) return [];
  const { name = '', uid = '' } = metadata ?? {};
  const expected: Record<string, string> = {
    'controller-uid': uid,
    'job-name': name,
    [`${PREFIX}controller-uid`]: uid,
    [`${PREFIX}job-name`]: name,
  };
  const labels = template?.metadata?.labels ?? {};
  const errors = Object.entries(expected).flatMap(([key, value]) => {
    const at = `spec.template.metadata.labels[${key}]`;
    if (labels[key] === undefined) return [required(at, `must be '${value}'`)];
    return labels[key] === value ? [] : [invalid(at, labels, `must be '${value}'`)];
  });
  if (!matchesLabels(selectorOf(selector) ?? [], expected))
    errors.push(invalid('spec.selector', selector, '`selector` not auto-generated'));
  return errors;
}

function validateMode(spec: JobSpec, path: string): FieldError[] {
  const { completionMode = 'NonIndexed', completions, parallelism = 0, maxFailedIndexes, backoffLimitPerIndex } = spec;
  const at = (field: string): string => `${path}.${field}`;
  if (completionMode === 'NonIndexed') {
    const errors: FieldError[] = [];
    for (const field of ['backoffLimitPerIndex', 'maxFailedIndexes'] as const)
      if (spec[field] !== undefined) errors.push(invalid(at(field), spec[field], 'requires indexed completion mode'));
    return errors;
  }
  if (completionMode !== 'Indexed')
    return [notSupported(at('completionMode'), completionMode, ['Indexed', 'NonIndexed'])];
  const errors: FieldError[] = [];
  if (completions === undefined) errors.push(required(at('completions'), 'when completion mode is Indexed'));
  if (parallelism > INDEXES_MAX)
    errors.push(
      invalid(
        at('parallelism'),
        parallelism,
        `must be less than or equal to ${INDEXES_MAX} when completion mode is Indexed`,
      ),
    );
  if (maxFailedIndexes !== undefined && completions !== undefined && maxFailedIndexes > completions)
    errors.push(invalid(at('maxFailedIndexes'), maxFailedIndexes, 'must be less than or equal to completions'));
  if ((maxFailedIndexes ?? 0) > INDEXES_MAX)
    errors.push(invalid(at('maxFailedIndexes'), maxFailedIndexes, `must be less than or equal to ${INDEXES_MAX}`));
  if ((completions ?? 0) <= INDEXES_MAX || backoffLimitPerIndex === undefined) return errors;
  if (maxFailedIndexes === undefined)
    errors.push(required(at('maxFailedIndexes'), `must be specified when completions is above ${INDEXES_MAX}`));
  for (const [field, value] of Object.entries({ parallelism, maxFailedIndexes }))
    if ((value ?? 0) > MANY_COMPLETIONS_MAX)
      errors.push(
        invalid(
          at(field),
          value,
          `must be less than or equal to ${MANY_COMPLETIONS_MAX} when completions are above ${INDEXES_MAX} and used with backoff limit per index`,
        ),
      );
  return errors;
}

function validateRestart({ template, podFailurePolicy }: JobSpec, path: string): FieldError[] {
  const at = `${path}.template.spec.restartPolicy`;
  const policy = template?.spec?.restartPolicy;
  if (!policy || policy === 'Always') return [required(at, 'valid values: "OnFailure", "Never"')];
  if (policy !== 'OnFailure' && policy !== 'Never') return [notSupported(at, policy, ['OnFailure', 'Never'], 'given')];
  return podFailurePolicy !== undefined && policy !== 'Never'
    ? [invalid(at, policy, 'only "Never" is supported when podFailurePolicy is specified')]
    : [];
}

function completionsUpdate(now: JobSpec, old: JobSpec): FieldError[] {
  if (now.completionMode !== 'Indexed') return immutable('spec.completions', now.completions, old.completions);
  if (now.completions === undefined || now.completions === old.completions || now.completions === now.parallelism)
    return [];
  return [invalid('spec.completions', now.completions, 'can only be modified in tandem with spec.parallelism')];
}

/** The old template with the new one's say about where its pods run and what they need: that may change while it is suspended. */
function scheduledAs(old: PodTemplateSpec, now: PodTemplateSpec): PodTemplateSpec {
  if (old.spec === undefined || now.spec === undefined) return old;
  const spec: Record<string, unknown> = { ...old.spec };
  const given: Record<string, unknown> = { ...now.spec };
  for (const field of ['nodeSelector', 'tolerations', 'schedulingGates']) {
    if (given[field] === undefined) delete spec[field];
    else spec[field] = given[field];
  }
  for (const field of ['containers', 'initContainers'] as const)
    spec[field] = old.spec[field]?.map((container, i) => ({
      ...container,
      resources: now.spec?.[field]?.[i]?.resources,
    }));
  const affinity = { ...old.spec.affinity, nodeAffinity: now.spec.affinity?.nodeAffinity };
  if (affinity.nodeAffinity === undefined) delete affinity.nodeAffinity;
  if (Object.keys(affinity).length === 0 && now.spec.affinity === undefined) delete spec['affinity'];
  else spec['affinity'] = affinity;
  const metadata = now.metadata === undefined ? {} : { metadata: now.metadata };
  return { ...old, ...metadata, spec: spec as unknown as typeof old.spec };
}

const TERMINAL = ['Complete', 'Failed'];

/** A Job that has ended stays so, and its counts do not go back (ValidateJobStatusUpdate). */
export function validateJobStatusUpdate({ status = {} }: Job, { status: old = {} }: Job): FieldError[] {
  const errors = countsNotNegative(status, ['active', 'succeeded', 'failed', 'ready', 'terminating'], 'status');
  const isTrue = (conditions: typeof status.conditions, type: string): boolean =>
    (conditions ?? []).some((condition) => condition.type === type && condition.status === 'True');
  if (TERMINAL.every((type) => isTrue(status.conditions, type)))
    errors.push(forbiddenField('status.conditions', 'cannot set Complete=True and Failed=true conditions'));
  for (const type of TERMINAL)
    if (isTrue(old.conditions, type) && !isTrue(status.conditions, type))
      errors.push(forbiddenField('status.conditions', `cannot disable the terminal ${type}=True condition`));
  const isFinished = TERMINAL.some((type) => isTrue(status.conditions, type));
  if (isFinished && (status.active ?? 0) > 0)
    errors.push(invalid('status.active', status.active, 'active>0 is invalid for finished job'));
  if (status.completionTime !== undefined && !isTrue(status.conditions, 'Complete'))
    errors.push(
      invalid(
        'status.completionTime',
        status.completionTime,
        'cannot set completionTime when there is no Complete=True condition',
      ),
    );
  if (old.completionTime !== undefined && !sameJson(old.completionTime, status.completionTime))
    errors.push(...immutable('status.completionTime', status.completionTime, old.completionTime));
  return errors;
}
