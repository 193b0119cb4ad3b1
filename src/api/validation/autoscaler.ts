import type { FieldError } from '../field-error.ts';
import { forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type { HorizontalPodAutoscaler, HPAScalingRules, MetricSpec } from '../objects.ts';
import { parseNano } from '../quantity.ts';
import { dns1123Label, pathSegmentName } from './names.ts';
import { countsNotNegative } from './numbers.ts';
import { validateResourceName, validateQuantity } from './resources.ts';
import { when } from './checks.ts';

type Target = NonNullable<MetricSpec['resource']>['target'];
type Reference = NonNullable<HorizontalPodAutoscaler['spec']>['scaleTargetRef'];

const PERIOD_SECONDS_MAX = 1800;
const WINDOW_SECONDS_MAX = 3600;

/** The field of each metric type. */
const SOURCES = {
  Object: 'object',
  External: 'external',
  Pods: 'pods',
  Resource: 'resource',
  ContainerResource: 'containerResource',
} as const;

/** A HorizontalPodAutoscaler, apart from its metadata (pkg/apis/autoscaling/validation). */
export function validateAutoscaler({ spec }: HorizontalPodAutoscaler): FieldError[] {
  const given: Partial<NonNullable<typeof spec>> = spec ?? {};
  const { minReplicas, maxReplicas = 0, scaleTargetRef, metrics = [], behavior } = given;
  const errors: FieldError[] = [];
  if (minReplicas !== undefined && minReplicas < 0)
    errors.push(invalid('spec.minReplicas', minReplicas, 'must be greater than or equal to 0'));
  if (maxReplicas === 0) errors.push(required('spec.maxReplicas', 'must be set and greater than 0'));
  if (maxReplicas < 0) errors.push(invalid('spec.maxReplicas', maxReplicas, 'must be greater than or equal to 1'));
  if (minReplicas !== undefined && maxReplicas < minReplicas)
    errors.push(invalid('spec.maxReplicas', maxReplicas, 'must be greater than or equal to `minReplicas`'));
  // Where no pods are left, none can say that more are needed.
  if (minReplicas === 0 && !metrics.some(({ type }) => type === 'Object' || type === 'External'))
    errors.push(
      forbiddenField(
        'spec.metrics',
        'must specify at least one Object or External metric to support scaling to zero replicas',
      ),
    );
  return [
    ...errors,
    ...validateTarget(scaleTargetRef, 'spec.scaleTargetRef'),
    ...when(!scaleTargetRef?.apiVersion?.includes('/') && scaleTargetRef?.kind !== 'ReplicationController', () =>
      invalid('spec.scaleTargetRef.apiVersion', scaleTargetRef?.apiVersion ?? '', 'apiVersion must specify API group'),
    ),
    ...metrics.flatMap((metric, i) => validateMetric(metric, `spec.metrics[${i}]`)),
    ...validateRules(behavior?.scaleUp, 'spec.behavior.scaleUp'),
    ...validateRules(behavior?.scaleDown, 'spec.behavior.scaleDown'),
  ];
}

/** What its controller says of it. */
export function validateAutoscalerStatus({ status }: HorizontalPodAutoscaler): FieldError[] {
  return countsNotNegative(status ?? {}, ['currentReplicas', 'desiredReplicas'], 'status');
}

function validateTarget(reference: Partial<Reference> = {}, at: string): FieldError[] {
  const { kind, name, apiVersion = '' } = reference;
  const errors = [...pathSegment(kind, `${at}.kind`), ...pathSegment(name, `${at}.name`)];
  if (apiVersion.split('/').length > 2)
    errors.push(invalid(`${at}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`));
  return errors;
}

function pathSegment(value: string | undefined, at: string, detail = ''): FieldError[] {
  return value ? pathSegmentName(value).map((why) => invalid(at, value, why)) : [required(at, detail)];
}

function validateMetric(spec: MetricSpec, at: string): FieldError[] {
  const errors: FieldError[] = [];
  const fields: readonly (keyof MetricSpec)[] = Object.values(SOURCES);
  const present = fields.filter((field) => spec[field] !== undefined);
  const types = Object.keys(SOURCES);
  if (!spec.type) errors.push(required(`${at}.type`, 'must specify a metric source type'));
  const expected = Object.entries(SOURCES).find(([type]) => type === spec.type)?.[1];
  if (expected === undefined) errors.push(notSupported(`${at}.type`, spec.type ?? '', types));
  if (present[0] !== undefined) errors.push(...validateSource(spec, present[0], `${at}.${present[0]}`));
  if (expected !== undefined && spec[expected] === undefined)
    errors.push(required(`${at}.${expected}`, 'must populate information for the given metric source'));
  if (present.length === 1) return errors;
  const surplus = present.filter((field) => field !== expected);
  return [
    ...errors,
    ...surplus.map((field) => forbiddenField(`${at}.${field}`, 'must populate the given metric source only')),
  ];
}

function validateSource(spec: MetricSpec, field: keyof MetricSpec, at: string): FieldError[] {
  const { object, external, pods, resource, containerResource } = spec;
  if (field === 'resource' && resource)
    return [
      ...(resource.name ? [] : [required(`${at}.name`, 'must specify a resource name')]),
      ...shareOrAmount(resource.target, `${at}.target`),
    ];
  if (field === 'containerResource' && containerResource) {
    const { name, container, target } = containerResource;
    return [
      ...(name ? validateResourceName(name, `${at}.name`) : [required(`${at}.name`, 'must specify a resource name')]),
      ...(container
        ? dns1123Label(container).map((why) => invalid(`${at}.container`, container, why))
        : [required(`${at}.container`, 'must specify a container')]),
      ...shareOrAmount(target, `${at}.target`),
    ];
  }
  const source = object ?? external ?? pods;
  if (source === undefined) return [];
  const { metric, target } = source;
  const errors = object && field === 'object' ? validateTarget(object.describedObject, `${at}.describedObject`) : [];
  errors.push(...pathSegment(metric?.name, `${at}.metric.name`, 'must specify a metric name'));
  errors.push(...validateAmounts(target, `${at}.target`));
  const hasNone = target?.value === undefined && target?.averageValue === undefined;
  if (field === 'pods' && target?.averageValue === undefined)
    errors.push(required(`${at}.target.averageValue`, 'must specify a positive target averageValue'));
  if (field === 'object' && hasNone)
    errors.push(required(`${at}.target.averageValue`, 'must set either a target value or averageValue'));
  if (field !== 'external') return errors;
  if (hasNone)
    errors.push(required(`${at}.target.averageValue`, 'must set either a target value for metric or a per-pod target'));
  if (target?.value !== undefined && target.averageValue !== undefined)
    errors.push(
      forbiddenField(`${at}.target.value`, 'may not set both a target value for metric and a per-pod target'),
    );
  return errors;
}

/** A share of what is requested, or an amount: one of them. */
function shareOrAmount(target: Target | undefined, at: string): FieldError[] {
  const errors = validateAmounts(target, at);
  const { averageUtilization, averageValue } = target ?? {};
  if (averageUtilization === undefined && averageValue === undefined)
    errors.push(required(`${at}.averageUtilization`, 'must set either a target raw value or a target utilization'));
  if (averageUtilization !== undefined && averageValue !== undefined)
    errors.push(forbiddenField(`${at}.averageValue`, 'may not set both a target raw value and a target utilization'));
  return errors;
}

function validateAmounts(target: Partial<Target> = {}, at: string): FieldError[] {
  const { type, averageUtilization } = target;
  const errors = type ? [] : [required(`${at}.type`, 'must specify a metric target type')];
  if (type !== 'Utilization' && type !== 'Value' && type !== 'AverageValue')
    errors.push(invalid(`${at}.type`, type ?? '', 'must be either Utilization, Value, or AverageValue'));
  for (const field of ['value', 'averageValue'] as const) {
    const amount = target[field];
    if (amount !== undefined && parseNano(amount) <= 0n)
      errors.push(invalid(`${at}.${field}`, amount, 'must be positive'));
  }
  if (averageUtilization !== undefined && averageUtilization < 1)
    errors.push(invalid(`${at}.averageUtilization`, averageUtilization, 'must be greater than 0'));
  return errors;
}

function validateRules(rules: HPAScalingRules | undefined, at: string): FieldError[] {
  if (rules === undefined) return [];
  const { stabilizationWindowSeconds: window = 0, selectPolicy, policies = [] } = rules;
  const errors: FieldError[] = [];
  if (window < 0)
    errors.push(invalid(`${at}.stabilizationWindowSeconds`, window, 'must be greater than or equal to zero'));
  if (window > WINDOW_SECONDS_MAX)
    errors.push(
      invalid(`${at}.stabilizationWindowSeconds`, window, `must be less than or equal to ${WINDOW_SECONDS_MAX}`),
    );
  if (selectPolicy !== undefined && !['Disabled', 'Max', 'Min'].includes(selectPolicy))
    errors.push(notSupported(`${at}.selectPolicy`, selectPolicy, ['Disabled', 'Max', 'Min']));
  errors.push(...validateQuantity('tolerance', rules.tolerance ?? 0, `${at}.tolerance`));
  if (policies.length === 0) errors.push(required(`${at}.policies`, 'must specify at least one Policy'));
  for (const [i, { type, value, periodSeconds }] of policies.entries()) {
    const policy = `${at}.policies[${i}]`;
    if (type !== 'Pods' && type !== 'Percent') errors.push(notSupported(`${policy}.type`, type, ['Percent', 'Pods']));
    for (const [field, amount] of Object.entries({ value, periodSeconds }))
      if (amount <= 0) errors.push(invalid(`${policy}.${field}`, amount, 'must be greater than zero'));
    if (periodSeconds > PERIOD_SECONDS_MAX)
      errors.push(
        invalid(`${policy}.periodSeconds`, periodSeconds, `must be less than or equal to ${PERIOD_SECONDS_MAX}`),
      );
  }
  return errors;
}
