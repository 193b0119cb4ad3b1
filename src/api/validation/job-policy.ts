import type { FieldError } from '../field-error.ts';
import { duplicate, invalid, notSupported, required, tooLong, tooMany } from '../field-error.ts';
import type { JobSpec } from '../objects.ts';
import { countIndexes } from './job-indexes.ts';
import { qualifiedName } from './names.ts';
import { notNegative } from './numbers.ts';
import { repeatFinder } from '../repeat-finder.ts';

const RULES_MAX = 20;
const PATTERNS_MAX = 20;
const EXIT_CODES_MAX = 255;
const INDEXES_BYTES_MAX = 64 * 1024;
const ACTIONS = ['Count', 'FailIndex', 'FailJob', 'Ignore'];
const OPERATORS = ['In', 'NotIn'];
const STATUSES = ['False', 'True', 'Unknown'];

type FailureRule = NonNullable<JobSpec['podFailurePolicy']>['rules'][number];
type SuccessRule = NonNullable<JobSpec['successPolicy']>['rules'][number];

/** What becomes of a Job when one of its pods fails (validatePodFailurePolicy). */
export function validateFailurePolicy(spec: JobSpec, path: string): FieldError[] {
  const rules = spec.podFailurePolicy?.rules ?? [];
  const errors = rules.length > RULES_MAX ? [tooMany(`${path}.rules`, rules.length, RULES_MAX)] : [];
  return [...errors, ...rules.flatMap((rule, i) => validateRule(rule, spec, `${path}.rules[${i}]`))];
}

function validateRule(rule: FailureRule, spec: JobSpec, at: string): FieldError[] {
  const { action, onExitCodes, onPodConditions = [] } = rule;
  const errors = oneOf(action, ACTIONS, `${at}.action`);
  if (action === 'FailIndex' && spec.backoffLimitPerIndex === undefined)
    errors.push(invalid(`${at}.action`, action, 'requires the backoffLimitPerIndex to be set'));
  if (onExitCodes !== undefined) errors.push(...validateExitCodes(onExitCodes, spec, `${at}.onExitCodes`));
  if (onPodConditions.length > PATTERNS_MAX)
    errors.push(tooMany(`${at}.onPodConditions`, onPodConditions.length, PATTERNS_MAX));
  for (const [i, { type, status }] of onPodConditions.entries()) {
    const pattern = `${at}.onPodConditions[${i}]`;
    errors.push(...qualifiedName(type).map((why) => invalid(`${pattern}.type`, type, why)));
    errors.push(...oneOf(status, STATUSES, `${pattern}.status`));
  }
  if ((onExitCodes === undefined) !== (onPodConditions.length === 0)) return errors;
  const how = onExitCodes === undefined ? 'specifying one of' : 'specifying both';
  const end = onExitCodes === undefined ? 'is required' : 'is not supported';
  return [
    ...errors,
    {
      ...required(at),
      type: 'FieldValueInvalid',
      message: `Invalid value: ${how} OnExitCodes and OnPodConditions ${end}`,
    },
  ];
}

function validateExitCodes(codes: NonNullable<FailureRule['onExitCodes']>, spec: JobSpec, at: string): FieldError[] {
  const isRepeat = repeatFinder();
  const { operator, containerName, values } = codes;
  const errors = oneOf(operator, OPERATORS, `${at}.operator`);
  const { containers = [], initContainers = [] } = spec.template?.spec ?? {};
  if (containerName !== undefined && ![...containers, ...initContainers].some(({ name }) => name === containerName))
    errors.push(
      invalid(
        `${at}.containerName`,
        containerName,
        'must be one of the container or initContainer names in the pod template',
      ),
    );
  if (values.length === 0) errors.push(invalid(`${at}.values`, values, 'at least one value is required'));
  if (values.length > EXIT_CODES_MAX) errors.push(tooMany(`${at}.values`, values.length, EXIT_CODES_MAX));
  for (const [i, value] of values.entries()) {
    if (operator === 'In' && value === 0)
      errors.push(invalid(`${at}.values[${i}]`, value, 'must not be 0 for the In operator'));
    if (isRepeat(value)) errors.push(duplicate(`${at}.values[${i}]`, value));
  }
  if (values.some((value, i) => (values[i - 1] ?? value) > value))
    errors.push(invalid(`${at}.values`, values, 'must be ordered'));
  return errors;
}

/** When an indexed Job has succeeded before all of its pods have (validateSuccessPolicy). */
export function validateSuccessPolicy(spec: JobSpec, path: string): FieldError[] {
  if (spec.successPolicy === undefined) return [];
  if (spec.completionMode !== 'Indexed') return [invalid(path, spec.successPolicy, 'requires indexed completion mode')];
  const rules = spec.successPolicy.rules ?? [];
  if (rules.length === 0)
    return [required(`${path}.rules`, 'at least one rules must be specified when the successPolicy is specified')];
  const errors = rules.length > RULES_MAX ? [tooMany(`${path}.rules`, rules.length, RULES_MAX)] : [];
  return [
    ...errors,
    ...rules.flatMap((rule, i) => validateSuccessRule(rule, spec.completions ?? 0, `${path}.rules[${i}]`)),
  ];
}

function validateSuccessRule({ succeededCount, succeededIndexes }: SuccessRule, all: number, at: string): FieldError[] {
  if (succeededCount === undefined && succeededIndexes === undefined)
    return [required(at, 'at least one of succeededCount or succeededIndexes must be specified')];
  const errors: FieldError[] = [];
  let named = all;
  if (succeededIndexes !== undefined) {
    const path = `${at}.succeededIndexes`;
    if (succeededIndexes.length > INDEXES_BYTES_MAX) errors.push(tooLong(path, INDEXES_BYTES_MAX));
    try {
      named = countIndexes(succeededIndexes, all);
    } catch (error) {
      named = 0;
      const why = error instanceof Error ? error.message : String(error);
      errors.push(invalid(path, succeededIndexes, `error parsing succeededIndexes: ${why}`));
    }
  }
  if (succeededCount === undefined) return errors;
  const path = `${at}.succeededCount`;
  errors.push(...notNegative(succeededCount, path));
  for (const [most, what] of [
    [all, 'the number of specified completions'],
    [named, 'the number of indexes in the specified succeededIndexes field'],
  ] as const)
    if (succeededCount > most && !(what.includes('indexes') && succeededIndexes === undefined))
      errors.push(invalid(path, succeededCount, `must be less than or equal to ${most} (${what})`));
  return errors;
}

function oneOf(value: string | undefined, valid: readonly string[], at: string): FieldError[] {
  if (!value) return [required(at, `valid values: [${valid.map((one) => `"${one}"`).join(' ')}]`)];
  return valid.includes(value) ? [] : [notSupported(at, value, valid)];
}
