import type { FieldError } from '../field-error.ts';
import { forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type { PersistentVolumeClaim } from '../objects.ts';
import { annotationOf, BETA_CLASS, requestedSize } from '../persistent-volume.ts';
import { compareQuantity } from '../quantity.ts';
import { validateLabelSelector } from './label-selector.ts';
import { dns1123Label, dns1123Subdomain } from './names.ts';
import { immutable, sameJson } from './object-meta.ts';
import { validateAccessModes, validateClassName, validatePositive, validateVolumeMode } from './persistent-volume.ts';
import { validateQuantity } from './resources.ts';

type Spec = NonNullable<PersistentVolumeClaim['spec']>;
type Source = NonNullable<Spec['dataSourceRef']>;

const RESIZE_STATUSES = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizePending',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
];

/**
 * What a claim asks for (ValidatePersistentVolumeClaimSpec); also for templates of claims.
 * @param at path of the spec
 */
export function validateClaimSpec(spec: Spec, at: string): FieldError[] {
  const errors = validateAccessModes(spec.accessModes, 'at least 1 access mode is required', at);
  if (spec.selector !== undefined) errors.push(...validateLabelSelector(spec.selector, `${at}.selector`));
  const size = spec.resources?.requests?.['storage'];
  const sizeAt = `${at}.resources[storage]`;
  errors.push(...(size === undefined ? [required(sizeAt)] : validatePositive('storage', size, sizeAt)));
  errors.push(...validateClassName(spec.storageClassName, `${at}.storageClassName`));
  errors.push(...validateVolumeMode(spec.volumeMode, at));
  const { dataSource, dataSourceRef } = spec;
  if (dataSource !== undefined) errors.push(...validateSource(dataSource, `${at}.dataSource`));
  if (dataSourceRef !== undefined) errors.push(...validateSource(dataSourceRef, `${at}.dataSourceRef`));
  if (dataSource !== undefined && dataSourceRef?.namespace)
    errors.push(invalid(at, `${at}.dataSource`, 'may not be specified when dataSourceRef.namespace is specified'));
  else if (
    dataSource !== undefined &&
    dataSourceRef !== undefined &&
    !sameJson({ ...dataSource, namespace: '' }, { ...dataSourceRef, namespace: '' })
  )
    errors.push(invalid(at, `${at}.dataSource`, 'must match dataSourceRef'));
  errors.push(...validateClassName(spec.volumeAttributesClassName, `${at}.volumeAttributesClassName`));
  return errors;
}

function validateSource({ apiGroup = '', kind, name, namespace }: Source, at: string): FieldError[] {
  const errors = [...(name ? [] : [required(`${at}.name`)]), ...(kind ? [] : [required(`${at}.kind`)])];
  if (apiGroup === '' && kind !== 'PersistentVolumeClaim')
    errors.push(invalid(at, kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup"));
  if (apiGroup !== '')
    errors.push(...dns1123Subdomain(apiGroup).map((why) => invalid(`${at}.apiGroup`, apiGroup, why)));
  if (namespace) errors.push(...dns1123Label(namespace).map((why) => invalid(`${at}.namespace`, namespace, why)));
  return errors;
}

/** After creation a claim may get a volume and a class where it had none, and once bound another size (ValidatePersistentVolumeClaimUpdate). */
export function validateClaimUpdate(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): FieldError[] {
  const [spec, before] = [claim.spec ?? {}, old.spec ?? {}];
  const errors: FieldError[] = [];
  const [beta, betaBefore] = [annotationOf(claim, BETA_CLASS), annotationOf(old, BETA_CLASS)];
  // The field may take over what the annotation said.
  const isUpgrade = betaBefore !== undefined && before.storageClassName === undefined;
  if (!isUpgrade || spec.storageClassName !== betaBefore || (beta ?? betaBefore) !== betaBefore)
    errors.push(...immutable(`metadata.annotations[${BETA_CLASS}]`, beta, betaBefore));
  if (!sameJson(fixedPart(claim, old), fixedPart(old, old)))
    errors.push(
      forbiddenField(
        'spec',
        'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims',
      ),
    );
  const isSmaller = compareQuantity(requestedSize(claim), requestedSize(old)) < 0;
  if (isSmaller && compareQuantity(requestedSize(claim), old.status?.capacity?.['storage'] ?? 0) <= 0)
    errors.push(forbiddenField('spec.resources.requests.storage', 'field can not be less than status.capacity'));
  errors.push(...immutable('volumeMode', spec.volumeMode, before.volumeMode));
  if (old.status?.currentVolumeAttributesClassName !== undefined && !spec.volumeAttributesClassName) {
    const to = spec.volumeAttributesClassName === undefined ? 'nil' : 'empty string';
    const why = `update to ${to} is forbidden when status.currentVolumeAttributesClassName is not nil`;
    errors.push(forbiddenField('spec.volumeAttributesClassName', why));
  }
  return errors;
}

/** The spec without what may change by now. */
function fixedPart({ spec = {} }: PersistentVolumeClaim, old: PersistentVolumeClaim): object {
  const { volumeName, storageClassName, volumeAttributesClassName, resources, ...rest } = spec;
  const isBound = old.status?.phase === 'Bound';
  const { requests, ...limits } = resources ?? {};
  const { storage: _, ...others } = requests ?? {};
  return {
    ...rest,
    volumeName: old.spec?.volumeName ? volumeName : '',
    // A claim from before there was a default class may get it.
    storageClassName: old.spec?.storageClassName === undefined ? '' : storageClassName,
    ...(isBound ? { resources: { ...limits, requests: others } } : { volumeAttributesClassName, resources }),
  };
}

/** What binder and resizers say of a claim (ValidatePersistentVolumeClaimStatusUpdate). */
export function validateClaimStatus({ status = {} }: PersistentVolumeClaim): FieldError[] {
  const { capacity = {}, allocatedResources = {}, allocatedResourceStatuses = {} } = status;
  return [
    ...Object.entries(capacity).flatMap(([name, size]) => validateQuantity(name, size, `status.capacity[${name}]`)),
    ...Object.entries(allocatedResourceStatuses).flatMap(([name, state]) =>
      RESIZE_STATUSES.includes(state) ? [] : [notSupported('status.allocatedResourceStatuses', name, RESIZE_STATUSES)],
    ),
    ...Object.entries(allocatedResources).flatMap(([name, size]) =>
      validateQuantity(name, size, `status.allocatedResources[${name}]`),
    ),
  ];
}
