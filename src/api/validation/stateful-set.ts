import type { FieldError } from '../field-error.ts';
import { forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type { PodTemplateSpec, StatefulSet } from '../objects.ts';
import { selectorOf } from '../selector.ts';
import { validateLabelSelector } from './label-selector.ts';
import { dns1123Label } from './names.ts';
import { intOrPercent, notNegative, notOver100Percent, numberOf } from './numbers.ts';
import { sameJson } from './object-meta.ts';
import { selectsTemplate, validateLastingTemplate } from './pod-template.ts';
import { each } from './checks.ts';
import { validateClaimSpec } from './persistent-volume-claim.ts';

type Spec = NonNullable<StatefulSet['spec']>;

/** Fields of the spec that may change. */
const MUTABLE = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
];

/** A StatefulSet, apart from its metadata (pkg/apis/apps/validation, ValidateStatefulSetSpec). */
export function validateStatefulSet({ spec }: StatefulSet): FieldError[] {
  if (spec === undefined) return [required('spec.selector'), required('spec.template.spec.containers')];
  const errors: FieldError[] = [];
  if (spec.podManagementPolicy !== 'OrderedReady' && spec.podManagementPolicy !== 'Parallel')
    errors.push(invalid('spec.podManagementPolicy', spec.podManagementPolicy, "must be 'OrderedReady' or 'Parallel'"));
  errors.push(...validateStrategy(spec.updateStrategy ?? {}));
  for (const [when, policy] of Object.entries(spec.persistentVolumeClaimRetentionPolicy ?? {}))
    if (policy !== 'Retain' && policy !== 'Delete')
      errors.push(
        notSupported(`spec.persistentVolumeClaimRetentionPolicy.${when}`, policy, ['Retain', 'Delete'], 'given'),
      );
  errors.push(
    ...each('spec.volumeClaimTemplates', spec.volumeClaimTemplates, (claim, at) =>
      validateClaimSpec(claim.spec ?? {}, `${at}.spec`),
    ),
    ...notNegative(spec.replicas, 'spec.replicas'),
    ...notNegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...notNegative(spec.ordinals?.start, 'spec.ordinals.start'),
  );
  if (spec.serviceName)
    errors.push(...dns1123Label(spec.serviceName).map((why) => invalid('spec.serviceName', spec.serviceName, why)));
  return [...errors, ...validateSelector(spec), ...validateTemplate(spec)];
}

/** Only what its controller can carry out one pod after the other may change. */
export function validateStatefulSetUpdate(now: StatefulSet, old: StatefulSet): FieldError[] {
  const rest = (spec: object = {}): object =>
    Object.fromEntries(Object.entries(spec).filter(([name]) => !MUTABLE.includes(name)));
  if (sameJson(rest(now.spec), rest(old.spec))) return [];
  return [
    forbiddenField(
      'spec',
      "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
    ),
  ];
}

function validateStrategy({ type, rollingUpdate }: NonNullable<Spec['updateStrategy']>): FieldError[] {
  const at = 'spec.updateStrategy';
  if (!type) return [required(at)];
  if (type === 'OnDelete')
    return rollingUpdate === undefined
      ? []
      : [invalid(`${at}.rollingUpdate`, rollingUpdate, "only allowed for updateStrategy 'RollingUpdate'")];
  if (type !== 'RollingUpdate') return [invalid(at, { type }, "must be 'RollingUpdate' or 'OnDelete'")];
  const errors = notNegative(rollingUpdate?.partition, `${at}.rollingUpdate.partition`);
  const most = rollingUpdate?.maxUnavailable;
  if (most === undefined) return errors;
  const path = `${at}.rollingUpdate.maxUnavailable`;
  errors.push(...intOrPercent(most, path));
  if (numberOf(most) === 0) errors.push(invalid(path, most, 'cannot be 0'));
  return [...errors, ...notOver100Percent(most, path)];
}

function validateSelector({ selector }: Spec): FieldError[] {
  if (selector === undefined) return [required('spec.selector')];
  const errors = validateLabelSelector(selector, 'spec.selector');
  if (selectorOf(selector)?.length === 0)
    errors.push(invalid('spec.selector', selector, 'empty selector is invalid for statefulset'));
  return errors;
}

/** The template as pods will get it: the controller gives them their name and the volumes of their claims. */
function validateTemplate(spec: Spec): FieldError[] {
  const { template, selector, volumeClaimTemplates = [] } = spec;
  if (template?.spec === undefined) return [required('spec.template.spec.containers')];
  const { subdomain: _subdomain, hostname: _hostname, volumes = [], ...rest } = template.spec;
  const claimed = new Set(volumeClaimTemplates.map(({ metadata: { name = '' } = {} }) => name));
  const all = [
    ...Array.from(claimed, (name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    ...volumes.filter(({ name }) => !claimed.has(name)),
  ];
  const filled: PodTemplateSpec = { ...template, spec: { ...rest, volumes: all } };
  return [
    ...selectsTemplate(selectorOf(selector), filled, 'spec.template'),
    ...validateLastingTemplate(filled, 'spec.template', 'StatefulSet'),
  ];
}
