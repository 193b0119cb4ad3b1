import type { FieldError } from '../field-error.ts';
import { duplicate, forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type { PodDisruptionBudget, PriorityClass, RuntimeClass } from '../objects.ts';
import { validateLabelSelector } from './label-selector.ts';
import { dns1123Label } from './names.ts';
import { countsNotNegative, share } from './numbers.ts';
import { immutable, validateLabels } from './object-meta.ts';
import { validateTolerations } from './placement.ts';
import { validateResources } from './resources.ts';
import { repeatFinder } from '../repeat-finder.ts';

/** The highest priority that users may give; what is above keeps the cluster alive. */
const USER_PRIORITY_MAX = 1_000_000_000;

/** Priorities of the classes that every cluster has (pkg/apis/scheduling/v1/helpers.go). */
export const SYSTEM_PRIORITIES: Readonly<Record<string, number>> = {
  'system-node-critical': 2_000_001_000,
  'system-cluster-critical': 2_000_000_000,
};

/** A PodDisruptionBudget, apart from its metadata (pkg/apis/policy/validation). */
export function validateDisruptionBudget({ spec = {} }: PodDisruptionBudget): FieldError[] {
  const { minAvailable, maxUnavailable, selector, unhealthyPodEvictionPolicy: policy } = spec;
  const errors: FieldError[] = [];
  if (minAvailable !== undefined && maxUnavailable !== undefined)
    errors.push(invalid('spec', spec, 'minAvailable and maxUnavailable cannot be both set'));
  errors.push(...share(minAvailable, 'spec.minAvailable'), ...share(maxUnavailable, 'spec.maxUnavailable'));
  errors.push(...validateLabelSelector(selector, 'spec.selector'));
  if (policy !== undefined && policy !== 'IfHealthyBudget' && policy !== 'AlwaysAllow')
    errors.push(notSupported('spec.unhealthyPodEvictionPolicy', policy, ['AlwaysAllow', 'IfHealthyBudget']));
  return errors;
}

/** What its controller says of it. */
export function validateDisruptionBudgetStatus({ status }: PodDisruptionBudget): FieldError[] {
  const counts = ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'];
  return countsNotNegative(status ?? {}, counts, 'status');
}

/** A PriorityClass (pkg/apis/scheduling/validation). Names that begin with `system-` are the system's. */
export function validatePriorityClass(priorityClass: PriorityClass): FieldError[] {
  const { metadata: { name = '' } = {}, value = 0, preemptionPolicy: policy } = priorityClass;
  const errors: FieldError[] = [];
  if (name.startsWith('system-')) {
    const why = notOfSystem(priorityClass, name);
    if (why !== '')
      errors.push(
        forbiddenField(
          'metadata.name',
          `priority class names with 'system-' prefix are reserved for system use only. error: ${why}`,
        ),
      );
  } else if (value > USER_PRIORITY_MAX)
    errors.push(forbiddenField('value', `maximum allowed value of a user defined priority is ${USER_PRIORITY_MAX}`));
  if (policy !== undefined && policy !== 'PreemptLowerPriority' && policy !== 'Never')
    errors.push(notSupported('preemptionPolicy', policy, ['PreemptLowerPriority', 'Never'], 'given'));
  return errors;
}

function notOfSystem({ value, globalDefault }: PriorityClass, name: string): string {
  const priority = SYSTEM_PRIORITIES[name];
  if (priority === undefined) return `${name} is not a known system priority class`;
  if (value !== priority) return `value of ${name} PriorityClass must be ${priority}`;
  return globalDefault === true ? `globalDefault of ${name} PriorityClass must be false` : '';
}

/** Pods have taken over what their class said: it cannot change behind them. */
export function validatePriorityClassUpdate(now: PriorityClass, old: PriorityClass): FieldError[] {
  return [
    ...(now.value === old.value ? [] : [forbiddenField('value', 'may not be changed in an update.')]),
    ...immutable('preemptionPolicy', now.preemptionPolicy, old.preemptionPolicy),
  ];
}

/** A RuntimeClass, apart from its metadata (pkg/apis/node/validation). */
export function validateRuntimeClass({ handler, overhead, scheduling }: RuntimeClass): FieldError[] {
  const isRepeat = repeatFinder();
  const errors = handler ? dns1123Label(handler).map((why) => invalid('handler', handler, why)) : [required('handler')];
  if (overhead?.podFixed !== undefined) errors.push(...validateResources({ limits: overhead.podFixed }, 'overhead'));
  errors.push(...validateLabels(scheduling?.nodeSelector, 'scheduling.nodeSelector'));
  const tolerations = scheduling?.tolerations ?? [];
  errors.push(...validateTolerations(tolerations, 'scheduling.tolerations'));
  const keys = tolerations.map(({ key, operator, value, effect }) => JSON.stringify([key, operator, value, effect]));
  for (const [i, key] of keys.entries())
    if (isRepeat(key)) errors.push(duplicate(`scheduling.tolerations[${i}]`, tolerations[i]));
  return errors;
}

export function validateRuntimeClassUpdate(now: RuntimeClass, old: RuntimeClass): FieldError[] {
  return immutable('handler', now.handler, old.handler);
}
