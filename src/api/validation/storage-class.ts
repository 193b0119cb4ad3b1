import type { FieldError } from '../field-error.ts';
import { invalid, notSupported, required, tooLong, duplicate } from '../field-error.ts';
import type { StorageClass, VolumeAttributesClass } from '../objects.ts';
import { qualifiedName } from './names.ts';
import { immutable } from './object-meta.ts';
import { each, needed, unique, wellFormed, when } from './checks.ts';
import { repeatFinder } from '../repeat-finder.ts';

const PARAMETERS_MAX = 512;
const PARAMETER_BYTES_MAX = 256 * 1024;
const RECLAIM_POLICIES = ['Delete', 'Retain'];
const BINDING_MODES = ['Immediate', 'WaitForFirstConsumer'];

/** A StorageClass, apart from its metadata (pkg/apis/storage/validation, ValidateStorageClass). */
export function validateStorageClass(storageClass: StorageClass): FieldError[] {
  const { provisioner, reclaimPolicy, volumeBindingMode } = storageClass;
  const errors = provisioner
    ? qualifiedName(provisioner.toLowerCase()).map((why) => invalid('provisioner', provisioner.toLowerCase(), why))
    : [required('provisioner')];
  errors.push(...validateParameters(storageClass.parameters ?? {}));
  if (reclaimPolicy && !RECLAIM_POLICIES.includes(reclaimPolicy))
    errors.push(notSupported('reclaimPolicy', reclaimPolicy, RECLAIM_POLICIES));
  if (volumeBindingMode === undefined) errors.push(required('volumeBindingMode'));
  else if (!BINDING_MODES.includes(volumeBindingMode))
    errors.push(notSupported('volumeBindingMode', volumeBindingMode, BINDING_MODES));
  return [...errors, ...validateTopologies(storageClass.allowedTopologies ?? [])];
}

function validateTopologies(terms: NonNullable<StorageClass['allowedTopologies']>): FieldError[] {
  const isRepeat = repeatFinder();
  return each('allowedTopologies', terms, ({ matchLabelExpressions: all = [] }, term) => {
    const at = `${term}.matchLabelExpressions`;
    const whole = JSON.stringify(all.map(({ key, values }) => `${key} ${values?.toSorted().join(' ')}`).toSorted());
    return [
      ...each(at, all, ({ key, values }, here) => [
        ...wellFormed(`${here}.key`, key, qualifiedName),
        ...when(!values?.length, () => required(`${here}.values`)),
        ...unique(`${here}.values`, values),
      ]),
      ...unique(
        at,
        all.map(({ key }) => key),
        '.key',
      ),
      ...when(all.length === 0 || isRepeat(whole), () => duplicate(at, '')),
    ];
  });
}

/** A VolumeAttributesClass, apart from its metadata. */
export function validateAttributesClass({ driverName, parameters }: VolumeAttributesClass): FieldError[] {
  return [
    ...needed('driverName', driverName, (name) => qualifiedName(name.toLowerCase())),
    ...(parameters === undefined
      ? [required('parameters', 'must contain at least one key/value pair')]
      : validateParameters(parameters)),
  ];
}

/** What a provisioner is told: bounded, and no name empty. */
function validateParameters(parameters: Readonly<Record<string, string>>): FieldError[] {
  const all = Object.entries(parameters);
  if (all.length > PARAMETERS_MAX) return [tooLong('parameters', PARAMETERS_MAX)];
  const errors = all
    .filter(([name]) => name === '')
    .map(([name]) => invalid('parameters', name, 'field can not be empty.'));
  const bytes = all.reduce((sum, [name, value]) => sum + Buffer.byteLength(name) + Buffer.byteLength(value), 0);
  return bytes > PARAMETER_BYTES_MAX ? [...errors, tooLong('parameters', PARAMETER_BYTES_MAX)] : errors;
}

/** Volumes were made by it: of a class only expansion, mount options and topologies may change. */
export function validateStorageClassUpdate(now: StorageClass, old: StorageClass): FieldError[] {
  return [
    ...immutable('parameters', now.parameters, old.parameters),
    ...immutable('provisioner', now.provisioner, old.provisioner),
    ...immutable('reclaimPolicy', now.reclaimPolicy, old.reclaimPolicy),
    ...immutable('volumeBindingMode', now.volumeBindingMode, old.volumeBindingMode),
  ];
}
