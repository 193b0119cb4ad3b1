import { forbiddenField, invalid, required, type FieldError } from '../field-error.ts';
import type { CSIDriver, CSINode, CSIStorageCapacity, VolumeAttachment } from '../objects.ts';
import { each, needed, notLonger, oneOf, unique, wellFormed, when } from './checks.ts';
import { validateLabelSelector } from './label-selector.ts';
import { dns1123Subdomain, qualifiedName } from './names.ts';
import { notNegative } from './numbers.ts';
import { immutable } from './object-meta.ts';
import { validateAccessModes, validateCsiSource } from './persistent-volume.ts';
import { validateQuantity } from './resources.ts';
import { validateDriverName } from './volume-plugins.ts';
import { validateTokenSeconds } from './volume.ts';

/** The kinds by which CSI drivers work, apart from their metadata (pkg/apis/storage/validation). */

const UPDATE_PERIOD_SECONDS_MIN = 10;
const NODE_ID_LENGTH_MAX = 256;

export function validateCsiDriver({ spec }: CSIDriver): FieldError[] {
  const {
    tokenRequests = [],
    nodeAllocatableUpdatePeriodSeconds: period,
    serviceAccountTokenInSecrets: inSecrets,
  } = spec;
  return [
    ...oneOf('spec.fsGroupPolicy', spec.fsGroupPolicy, ['File', 'None', 'ReadWriteOnceWithFSType']),
    ...unique(
      'spec.tokenRequests',
      tokenRequests.map(({ audience }) => audience),
      '.audience',
    ),
    ...each('spec.tokenRequests', tokenRequests, ({ expirationSeconds }, at) =>
      validateTokenSeconds(expirationSeconds, at),
    ),
    ...(spec.volumeLifecycleModes ?? []).flatMap((mode) =>
      oneOf('spec.volumeLifecycleModes', mode, ['Persistent', 'Ephemeral']),
    ),
    ...when(period !== undefined && period < UPDATE_PERIOD_SECONDS_MIN, () =>
      invalid('spec.nodeAllocatableUpdatePeriodSeconds', period, 'must be greater than or equal to 10 seconds'),
    ),
    ...when(inSecrets !== undefined && tokenRequests.length === 0, () =>
      invalid(
        'spec.serviceAccountTokenInSecrets',
        inSecrets,
        'serviceAccountTokenInSecrets is set but no tokenRequests are specified',
      ),
    ),
  ];
}

/** Volumes that are in use depend on these two. */
export function validateCsiDriverUpdate({ spec }: CSIDriver, { spec: old }: CSIDriver): FieldError[] {
  return [
    ...immutable('spec.attachedRequired', spec.attachRequired, old.attachRequired),
    ...immutable('spec.volumeLifecycleModes', spec.volumeLifecycleModes, old.volumeLifecycleModes),
  ];
}

export function validateCsiNode({ spec }: CSINode): FieldError[] {
  const drivers = spec.drivers ?? [];
  return [
    ...each('spec.drivers', drivers, ({ name, nodeID, allocatable, topologyKeys }, at) => [
      ...validateDriverName(`${at}.name`, name),
      ...needed(`${at}.nodeID`, nodeID),
      ...notLonger(`${at}.nodeID`, nodeID, NODE_ID_LENGTH_MAX),
      ...notNegative(allocatable?.count, `${at}.allocatable.count`),
      ...each(`${at}.topologyKeys`, topologyKeys, (key, here) => needed(here, key, qualifiedName)),
      ...unique(`${at}.topologyKeys`, topologyKeys),
    ]),
    ...unique(
      'spec.drivers',
      drivers.map(({ name }) => name),
      '.name',
    ),
  ];
}

/** Drivers come and go; of one that stays, only the count of its volumes may change. */
export function validateCsiNodeUpdate(now: CSINode, old: CSINode): FieldError[] {
  const fixedOf = ({ spec }: CSINode) => (spec.drivers ?? []).map((driver) => ({ ...driver, allocatable: undefined }));
  const before = new Map(fixedOf(old).map((driver) => [driver.name, driver]));
  return fixedOf(now).flatMap((driver) => immutable('spec.drivers', driver, before.get(driver.name) ?? driver));
}

export function validateStorageCapacity({
  nodeTopology,
  storageClassName,
  capacity,
}: CSIStorageCapacity): FieldError[] {
  return [
    ...validateLabelSelector(nodeTopology, 'nodeTopology'),
    ...wellFormed('storageClassName', storageClassName, dns1123Subdomain),
    ...validateQuantity('storage', capacity ?? 0, 'capacity'),
  ];
}

export function validateVolumeAttachment({ spec: { attacher, nodeName, source } }: VolumeAttachment): FieldError[] {
  const { inlineVolumeSpec: inline, persistentVolumeName: name } = source;
  const one = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
  return [
    ...validateDriverName('spec.attacher', attacher),
    ...when(inline === undefined && name === undefined, () => required('spec.source', one)),
    ...when(inline !== undefined && name !== undefined, () => forbiddenField('spec.source', one)),
    ...wellFormed('spec.source.persistentVolumeName', name, dns1123Subdomain),
    ...(inline === undefined ? [] : validateInline(inline, 'spec.source.inlineVolumeSpec')),
    ...wellFormed('spec.nodeName', nodeName, dns1123Subdomain),
  ];
}

function validateInline(
  spec: NonNullable<VolumeAttachment['spec']['source']['inlineVolumeSpec']>,
  at: string,
): FieldError[] {
  const context = 'in the context of inline volumes';
  return [
    ...(['claimRef', 'capacity', 'nodeAffinity', 'storageClassName'] as const)
      .filter((field) => spec[field] !== undefined)
      .map((field) => forbiddenField(`${at}.${field}`, `may not be specified ${context}`)),
    ...(spec.csi === undefined
      ? [required(`${at}.csi`, `has to be specified ${context}`)]
      : validateCsiSource(spec.csi, `${at}.csi`)),
    ...validateAccessModes(spec.accessModes, '', at),
    ...oneOf(`${at}.persistentVolumeReclaimPolicy`, spec.persistentVolumeReclaimPolicy, ['Retain']),
    ...oneOf(`${at}.volumeMode`, spec.volumeMode, ['Filesystem']),
  ];
}
