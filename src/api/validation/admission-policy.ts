import {
  admissionEnvironment,
  compileAs,
  JSON_PATCHES,
  OBJECT,
  type PolicyVariable,
  variableTypes,
} from '../cel/admission.ts';
import { BOOL, NULL, STRING, type Type } from '../cel/type.ts';
import { duplicate, type FieldError, forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../objects.ts';
import { validateMatchConditions, validateMatchResources } from './admission-match.ts';
import { validateLabelSelector } from './label-selector.ts';
import { dns1035Label, dns1123Subdomain, pathSegmentName, qualifiedName } from './names.ts';
import { oneOf } from './checks.ts';
import { repeatFinder } from '../repeat-finder.ts';

/** Policies and their bindings (pkg/apis/admissionregistration/validation). */

type ValidatingSpec = NonNullable<ValidatingAdmissionPolicy['spec']>;
type MutatingSpec = NonNullable<MutatingAdmissionPolicy['spec']>;

const FAILURE_POLICIES = ['Fail', 'Ignore'];
const REINVOCATION_POLICIES = ['IfNeeded', 'Never'];
const REASONS = ['Forbidden', 'Invalid', 'RequestEntityTooLarge'];
const ACTIONS = ['Audit', 'Deny', 'Warn'];
const PATCH_TYPES = ['ApplyConfiguration', 'JSONPatch'];
const MUTATED = ['*', 'CONNECT', 'CREATE', 'UPDATE'];
const ANNOTATIONS_MAX = 20;
const ANNOTATION_BYTES_MAX = 5 * 1024;
const IDENTIFIER = /^[_a-zA-Z][_a-zA-Z0-9]*$/;

/** An expression that must be there and compile. */
type Check = (expression: string | undefined, path: string, types: readonly Type[]) => FieldError[];

function checkOf(spec: ValidatingSpec | MutatingSpec, options: { readonly hasPatches?: boolean } = {}): Check {
  const hasParams = spec.paramKind !== undefined;
  const { types: variables } = variableTypes(spec.variables ?? [], hasParams);
  const environment = admissionEnvironment({ hasParams, hasAuthorizer: true, variables, ...options });
  return (expression = '', path, types) => {
    if (expression.trim() === '') return [required(path, 'expression is not specified')];
    const compiled = compileAs(environment, expression, types);
    return 'error' in compiled ? [invalid(path, expression, compiled.error)] : [];
  };
}

export function validateValidatingPolicy({ metadata, spec }: ValidatingAdmissionPolicy): FieldError[] {
  if (spec === undefined) return [required('spec.failurePolicy')];
  const { validations = [], auditAnnotations = [] } = spec;
  const check = checkOf(spec);
  const none = 'validations or auditAnnotations must contain at least one item';
  const messages = admissionEnvironment({
    hasParams: spec.paramKind !== undefined,
    variables: variableTypes(spec.variables ?? [], spec.paramKind !== undefined).types,
  });
  return [
    ...validatePolicy(spec),
    ...(validations.length + auditAnnotations.length === 0
      ? [required('spec.validations', none), required('spec.auditAnnotations', none)]
      : []),
    ...validations.flatMap(({ expression, message = '', messageExpression = '', reason }, i) => {
      const path = `spec.validations[${i}]`;
      const compiled = messageExpression.trim() === '' ? null : compileAs(messages, messageExpression, [STRING]);
      return [
        ...check(expression, `${path}.expression`, [BOOL]),
        ...(messageExpression !== '' && compiled === null
          ? [invalid(`${path}.messageExpression`, messageExpression, 'must be non-empty if specified')]
          : []),
        ...(compiled !== null && 'error' in compiled
          ? [invalid(`${path}.messageExpression`, messageExpression, compiled.error)]
          : []),
        ...(message !== '' && message.trim() === ''
          ? [invalid(`${path}.message`, message, 'must be non-empty if specified')]
          : []),
        ...(/[\n\r]/.test(message.trim()) ? [invalid(`${path}.message`, message, 'must not contain line breaks')] : []),
        ...(reason === undefined || REASONS.includes(reason) ? [] : [notSupported(`${path}.reason`, reason, REASONS)]),
      ];
    }),
    ...validateAnnotations(auditAnnotations, metadata?.name ?? '', check),
  ];
}

function validateAnnotations(
  annotations: NonNullable<ValidatingSpec['auditAnnotations']>,
  policy: string,
  check: Check,
): FieldError[] {
  const isRepeat = repeatFinder();
  const path = 'spec.auditAnnotations';
  return [
    ...(annotations.length > ANNOTATIONS_MAX
      ? [invalid(path, annotations, `must not have more than ${ANNOTATIONS_MAX} auditAnnotations`)]
      : []),
    ...annotations.flatMap(({ key, valueExpression }, i) => [
      ...qualifiedName(`${policy}/${key}`).map((why) => invalid(`${path}[${i}].key`, `${policy}/${key}`, why)),
      ...(valueExpression.trim().length > ANNOTATION_BYTES_MAX
        ? [required(`${path}[${i}].valueExpression`, `must not exceed ${ANNOTATION_BYTES_MAX} bytes in length`)]
        : check(valueExpression, `${path}[${i}].valueExpression`, [STRING, NULL])),
      ...(isRepeat(key) ? [duplicate(`${path}[${i}].key`, key)] : []),
    ]),
  ];
}

export function validateMutatingPolicy({ spec }: MutatingAdmissionPolicy): FieldError[] {
  if (spec === undefined) return [required('spec.failurePolicy')];
  const { mutations = [], reinvocationPolicy, matchConstraints } = spec;
  const check = checkOf(spec, { hasPatches: true });
  return [
    ...validatePolicy(spec),
    ...validateMutated(matchConstraints, 'spec.matchConstraints'),
    ...(mutations.length === 0 ? [required('spec.mutations', 'mutations must contain at least one item')] : []),
    ...mutations.flatMap((mutation, i) => validateMutation(mutation, `spec.mutations[${i}]`, check)),
    ...(reinvocationPolicy ? [] : [required('spec.reinvocationPolicy')]),
    ...(!reinvocationPolicy || REINVOCATION_POLICIES.includes(reinvocationPolicy)
      ? []
      : [notSupported('spec.reinvocationPolicy', reinvocationPolicy, REINVOCATION_POLICIES)]),
  ];
}

/** Nothing can be changed of an object that is deleted. */
function validateMutated(match: MutatingSpec['matchConstraints'], at: string): FieldError[] {
  return (match?.resourceRules ?? [])
    .flatMap(({ operations = [] }) => operations)
    .flatMap((operation) => oneOf(`${at}.resourceRules.operations`, operation, MUTATED));
}

function validateMutation(
  { patchType, jsonPatch, applyConfiguration }: NonNullable<MutatingSpec['mutations']>[number],
  path: string,
  check: Check,
): FieldError[] {
  if (!patchType) return [required(`${path}.patchType`)];
  if (!PATCH_TYPES.includes(patchType)) return [notSupported(`${path}.patchType`, patchType, PATCH_TYPES)];
  const isJson = patchType === 'JSONPatch';
  const [own, other] = isJson ? ['jsonPatch', 'applyConfiguration'] : ['applyConfiguration', 'jsonPatch'];
  const [given, unwanted] = isJson ? [jsonPatch, applyConfiguration] : [applyConfiguration, jsonPatch];
  return [
    ...(given === undefined
      ? [required(`${path}.${own}`, `must be specified when patchType is ${patchType}`)]
      : check(given.expression, `${path}.${own}.expression`, [isJson ? JSON_PATCHES : OBJECT])),
    ...(unwanted === undefined
      ? []
      : [invalid(`${path}.${other}`, `{${other}}`, `must not be specified when patchType is ${patchType}`)]),
  ];
}

/** What both kinds of policies have. */
function validatePolicy(spec: ValidatingSpec | MutatingSpec): FieldError[] {
  const { failurePolicy, paramKind, matchConstraints, matchConditions, variables = [] } = spec;
  const hasParams = paramKind !== undefined;
  return [
    ...(failurePolicy === undefined ? [required('spec.failurePolicy')] : []),
    ...(failurePolicy === undefined || FAILURE_POLICIES.includes(failurePolicy)
      ? []
      : [notSupported('spec.failurePolicy', failurePolicy, FAILURE_POLICIES)]),
    ...(paramKind === undefined ? [] : validateParamKind(paramKind)),
    ...(matchConstraints === undefined ? [required('spec.matchConstraints')] : []),
    ...validateMatchResources(matchConstraints, 'spec.matchConstraints'),
    ...(matchConstraints !== undefined && (matchConstraints.resourceRules ?? []).length === 0
      ? [required('spec.matchConstraints.resourceRules')]
      : []),
    ...validateMatchConditions(matchConditions, hasParams, 'spec.matchConditions'),
    ...validateVariables(variables, hasParams),
  ];
}

function validateParamKind({ apiVersion = '', kind = '' }: NonNullable<ValidatingSpec['paramKind']>): FieldError[] {
  const path = 'spec.paramKind';
  const parts = apiVersion.split('/');
  const [version = '', group = ''] = parts.toReversed();
  const wrongVersion =
    apiVersion === ''
      ? [required(`${path}.apiVersion`)]
      : parts.length > 2
        ? [invalid(`${path}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`)]
        : [
            ...(group === '' ? [] : dns1123Subdomain(group)).map((why) => invalid(`${path}.apiVersion`, group, why)),
            ...dns1035Label(version).map((why) => invalid(`${path}.apiVersion`, version, why)),
          ];
  const wrongKind = dns1035Label(kind.toLowerCase()).join(',');
  if (kind === '') return [...wrongVersion, required(`${path}.kind`)];
  if (wrongKind === '') return wrongVersion;
  const why = `may have mixed case, but should otherwise match: ${wrongKind}`;
  return [...wrongVersion, invalid(`${path}.kind`, kind, why)];
}

function validateVariables(variables: readonly PolicyVariable[], hasParams: boolean): FieldError[] {
  const { errors } = variableTypes(variables, hasParams);
  return variables.flatMap(({ name = '', expression = '' }, i) => {
    const path = `spec.variables[${i}]`;
    const error = errors[i];
    return [
      ...(name.trim() === '' ? [required(`${path}.name`, 'name is not specified')] : []),
      ...(name.trim() !== '' && !IDENTIFIER.test(name)
        ? [invalid(`${path}.name`, name, 'must be a valid CEL identifier')]
        : []),
      ...(expression.trim() === '' ? [required(`${path}.expression`, 'expression is not specified')] : []),
      ...(expression.trim() !== '' && error !== undefined ? [invalid(`${path}.expression`, expression, error)] : []),
    ];
  });
}

export function validatePolicyBinding({
  kind,
  spec,
}: ValidatingAdmissionPolicyBinding | MutatingAdmissionPolicyBinding): FieldError[] {
  const { policyName = '', paramRef, matchResources } = spec ?? {};
  return [
    ...(policyName === '' ? [required('spec.policyName')] : []),
    ...(policyName === '' ? [] : dns1123Subdomain(policyName)).map((why) =>
      invalid('spec.policyName', policyName, why),
    ),
    ...(paramRef === undefined ? [] : validateParamRef(paramRef)),
    ...validateMatchResources(matchResources, 'spec.matchResources'),
    ...(kind === 'MutatingAdmissionPolicyBinding' ? validateMutated(matchResources, 'spec.matchResources') : []),
  ];
}

function validateParamRef({
  name = '',
  selector,
  parameterNotFoundAction: action,
}: NonNullable<NonNullable<ValidatingAdmissionPolicyBinding['spec']>['paramRef']>): FieldError[] {
  const path = 'spec.paramRef';
  const both = name !== '' && selector !== undefined;
  const exclusive = 'name and selector are mutually exclusive';
  return [
    ...(name === '' ? [] : pathSegmentName(name)).map((why) => invalid(`${path}.name`, name, why)),
    ...(both ? [forbiddenField(`${path}.name`, exclusive), forbiddenField(`${path}.selector`, exclusive)] : []),
    ...validateLabelSelector(selector, `${path}.selector`),
    ...(name === '' && selector === undefined ? [required(path, 'one of name or selector must be specified')] : []),
    ...(action ? [] : [required(`${path}.parameterNotFoundAction`)]),
    ...(!action || action === 'Allow' || action === 'Deny'
      ? []
      : [notSupported(`${path}.parameterNotFoundAction`, action, ['Deny', 'Allow'])]),
  ];
}

export function validateValidatingBinding(binding: ValidatingAdmissionPolicyBinding): FieldError[] {
  const isRepeat = repeatFinder();
  const actions: readonly string[] = binding.spec?.validationActions ?? [];
  const path = 'spec.validationActions';
  const twice =
    'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)';
  return [
    ...validatePolicyBinding(binding),
    ...actions.flatMap((action, i) => [
      ...(ACTIONS.includes(action) ? [] : [notSupported(`${path}[${i}]`, action, ACTIONS)]),
      ...(isRepeat(action) ? [duplicate(`${path}[${i}]`, action)] : []),
    ]),
    ...(actions.includes('Deny') && actions.includes('Warn') ? [invalid(path, actions, twice)] : []),
    ...(actions.length === 0 ? [required(path, 'at least one validation action is required')] : []),
  ];
}
