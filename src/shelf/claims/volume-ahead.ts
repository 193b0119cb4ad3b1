import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { localVolume } from '../../api/local-volume-plan.ts';
import {
  type DeletedDetails,
  LOCAL_PROVISIONER,
  NODE_DISK,
  parseVolumeDisk,
  type VolumeDisk,
} from '../../api/local-volume.ts';
import { mirroredVolume, volumeWith } from '../../api/mirror-volume-plan.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod, StorageClass } from '../../api/objects.ts';
import { annotationOf, claimNamesOf, classOfClaim, findVolume } from '../../api/persistent-volume.ts';
import { claimOfVolume } from '../../api/remembered-claim.ts';
import { ignoring } from '../../api/status.ts';
import { COPY_ASKED, COPY_FROM } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { findObject } from '../../client/find-object.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, pods, storageClasses } from '../../client/resources.ts';

/**
 * A claim gets other data in two steps: a volume is made ahead and reserved for the claim's name, then the claim is made anew.
 * The volume remembers the claim, so a command that was interrupted between the steps can finish when it is run again.
 */

/** Where a volume is made, and the annotations that say what it begins with. */
interface Beginning {
  readonly node: Node;
  /** The node's disk for new volumes unless set. */
  readonly disk?: Pick<VolumeDisk, 'id' | 'path'> | undefined;
  readonly annotations: Readonly<Record<string, string>>;
  /** Whether it is a new mirrored volume, with its first copy on the node if that has room. */
  readonly isMirrored?: boolean;
  /** For a mirrored volume from the trash. */
  readonly images?: readonly (DeletedDetails & { readonly node: Node })[];
  /** Another name than the claim's, so that no claim gets the volume yet. */
  readonly reservedFor?: string;
}

const GONE_MS = 300_000;
const LOOK_MS = 250;

/** Makes the volume of a claim that is yet to come: whoever makes the claim, we or a StatefulSet, gets this one and no empty one. */
export async function makeVolumeAhead(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  beginning: Beginning,
): Promise<PersistentVolume> {
  const { node, disk = parseVolumeDisk(annotationOf(node, NODE_DISK)), annotations, images } = beginning;
  if (disk === undefined) throw new Error(`${node.metadata?.name} does not tell where its volumes are`);
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const { items: others, metadata: listed } = await client.list(persistentVolumes);
  // A class that has been deleted since must not keep the data from coming back.
  const storageClass = (await client.list(storageClasses)).items.find(
    ({ metadata }) => metadata?.name === classOfClaim(claim),
  ) ?? { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', provisioner: LOCAL_PROVISIONER };
  const own = {
    ...claim,
    metadata: { ...claim.metadata, uid: randomUUID(), resourceVersion: listed.resourceVersion ?? '' },
  };
  const volume =
    beginning.isMirrored === true || images !== undefined
      ? await mirroredAhead(client, { claim: own, storageClass, others }, beginning)
      : localVolume({ claim: own, storageClass, node, disk, others });
  const { [COPY_FROM]: _, [COPY_ASKED]: __, ...kept } = volume.metadata?.annotations ?? {};
  const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name: beginning.reservedFor ?? name };
  return client.create(persistentVolumes, {
    ...volume,
    metadata: { ...volume.metadata, annotations: { ...kept, ...annotations } },
    spec: { ...volume.spec, claimRef },
  });
}

async function mirroredAhead(
  client: ApiClient,
  {
    claim,
    storageClass,
    others,
  }: { claim: PersistentVolumeClaim; storageClass: StorageClass; others: readonly PersistentVolume[] },
  { node, annotations, images }: Beginning,
): Promise<PersistentVolume> {
  const image = images?.[0]?.image;
  if (images !== undefined && image !== undefined) {
    const copies = images.flatMap(({ node: { metadata }, disk }) =>
      disk === undefined
        ? []
        : { board: metadata?.name ?? '', disk: disk.id, path: disk.path, state: 'fresh' as const },
    );
    if (copies.length === 0) throw new Error('the boards that keep the data do not say where: try again');
    const epoch = Number(claim.metadata?.resourceVersion);
    return volumeWith(claim, storageClass, { epoch, content: 'unclean', ...image, copies });
  }
  const { [COPY_FROM]: _, ...own } = claim.metadata?.annotations ?? {};
  const wished = { ...claim, metadata: { ...claim.metadata, annotations: { ...own, ...annotations } } };
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const users = await usersOf(client, namespace, name);
  const facts = { nodes: (await client.list(nodes)).items, volumes: others, users, siblings: [], nowMs: Date.now() };
  const volume = mirroredVolume(wished, storageClass, node.metadata?.name, facts);
  if (typeof volume === 'string') throw new Error(volume);
  return volume;
}

/** The pods that name the claim. */
export async function usersOf(client: ApiClient, namespace: string, name: string): Promise<readonly Pod[]> {
  return (await client.list(pods, { namespace })).items.filter((pod) => [...claimNamesOf(pod).values()].includes(name));
}

/** Deletes a volume that no claim has. */
export async function dropVolume(client: ApiClient, { metadata }: PersistentVolume): Promise<void> {
  await client.delete(persistentVolumes, { namespace: '', name: metadata?.name ?? '' }).catch(ignoring('NotFound'));
}

/**
 * Gives the claim the volume that is reserved for it. A claim of that name with another volume is deleted first, with its pods.
 *
 * @param silentBoard a board that cannot confirm that its pods have ended
 */
export async function takeVolume(client: ApiClient, volume: PersistentVolume, silentBoard?: string): Promise<void> {
  const claim = claimOfVolume(volume);
  if (claim === undefined) throw new Error(`volume ${volume.metadata?.name} is reserved for no claim`);
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const volumeName = volume.metadata?.name ?? '';
  const old = await findObject(client, persistentVolumeClaims, { namespace, name });
  if (old?.spec?.volumeName === volumeName) return;
  if (old !== undefined) await deleteClaim(client, old, silentBoard);
  const made = await client
    .create(persistentVolumeClaims, { ...claim, spec: { ...claim.spec, volumeName } })
    .catch(ignoring('AlreadyExists'));
  if (made !== undefined) return;
  // A StatefulSet or Flux was faster. Its claim gets the volume if that fits, and may lack what the owner had added.
  const { labels, annotations } = claim.metadata ?? {};
  const patch = { type: 'merge', body: { metadata: { labels, annotations } } } as const;
  const other = await client.patch(persistentVolumeClaims, { namespace, name }, patch);
  if ((other.spec?.volumeName || findVolume(other, [volume])?.metadata?.name) !== volumeName)
    throw new Error(
      `somebody made a claim ${name} meanwhile that does not fit its data: that waits in volume ${volumeName}`,
    );
}

/** Deletes a claim and the pods that hold it, and waits until it is gone. */
export async function deleteClaim(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  silentBoard?: string,
): Promise<void> {
  const { namespace = '', name = '', uid = '' } = claim.metadata ?? {};
  const users = (await usersOf(client, namespace, name)).filter((pod) => Boolean(pod.spec?.nodeName));
  await client
    .delete(persistentVolumeClaims, { namespace, name }, { preconditions: { uid } })
    .catch(ignoring('NotFound'));
  for (const { metadata, spec } of users) {
    const options = {
      preconditions: { uid: metadata?.uid ?? '' },
      ...(spec?.nodeName === silentBoard ? { gracePeriodSeconds: 0 } : {}),
    };
    await client
      .delete(pods, { namespace, name: metadata?.name ?? '' }, options)
      .catch(ignoring('NotFound', 'Conflict'));
  }
  for (
    let waitedMs = 0;
    (await findObject(client, persistentVolumeClaims, { namespace, name }))?.metadata?.uid === uid;
    waitedMs += LOOK_MS
  ) {
    if (waitedMs >= GONE_MS)
      throw new Error(`claim ${name} is still used: see kubectl describe pvc ${name} --namespace ${namespace}`);
    await sleep(LOOK_MS);
  }
}
