import type { FieldError } from '../field-error.ts';
import { forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import type { PersistentVolume } from '../objects.ts';
import { parseNano } from '../quantity.ts';
import { dns1123Subdomain, dns1123Label } from './names.ts';
import { immutable, sameJson } from './object-meta.ts';
import { validateNodeSelector } from './placement.ts';
import { validateQuantity } from './resources.ts';
import { validateDriverName, validateHostPath, validateNfs, validatePlugin } from './volume-plugins.ts';
import { needed } from './checks.ts';

type Spec = NonNullable<PersistentVolume['spec']>;

const ACCESS_MODES = ['ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod'];
const VOLUME_MODES = ['Block', 'Filesystem'];
const RECLAIM_POLICIES = ['Delete', 'Recycle', 'Retain'];
/** Every field of the spec that says where the data is: exactly one is set. */
const SOURCES = [
  'awsElasticBlockStore',
  'azureDisk',
  'azureFile',
  'cephfs',
  'cinder',
  'csi',
  'fc',
  'flexVolume',
  'flocker',
  'gcePersistentDisk',
  'glusterfs',
  'hostPath',
  'iscsi',
  'local',
  'nfs',
  'photonPersistentDisk',
  'portworxVolume',
  'quobyte',
  'rbd',
  'scaleIO',
  'storageos',
  'vsphereVolume',
] as const;

/** A PersistentVolume, apart from its metadata (ValidatePersistentVolumeSpec). */
export function validatePersistentVolume({ metadata, spec = {} }: PersistentVolume): FieldError[] {
  const errors = validateAccessModes(spec.accessModes, '');
  errors.push(...validateCapacity(spec.capacity ?? {}));
  if (spec.persistentVolumeReclaimPolicy && !RECLAIM_POLICIES.includes(spec.persistentVolumeReclaimPolicy))
    errors.push(
      notSupported('spec.persistentVolumeReclaimPolicy', spec.persistentVolumeReclaimPolicy, RECLAIM_POLICIES),
    );
  if (spec.nodeAffinity !== undefined) {
    const { required: terms } = spec.nodeAffinity;
    if (terms === undefined)
      errors.push(required('spec.nodeAffinity.required', 'must specify required node constraints'));
    else errors.push(...validateNodeSelector(terms, 'spec.nodeAffinity.required'));
  }
  errors.push(
    ...validateSource(spec, metadata?.name ?? ''),
    ...validateClassName(spec.storageClassName, 'spec.storageClassName'),
  );
  errors.push(...validateVolumeMode(spec.volumeMode));
  if (spec.volumeAttributesClassName !== undefined) {
    const at = 'spec.volumeAttributesClassName';
    if (spec.volumeAttributesClassName === '') errors.push(required(at, 'an empty string is disallowed'));
    errors.push(...validateClassName(spec.volumeAttributesClassName, at));
    if (spec.csi === undefined)
      errors.push(required('spec.csi', 'has to be specified when using volumeAttributesClassName'));
  }
  return errors;
}

function validateSource(spec: Spec, volumeName: string): FieldError[] {
  const [source, ...others] = SOURCES.filter((name) => spec[name] !== undefined);
  if (source === undefined) return [required('spec', 'must specify a volume type')];
  const errors = others.map((name) => forbiddenField(`spec.${name}`, 'may not specify more than 1 volume type'));
  const { hostPath, local, nfs, csi } = spec;
  if (hostPath !== undefined)
    errors.push(...validateHostPath(hostPath.path ?? '', hostPath.type ?? '', 'spec.hostPath'));
  if (nfs !== undefined) errors.push(...validateNfs(nfs, 'spec.nfs'));
  if (csi !== undefined) errors.push(...validateCsiSource(csi, 'spec.csi'));
  errors.push(...validatePlugin(spec, source, { at: `spec.${source}`, name: volumeName, isPersistent: true }));
  if (local !== undefined) {
    if (!local.path) errors.push(required('spec.local.path'));
    else if (local.path.split('/').includes('..'))
      errors.push(invalid('spec.local.path', local.path, "must not contain '..'"));
    if (spec.nodeAffinity === undefined)
      errors.push(required('spec.nodeAffinity', 'Local volume requires node affinity'));
  }
  if (/^\/+$/.test(hostPath?.path ?? '') && spec.persistentVolumeReclaimPolicy === 'Recycle')
    errors.push(
      forbiddenField('spec.persistentVolumeReclaimPolicy', "may not be 'recycle' for a hostPath mount of '/'"),
    );
  return errors;
}

const CSI_SECRETS = [
  'controllerPublishSecretRef',
  'controllerExpandSecretRef',
  'nodePublishSecretRef',
  'nodeExpandSecretRef',
] as const;

/** A volume of a CSI driver. */
export function validateCsiSource(csi: NonNullable<Spec['csi']>, at: string): FieldError[] {
  return [
    ...validateDriverName(`${at}.driver`, csi.driver),
    ...needed(`${at}.volumeHandle`, csi.volumeHandle),
    ...CSI_SECRETS.filter((field) => csi[field] !== undefined).flatMap((field) => [
      ...needed(`${at}.${field}.name`, csi[field]?.name, dns1123Subdomain),
      ...needed(`${at}.${field}.namespace`, csi[field]?.namespace, dns1123Label),
    ]),
  ];
}

function validateCapacity(capacity: NonNullable<Spec['capacity']>): FieldError[] {
  const names = Object.keys(capacity);
  const errors = names.length === 0 ? [required('spec.capacity')] : [];
  if (names.length > 1 || names[0] !== 'storage') errors.push(notSupported('spec.capacity', capacity, ['storage']));
  for (const [name, quantity] of Object.entries(capacity))
    errors.push(...validatePositive(name, quantity, `spec.capacity[${name}]`));
  return errors;
}

/** A size: nothing has none. */
export function validatePositive(name: string, quantity: string | number, at: string): FieldError[] {
  const errors = validateQuantity(name, quantity, at);
  if (errors.length === 0 && parseNano(quantity) === 0n)
    errors.push(invalid(at, quantity, 'must be greater than zero'));
  return errors;
}

/** How a volume may be mounted, or a claim wants to; one pod's alone goes with no other way. */
export function validateAccessModes(modes: readonly string[] | undefined, whyNone: string, at = 'spec'): FieldError[] {
  const path = `${at}.accessModes`;
  if (modes === undefined || modes.length === 0) return [required(path, whyNone)];
  const errors = modes.filter((mode) => !ACCESS_MODES.includes(mode)).map((m) => notSupported(path, m, ACCESS_MODES));
  if (modes.includes('ReadWriteOncePod') && modes.some((mode) => mode !== 'ReadWriteOncePod'))
    errors.push(forbiddenField(path, 'may not use ReadWriteOncePod with other access modes'));
  return errors;
}

/** `Filesystem` or `Block`. */
export function validateVolumeMode(mode: string | undefined, at = 'spec'): FieldError[] {
  return mode === undefined || VOLUME_MODES.includes(mode)
    ? []
    : [notSupported(`${at}.volumeMode`, mode, VOLUME_MODES)];
}

/** The name of a StorageClass or VolumeAttributesClass, where there is one. */
export function validateClassName(name: string | undefined, at: string): FieldError[] {
  return name === undefined || name === '' ? [] : dns1123Subdomain(name).map((why) => invalid(at, name, why));
}

/** Where the data is, and how it is used, never changes (ValidatePersistentVolumeUpdate). */
export function validatePersistentVolumeUpdate(
  { spec = {} }: PersistentVolume,
  { spec: old = {} }: PersistentVolume,
): FieldError[] {
  const errors = SOURCES.every((name) => sameJson(sourceOf(spec, old, name), old[name]))
    ? []
    : [forbiddenField('spec.persistentvolumesource', 'spec.persistentvolumesource is immutable after creation')];
  errors.push(...immutable('volumeMode', spec.volumeMode, old.volumeMode));
  if (old.nodeAffinity !== undefined) errors.push(...immutable('nodeAffinity', spec.nodeAffinity, old.nodeAffinity));
  if (old.volumeAttributesClassName !== undefined && spec.volumeAttributesClassName === undefined)
    errors.push(forbiddenField('spec.volumeAttributesClassName', 'update from non-nil value to nil is forbidden'));
  return errors;
}

/** A secret for expansion may be named later. */
function sourceOf(spec: Spec, old: Spec, name: (typeof SOURCES)[number]): unknown {
  if (name !== 'csi' || spec.csi === undefined || old.csi?.controllerExpandSecretRef !== undefined) return spec[name];
  const { controllerExpandSecretRef: _, ...rest } = spec.csi;
  return rest;
}
