import { admissionEnvironment, compileAs } from '../cel/admission.ts';
import { BOOL } from '../cel/type.ts';
import { duplicate, type FieldError, invalid, notSupported, required, tooMany } from '../field-error.ts';
import type { MatchResources } from '../objects.ts';
import { validateAdmissionRule } from './admission-rule.ts';
import { validateLabelSelector } from './label-selector.ts';
import { pathSegmentName, qualifiedName } from './names.ts';
import { repeatFinder } from '../repeat-finder.ts';

/** How webhooks and policies say which requests they are for (pkg/apis/admissionregistration/validation). */

const MATCH_POLICIES = ['Equivalent', 'Exact'];
const CONDITIONS_MAX = 64;

type NamedRule = NonNullable<MatchResources['resourceRules']>[number];

export function validateMatchResources(match: MatchResources | undefined, path: string): FieldError[] {
  if (match === undefined) return [];
  const { matchPolicy, namespaceSelector, objectSelector, resourceRules = [], excludeResourceRules = [] } = match;
  const rules = (all: readonly NamedRule[], at: string): FieldError[] =>
    all.flatMap((rule, i) => [
      ...validateNames(rule.resourceNames ?? [], `${at}[${i}].resourceNames`),
      ...validateAdmissionRule(rule, `${at}[${i}]`),
    ]);
  return [
    ...(matchPolicy === undefined ? [required(`${path}.matchPolicy`)] : []),
    ...(matchPolicy === undefined || MATCH_POLICIES.includes(matchPolicy)
      ? []
      : [notSupported(`${path}.matchPolicy`, matchPolicy, MATCH_POLICIES)]),
    ...validateLabelSelector(namespaceSelector, `${path}.namespaceSelector`),
    ...validateLabelSelector(objectSelector, `${path}.objectSelector`),
    ...rules(resourceRules, `${path}.resourceRules`),
    ...rules(excludeResourceRules, `${path}.excludeResourceRules`),
  ];
}

function validateNames(names: readonly string[], path: string): FieldError[] {
  const isRepeat = repeatFinder();
  return names.flatMap((name, i) => [
    ...pathSegmentName(name).map((why) => invalid(`${path}[${i}]`, name, why)),
    ...(isRepeat(name) ? [duplicate(`${path}[${i}]`, name)] : []),
  ]);
}

interface ConditionFields {
  readonly name?: string;
  readonly expression?: string;
}

export function validateMatchConditions(
  conditions: readonly ConditionFields[] = [],
  hasParams: boolean,
  path: string,
): FieldError[] {
  const isRepeat = repeatFinder();
  if (conditions.length === 0) return [];
  const environment = admissionEnvironment({ hasParams, hasAuthorizer: true });
  const errors = conditions.length > CONDITIONS_MAX ? [tooMany(path, conditions.length, CONDITIONS_MAX)] : [];
  for (const [i, { name = '', expression = '' }] of conditions.slice(0, CONDITIONS_MAX).entries()) {
    const at = `${path}[${i}]`;
    const source = expression.trim();
    const compiled = source === '' ? undefined : compileAs(environment, source, [BOOL]);
    if (compiled === undefined) errors.push(required(`${at}.expression`));
    else if ('error' in compiled) errors.push(invalid(`${at}.expression`, source, compiled.error));
    if (name === '') errors.push(required(`${at}.name`));
    else errors.push(...qualifiedName(name).map((why) => invalid(`${at}.name`, name, why)));
    if (name !== '' && isRepeat(name)) errors.push(duplicate(`${at}.name`, name));
  }
  return errors;
}
