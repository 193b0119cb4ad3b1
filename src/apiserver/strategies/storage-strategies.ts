import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
  VolumeAttachment,
  VolumeAttributesClass,
} from '../../api/objects.ts';
import {
  validateClaimSpec,
  validateClaimStatus,
  validateClaimUpdate,
} from '../../api/validation/persistent-volume-claim.ts';
import { validatePersistentVolume, validatePersistentVolumeUpdate } from '../../api/validation/persistent-volume.ts';
import {
  validateStorageClass,
  validateStorageClassUpdate,
  validateAttributesClass,
} from '../../api/validation/storage-class.ts';
import { rfc3339 } from '../../api/time.ts';
import type { Strategy } from '../registry/strategy.ts';
import {
  validateCsiDriver,
  validateCsiDriverUpdate,
  validateCsiNode,
  validateCsiNodeUpdate,
  validateStorageCapacity,
  validateVolumeAttachment,
} from '../../api/validation/csi.ts';
import { immutable, sameJson } from '../../api/validation/object-meta.ts';
import { dns1123Subdomain } from '../../api/validation/names.ts';
import { metaOf } from '../registry/object-meta.ts';

const DATA_SOURCES = ['/PersistentVolumeClaim', 'snapshot.storage.k8s.io/VolumeSnapshot'];

/** Claims (pkg/registry/core/persistentvolumeclaim). */
export const claimStrategy: Strategy = {
  returnsDeletedObject: true,
  prepareForCreate(object) {
    const claim = object as PersistentVolumeClaim;
    claim.status = { phase: 'Pending' };
    shareDataSource(claim, {});
  },
  prepareForUpdate: (object, old) =>
    shareDataSource(object as PersistentVolumeClaim, (old as PersistentVolumeClaim).spec ?? {}),
  validate: (object) => validateClaimSpec((object as PersistentVolumeClaim).spec ?? {}, 'spec'),
  validateUpdate: (object, old) => validateClaimUpdate(object as PersistentVolumeClaim, old as PersistentVolumeClaim),
  subresources: {
    status: { type: 'update', validateUpdate: (object) => validateClaimStatus(object as PersistentVolumeClaim) },
  },
};

/**
 * The older field and the newer say the same, whichever was set (KEP-1495). Upstream drops a source in another namespace,
 * and one in the older field that is neither a claim nor a snapshot, unless the claim had it before.
 */
function shareDataSource({ spec }: PersistentVolumeClaim, old: NonNullable<PersistentVolumeClaim['spec']>): void {
  if (spec === undefined) return;
  if (spec.dataSourceRef?.namespace && old.dataSourceRef === undefined) delete spec.dataSourceRef;
  const { dataSource, dataSourceRef } = spec;
  if (dataSourceRef !== undefined) {
    const { namespace, ...local } = dataSourceRef;
    if (!namespace) spec.dataSource ??= local;
  } else if (dataSource !== undefined) {
    const isKnown = DATA_SOURCES.includes(`${dataSource.apiGroup ?? ''}/${dataSource.kind}`);
    if (isKnown || old.dataSource !== undefined) spec.dataSourceRef = { ...dataSource };
    else delete spec.dataSource;
  }
}

/** Volumes (pkg/registry/core/persistentvolume). */
export const persistentVolumeStrategy: Strategy = {
  returnsDeletedObject: true,
  prepareForCreate(object, { nowMs }) {
    (object as PersistentVolume).status = { phase: 'Pending', lastPhaseTransitionTime: rfc3339(nowMs) };
  },
  validate: (object) => validatePersistentVolume(object as PersistentVolume),
  validateUpdate: (object, old) => validatePersistentVolumeUpdate(object as PersistentVolume, old as PersistentVolume),
  subresources: {
    status: {
      type: 'update',
      prepareForUpdate(object, old, { nowMs }) {
        const { status = {} } = object as PersistentVolume;
        const before = (old as PersistentVolume).status;
        if (status.phase === before?.phase) {
          if (before?.lastPhaseTransitionTime !== undefined)
            status.lastPhaseTransitionTime ??= before.lastPhaseTransitionTime;
        } else if ((status.lastPhaseTransitionTime ?? '') === (before?.lastPhaseTransitionTime ?? ''))
          status.lastPhaseTransitionTime = rfc3339(nowMs);
      },
    },
  },
};

/** StorageClasses (pkg/registry/storage/storageclass). */
export const storageClassStrategy: Strategy = {
  returnsDeletedObject: true,
  validate: (object) => validateStorageClass(object as unknown as StorageClass),
  validateUpdate: (object, old) =>
    validateStorageClassUpdate(object as unknown as StorageClass, old as unknown as StorageClass),
};

/** The other kinds of storage.k8s.io, by plural. */
export const CSI_STRATEGIES: Readonly<Record<string, Strategy>> = {
  csidrivers: {
    returnsDeletedObject: true,
    validateName: (name) => [
      ...dns1123Subdomain(name.toLowerCase()),
      ...(name.length > 63 ? ['must be no more than 63 characters'] : []),
    ],
    // Its generation begins at 0, and counts changes.
    prepareForUpdate(object, old) {
      if (!sameJson(object['spec'], old['spec'])) metaOf(object).generation = (old.metadata?.generation ?? 0) + 1;
    },
    validate: (object) => validateCsiDriver(object as unknown as CSIDriver),
    validateUpdate: (object, old) =>
      validateCsiDriverUpdate(object as unknown as CSIDriver, old as unknown as CSIDriver),
  },
  csinodes: {
    returnsDeletedObject: true,
    validate: (object) => validateCsiNode(object as unknown as CSINode),
    validateUpdate: (object, old) => validateCsiNodeUpdate(object as unknown as CSINode, old as unknown as CSINode),
  },
  csistoragecapacities: {
    validate: (object) => validateStorageCapacity(object as unknown as CSIStorageCapacity),
    validateUpdate: unchanged('nodeTopology', 'storageClassName'),
  },
  volumeattachments: {
    returnsDeletedObject: true,
    validate: (object) => validateVolumeAttachment(object as unknown as VolumeAttachment),
    validateUpdate: unchanged('spec'),
  },
  volumeattributesclasses: {
    returnsDeletedObject: true,
    validate: (object) => validateAttributesClass(object as unknown as VolumeAttributesClass),
    validateUpdate: unchanged('driverName', 'parameters'),
  },
};

function unchanged(...fields: string[]): NonNullable<Strategy['validateUpdate']> {
  return (object, old) => fields.flatMap((field) => immutable(field, object[field], old[field]));
}
