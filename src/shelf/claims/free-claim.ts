import { isConditionTrue } from '../../api/condition.ts';
import type { Node, PersistentVolumeClaim, Pod } from '../../api/objects.ts';
import { claimNamesOf, requestedSize } from '../../api/persistent-volume.ts';
import { parseUnits } from '../../api/quantity.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { COPY_FROM } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, pods } from '../../client/resources.ts';
import { roomiest } from '../../api/local-volume-plan.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import { makeVolumeAhead } from './volume-ahead.ts';

/** Binders and provisioners wrote these on the claim; a new one gets its own. */
const NOT_TAKEN_ALONG = /^(pv|volume(\.beta)?)\.kubernetes\.io\//;
const GONE_LOOKS = 120;

/** Makes the claim anew, and ends pods that hold the old one on a board that cannot say they have ended. */
export async function freeClaim(
  client: ApiClient,
  name: string,
  { namespace, fromCopy, to }: { readonly namespace: string; readonly fromCopy?: boolean; readonly to?: string },
): Promise<string> {
  const claim = await client.get(persistentVolumeClaims, namespace, name);
  const volumeName = claim.spec?.volumeName ?? '';
  if (volumeName === '') return `claim ${name} has no volume: nothing is to be given up`;
  const volume = await client.get(persistentVolumes, '', volumeName);
  const home = homeOf(volume);
  const boards = (await client.list(nodes)).items;
  const board = boards.find(({ metadata }) => metadata?.name === home);
  if (home === undefined) throw new Error(`the volume of claim ${name} is not on one board: nothing is lost`);
  if (board !== undefined && isConditionTrue(board, 'Ready'))
    throw new Error(
      `${home}, which has the data of claim ${name}, is up: nothing is lost. To delete the data: kubectl delete pvc ${name}`,
    );
  const { uid = '', labels = {}, annotations = {} } = claim.metadata ?? {};
  const candidates = to === undefined ? boards : boards.filter(({ metadata }) => metadata?.name === to);
  const place = fromCopy === true ? await makeFromCopy(client, claim, candidates) : undefined;
  await client.delete(persistentVolumeClaims, { namespace, name }, { preconditions: { uid } });
  for (const { metadata } of await usersOn(client, claim, home))
    await client
      .delete(pods, { namespace, name: metadata?.name ?? '' }, { gracePeriodSeconds: 0 })
      .catch(ignoring('NotFound'));
  await untilGone(client, claim);
  const { volumeName: _, ...spec } = claim.spec ?? {};
  const kept = Object.entries(annotations).filter(([key]) => key !== COPY_FROM && !NOT_TAKEN_ALONG.test(key));
  const fresh = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name, labels, annotations: Object.fromEntries(kept) },
    spec,
  } as const;
  // A StatefulSet may have been faster.
  await client.create(persistentVolumeClaims, fresh).catch(ignoring('AlreadyExists'));
  return `claim ${name} begins ${place === undefined ? 'anew' : `with its last copy, on ${place}`}. Should ${home} come back, its data can be had there for three days: bramble claim deleted`;
}

/** @returns the board that has the copy's volume */
async function makeFromCopy(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  candidates: readonly Node[],
): Promise<string> {
  const volumes = (await client.list(persistentVolumes)).items;
  const node = roomiest(candidates, volumes, parseUnits(requestedSize(claim)));
  if (node === undefined) throw new Error('no board is up that has room for the copy');
  await makeVolumeAhead(client, claim, node, { [COPY_FROM]: claim.metadata?.name ?? '' });
  return node.metadata?.name ?? '';
}

async function usersOn(client: ApiClient, { metadata }: PersistentVolumeClaim, home: string): Promise<readonly Pod[]> {
  const { namespace = '', name = '' } = metadata ?? {};
  const { items } = await client.list(pods, { namespace, fieldSelector: `spec.nodeName=${home}` });
  return items.filter((pod) => [...claimNamesOf(pod).values()].includes(name));
}

async function untilGone(client: ApiClient, { metadata }: PersistentVolumeClaim): Promise<void> {
  const { namespace = '', name = '', uid = '' } = metadata ?? {};
  for (let look = 0; look < GONE_LOOKS; look += 1) {
    const found = await client.get(persistentVolumeClaims, namespace, name).catch((error: unknown) => {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    });
    if (found === undefined || found.metadata?.uid !== uid) return;
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  throw new Error(`claim ${name} is still used: see kubectl describe pvc ${name} --namespace ${namespace}`);
}
