import { isConditionTrue } from '../../api/condition.ts';
import { fitName, FOLDER_FINALIZER, FOLDER_LENGTH_MAX, NFS_PROVISIONER, VOLUME_NODE } from '../../api/local-volume.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim, StorageClass } from '../../api/objects.ts';
import { classOfClaim, PROVISIONED_BY, referenceToClaim, requestedSize } from '../../api/persistent-volume.ts';

/** Why the class makes no folders on a file server; undefined when it does. */
export function nfsRefusal({ parameters = {} }: StorageClass, { spec }: PersistentVolumeClaim): string | undefined {
  const { server = '', path = '' } = parameters;
  if (server === '' || !path.startsWith('/')) return 'its class must have the parameters server and path';
  if (spec?.volumeMode === 'Block') return 'a volume of this class is a folder: volumeMode must be Filesystem';
  return undefined;
}

/** The volume for a claim: a folder of its own on the file server. @param maker the board that makes the folder; any can mount it */
export function nfsVolume(claim: PersistentVolumeClaim, storageClass: StorageClass, maker: Node): PersistentVolume {
  const { namespace = '', name = '', uid = '' } = claim.metadata ?? {};
  const { server = '', path = '' } = storageClass.parameters ?? {};
  const { mountOptions, reclaimPolicy = 'Delete' } = storageClass;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: `pvc-${uid}`,
      labels: { [VOLUME_NODE]: maker.metadata?.name ?? '' },
      annotations: { [PROVISIONED_BY]: NFS_PROVISIONER },
      finalizers: [FOLDER_FINALIZER],
    },
    spec: {
      capacity: { storage: requestedSize(claim) },
      accessModes: claim.spec?.accessModes ?? [],
      volumeMode: 'Filesystem',
      persistentVolumeReclaimPolicy: reclaimPolicy,
      storageClassName: classOfClaim(claim),
      claimRef: referenceToClaim(claim),
      ...(mountOptions === undefined ? {} : { mountOptions }),
      nfs: { server, path: `${path.replace(/\/+$/, '')}/${fitName(`${namespace}_${name}`, FOLDER_LENGTH_MAX)}` },
    },
  };
}

/** The board that looks after a volume's folder from now on: the one that does, while it is up. */
export function makerOf(volume: PersistentVolume | undefined, all: readonly Node[]): Node | undefined {
  const up = all.filter((node) => isConditionTrue(node, 'Ready'));
  return up.find(({ metadata }) => metadata?.name === volume?.metadata?.labels?.[VOLUME_NODE]) ?? up[0];
}
