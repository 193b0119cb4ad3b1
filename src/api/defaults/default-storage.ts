import type { CSIDriver, PersistentVolume, PersistentVolumeClaim, StorageClass, Volume } from '../objects.ts';
import { canonicalMap } from './canonical-map.ts';

/** Fills in a PersistentVolumeClaim, or a StatefulSet's template of one. */
export function defaultClaim(claim: Pick<PersistentVolumeClaim, 'spec' | 'status'>): void {
  claim.status ??= {};
  claim.status.phase ||= 'Pending';
  if (claim.spec !== undefined) defaultClaimSpec(claim.spec);
}

/** Fills in what a claim asks for, wherever it stands. */
export function defaultClaimSpec(spec: NonNullable<PersistentVolumeClaim['spec']>): void {
  spec.volumeMode ??= 'Filesystem';
  canonicalMap(spec.resources?.requests);
  canonicalMap(spec.resources?.limits);
}

/** Fills in the sources that a pod's volume and a PersistentVolume have in common. */
export function defaultSource({
  hostPath,
  iscsi,
  rbd,
  azureDisk,
  scaleIO,
}: Volume | NonNullable<PersistentVolume['spec']>): void {
  if (hostPath !== undefined) hostPath.type ??= '';
  if (iscsi !== undefined) iscsi.iscsiInterface ||= 'default';
  if (rbd !== undefined) {
    rbd.pool ||= 'rbd';
    rbd.user ||= 'admin';
    rbd.keyring ||= '/etc/ceph/keyring';
  }
  if (azureDisk !== undefined) {
    azureDisk.cachingMode ??= 'ReadWrite';
    azureDisk.fsType ??= 'ext4';
    azureDisk.readOnly ??= false;
    azureDisk.kind ??= 'Shared';
  }
  if (scaleIO !== undefined) {
    scaleIO.storageMode ||= 'ThinProvisioned';
    scaleIO.fsType ||= 'xfs';
  }
}

/** Fills in a PersistentVolume. */
export function defaultPersistentVolume(volume: PersistentVolume): void {
  volume.status ??= {};
  volume.status.phase ||= 'Pending';
  if (volume.spec === undefined) return;
  volume.spec.persistentVolumeReclaimPolicy ||= 'Retain';
  volume.spec.volumeMode ??= 'Filesystem';
  canonicalMap(volume.spec.capacity);
  defaultSource(volume.spec);
}

/** Fills in a StorageClass. */
export function defaultStorageClass(storageClass: StorageClass): void {
  storageClass.reclaimPolicy ??= 'Delete';
  storageClass.volumeBindingMode ??= 'Immediate';
}

/** Fills in a CSIDriver (pkg/apis/storage/v1/defaults.go). */
export function defaultCsiDriver({ spec }: CSIDriver): void {
  spec.attachRequired ??= true;
  spec.podInfoOnMount ??= false;
  spec.storageCapacity ??= false;
  spec.fsGroupPolicy ??= 'ReadWriteOnceWithFSType';
  spec.volumeLifecycleModes ??= ['Persistent'];
  spec.requiresRepublish ??= false;
  spec.seLinuxMount ??= false;
  spec.preventPodSchedulingIfMissing ??= false;
}
