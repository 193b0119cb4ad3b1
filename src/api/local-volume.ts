/** What the two halves of the class `local` agree on: the controller that makes volumes, and the boards that make their folders. */

import type { PersistentVolumeClaim } from './objects.ts';
import { textHash } from './text-hash.ts';

/** Provisioner of the class `local`, and the CSIDriver under whose name the boards' free space is told. */
export const LOCAL_PROVISIONER = 'local.bramble';

/** Label of a volume: the Node on whose disk its folder is. */
export const VOLUME_NODE = 'bramble/node';

/** Holds a volume's object until its board has put the folder away. */
export const FOLDER_FINALIZER = 'bramble/folder';

/** Annotation of a volume: the disk that has its folder, wherever that is mounted. */
export const VOLUME_DISK = 'bramble/disk';

/** Provisioner of classes whose volumes are folders on a file server. */
export const NFS_PROVISIONER = 'nfs.bramble';

/** Annotation of a Node: the disk on which new volumes of the board are made, as JSON of a VolumeDisk. */
export const NODE_DISK = 'bramble/volume-disk';

/** Annotation of a Node: folders of deleted volumes that can be had back, as JSON of a list of DeletedVolume. */
export const NODE_DELETED = 'bramble/deleted-volumes';

/** Annotation of a volume: the deleted folder that it begins with. */
export const VOLUME_RESTORED = 'bramble/restored-from';

/** In the folder of volumes: where deleted ones wait, and notes of the same names on their sizes, claims and DeletedImages. */
export const TRASH = {
  folders: '.trash',
  sizes: '.trash-sizes',
  claims: '.trash-claims',
  images: '.trash-images',
} as const;

/** The name of a deleted volume in the trash. @param folder `namespace_claim` */
export function trashName(folder: string, deletedMs: number): string {
  return `${fitName(folder, FOLDER_LENGTH_MAX)}@${new Date(deletedMs).toISOString()}`;
}

/** Whether trashName() could have made it. No such name leads out of the trash. */
export function isTrashName(text: string): boolean {
  return /^[a-z0-9._-]+@[\dTZ:.-]+$/.test(text);
}

/** A deleted volume of the class `mirrored`: its folder in the trash holds the file `image`. */
export interface DeletedImage {
  readonly bytes: number;
  /** How many copies it had. */
  readonly wanted: number;
}

/** A deleted volume whose data is still there. */
export interface DeletedVolume {
  /** `namespace_claim@time` */
  readonly folder: string;
  /** Its size, as a quantity. */
  readonly storage: string;
  readonly image?: DeletedImage;
}

/** A deleted volume as its board describes it when asked. The Node's annotation has no room for this much. */
export interface DeletedDetails extends DeletedVolume {
  /** The claim as it was; absent for a folder that an older release put away. */
  readonly claim?: PersistentVolumeClaim | undefined;
  /** The disk that has the folder. */
  readonly disk?: Pick<VolumeDisk, 'id' | 'path'>;
  readonly isEmpty?: boolean;
  /** Told only when one claim was asked for: counting takes its time. */
  readonly bytes?: number | undefined;
}

/** A folder's name, and the time that the trash adds to it, must fit in the 255 bytes of a file's name. */
export const FOLDER_LENGTH_MAX = 230;

/** The name as it is if it fits; else its beginning and a hash of all of it. */
export function fitName(name: string, lengthMax: number): string {
  if (name.length <= lengthMax) return name;
  const hash = textHash(name).toString(16);
  return `${name.slice(0, lengthMax - hash.length - 1)}_${hash}`;
}

/** Namespace and name of a deleted volume's claim, and when it was deleted. */
export function deletedClaimOf({ folder, claim }: DeletedDetails): { namespace: string; name: string; time: string } {
  const [names = '', time = ''] = folder.split('@');
  const [namespace = '', name = ''] = names.split('_');
  return { namespace: claim?.metadata?.namespace ?? namespace, name: claim?.metadata?.name ?? name, time };
}

/** Reads the annotation; empty when it is absent or not ours. */
export function parseDeletedVolumes(text: string | undefined): readonly DeletedVolume[] {
  try {
    const list: unknown = JSON.parse(text ?? '[]');
    if (!Array.isArray(list)) return [];
    return list.filter(
      (one: Partial<DeletedVolume> | null): one is DeletedVolume =>
        typeof one?.folder === 'string' && typeof one.storage === 'string',
    );
  } catch {
    return [];
  }
}

/** The disk that a board gives to volumes. */
export interface VolumeDisk {
  /** Stays with the disk when it moves to another place or board. */
  readonly id: string;
  /** The folder that has a folder for each volume. */
  readonly path: string;
  /** How much all volumes together may hold. */
  readonly bytes: number;
}

/** Reads the annotation; undefined when it is absent or not ours. */
export function parseVolumeDisk(text: string | undefined): VolumeDisk | undefined {
  if (text === undefined) return undefined;
  try {
    const { id, path, bytes } = JSON.parse(text) as Record<string, unknown>;
    const isGood = typeof id === 'string' && typeof path === 'string' && path.startsWith('/');
    return isGood && typeof bytes === 'number' && bytes >= 0 ? { id, path, bytes } : undefined;
  } catch {
    return undefined;
  }
}
