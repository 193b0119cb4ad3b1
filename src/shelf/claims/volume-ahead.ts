import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { localVolume } from '../../api/local-volume-plan.ts';
import { LOCAL_PROVISIONER, NODE_DISK, parseVolumeDisk, type VolumeDisk } from '../../api/local-volume.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf, claimNamesOf, classOfClaim, PROVISIONED_BY } from '../../api/persistent-volume.ts';
import { claimOfVolume } from '../../api/remembered-claim.ts';
import { ignoring } from '../../api/status.ts';
import { COPY_ASKED, COPY_FROM } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { findObject } from '../../client/find-object.ts';
import { persistentVolumeClaims, persistentVolumes, pods, storageClasses } from '../../client/resources.ts';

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
}

const GONE_MS = 300_000;
const LOOK_MS = 250;

/** Makes the volume of a claim that is yet to come: whoever makes the claim, we or a StatefulSet, gets this one and no empty one. */
export async function makeVolumeAhead(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  { node, disk = parseVolumeDisk(annotationOf(node, NODE_DISK)), annotations }: Beginning,
): Promise<PersistentVolume> {
  if (disk === undefined) throw new Error(`${node.metadata?.name} does not tell where its volumes are`);
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const others = (await client.list(persistentVolumes)).items;
  // A class that has been deleted since must not keep the data from coming back.
  const storageClass = (await client.list(storageClasses)).items.find(
    ({ metadata }) => metadata?.name === classOfClaim(claim),
  ) ?? { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', provisioner: LOCAL_PROVISIONER };
  const own = { ...claim, metadata: { ...claim.metadata, uid: randomUUID() } };
  const volume = localVolume({ claim: own, storageClass, node, disk, others });
  const { [COPY_FROM]: _, [COPY_ASKED]: __, ...kept } = volume.metadata?.annotations ?? {};
  return client.create(persistentVolumes, {
    ...volume,
    metadata: { ...volume.metadata, annotations: { ...kept, ...annotations } },
    spec: { ...volume.spec, claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name } },
  });
}

/** The volume that an interrupted command has made ahead for the claim. */
export function volumeAheadOf(
  volumes: readonly PersistentVolume[],
  { namespace, name }: { readonly namespace: string; readonly name: string },
): PersistentVolume | undefined {
  return volumes.find((volume) => {
    const { claimRef } = volume.spec ?? {};
    const isReserved = claimRef?.namespace === namespace && claimRef.name === name && !claimRef.uid;
    return isReserved && !isDeleting(volume) && annotationOf(volume, PROVISIONED_BY) === LOCAL_PROVISIONER;
  });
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
  // A StatefulSet may have been faster.
  await client
    .create(persistentVolumeClaims, { ...claim, spec: { ...claim.spec, volumeName } })
    .catch(ignoring('AlreadyExists'));
}

/** Deletes a claim and the pods that hold it, and waits until it is gone. */
export async function deleteClaim(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  silentBoard?: string,
): Promise<void> {
  const { namespace = '', name = '', uid = '' } = claim.metadata ?? {};
  const users = (await client.list(pods, { namespace })).items.filter(
    (pod) => Boolean(pod.spec?.nodeName) && [...claimNamesOf(pod).values()].includes(name),
  );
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
