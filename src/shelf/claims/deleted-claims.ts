import { isConditionTrue } from '../../api/condition.ts';
import { NODE_DELETED, parseDeletedVolumes, VOLUME_RESTORED } from '../../api/local-volume.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf } from '../../api/persistent-volume.ts';
import { ignoring } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import { makeVolumeAhead } from './volume-ahead.ts';

/** Deleted volumes whose data is still there, as rows of namespace, claim, size, board and time. */
export async function listDeleted(client: ApiClient): Promise<string[][]> {
  const rows = deletedOn((await client.list(nodes)).items).map(({ node, folder, storage }) => {
    const [namespace = '', name = '', when = ''] = folder.split(/[_@]/);
    return [namespace, name, storage, node.metadata?.name ?? '', when];
  });
  const retained = (await client.list(persistentVolumes)).items.filter(isRetained).map((volume) => {
    const { claimRef, capacity } = volume.spec ?? {};
    const size = String(capacity?.['storage'] ?? '');
    return [claimRef?.namespace ?? '', claimRef?.name ?? '', size, homeOf(volume) ?? '', releasedAt(volume)];
  });
  return [...rows, ...retained];
}

/** Makes a claim anew with the data that it had: in the volume that its class has retained, or in a folder that was put away. */
export async function restoreClaim(
  client: ApiClient,
  name: string,
  { namespace }: { readonly namespace: string },
): Promise<string> {
  const there = await client.list(persistentVolumeClaims, { namespace, fieldSelector: `metadata.name=${name}` });
  if (there.items.length > 0)
    throw new Error(`there is a claim ${name} already: delete it first, its data is kept as well`);
  const [newest] = deletedOn((await client.list(nodes)).items)
    .filter(({ folder }) => folder.startsWith(`${namespace}_${name}@`) || folder.startsWith(`${namespace}_${name}_`))
    .toSorted((a, b) => (b.folder.split('@')[1] ?? '').localeCompare(a.folder.split('@')[1] ?? ''));
  const [retained] = (await client.list(persistentVolumes)).items
    .filter((volume) => isRetained(volume) && isOf(volume, namespace, name))
    .toSorted((a, b) => releasedAt(b).localeCompare(releasedAt(a)));
  if (retained !== undefined && releasedAt(retained) >= (newest?.folder.split('@')[1] ?? ''))
    return takeRetained(client, retained);
  if (newest === undefined) throw new Error(`no deleted data of a claim ${name} in namespace ${namespace} is left`);
  const { node, folder, storage } = newest;
  const home = node.metadata?.name ?? '';
  if (!isConditionTrue(node, 'Ready')) throw new Error(`the data of claim ${name} is on ${home}, which is silent`);
  const claim: PersistentVolumeClaim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name },
    // Nobody knows the size of a folder that has had no claim for long.
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'local',
      resources: { requests: { storage: storage === '0' ? '1Gi' : storage } },
    },
  };
  const volumeName = await makeVolumeAhead(client, claim, node, { [VOLUME_RESTORED]: folder });
  await client
    .create(persistentVolumeClaims, { ...claim, spec: { ...claim.spec, volumeName } })
    .catch(ignoring('AlreadyExists'));
  return `claim ${name} has its data of ${folder.split('@')[1]} again, on ${home}`;
}

/** Whether a claim had it that was deleted, and its class keeps it. */
function isRetained({ metadata, status }: PersistentVolume): boolean {
  return status?.phase === 'Released' && metadata?.deletionTimestamp === undefined;
}

function isOf({ spec }: PersistentVolume, namespace: string, name: string): boolean {
  return spec?.claimRef?.namespace === namespace && spec.claimRef.name === name;
}

/** RFC 3339; empty when the volume does not tell. */
function releasedAt({ status }: PersistentVolume): string {
  return status?.lastPhaseTransitionTime ?? '';
}

/** Makes the claim that the volume had, and lets the volume go to that one and no other. */
async function takeRetained(client: ApiClient, volume: PersistentVolume): Promise<string> {
  const { accessModes = [], capacity, claimRef, storageClassName = '', volumeMode = 'Filesystem' } = volume.spec ?? {};
  const [volumeName = '', namespace = '', name = ''] = [volume.metadata?.name, claimRef?.namespace, claimRef?.name];
  const { resourceVersion } = volume.metadata ?? {};
  const body = { metadata: { resourceVersion }, spec: { claimRef: { uid: null, resourceVersion: null } } };
  await client.patch(persistentVolumes, { namespace: '', name: volumeName }, { type: 'merge', body });
  const resources = { requests: { storage: capacity?.['storage'] ?? 0 } };
  await client.create(persistentVolumeClaims, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name },
    spec: { accessModes, storageClassName, volumeMode, volumeName, resources },
  });
  return `claim ${name} has its volume ${volumeName} again`;
}

interface Deleted {
  readonly node: Node;
  readonly folder: string;
  readonly storage: string;
}

function deletedOn(all: readonly Node[]): readonly Deleted[] {
  return all.flatMap((node) => parseDeletedVolumes(annotationOf(node, NODE_DELETED)).map((one) => ({ node, ...one })));
}
