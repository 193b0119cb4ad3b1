import { setTimeout as sleep } from 'node:timers/promises';
import { isConditionTrue } from '../../api/condition.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import { type DeletedDetails, FOLDER_FINALIZER, VOLUME_RESTORED } from '../../api/local-volume.ts';
import { copyBoards, isMirrored } from '../../api/mirror-record.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf } from '../../api/persistent-volume.ts';
import { volumeAheadOf } from '../../api/remembered-claim.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';
import { type DeletedClaim, listDeleted } from './deleted-claims.ts';
import { makeVolumeAhead, takeVolume } from './volume-ahead.ts';

interface RestoreOptions {
  readonly namespace: string;
  /** Whether a claim of that name gives way. Its data is kept as that of any deleted claim. */
  readonly replace?: boolean;
}

const PUT_AWAY_MS = 60_000;
const LOOK_MS = 250;

/**
 * Makes a deleted claim anew, as it was and with its data.
 *
 * @param text `album`, or `album@TIME` with the beginning of a time that `bramble claim deleted` shows
 * @throws Error that lists the choices when several hold data
 */
export async function restoreClaim(
  client: ApiClient,
  text: string,
  { namespace, replace }: RestoreOptions,
): Promise<string> {
  const [name = '', time] = text.split('@');
  const there = await client.list(persistentVolumeClaims, { namespace, fieldSelector: `metadata.name=${name}` });
  if (there.items.length > 0 && replace !== true)
    throw new Error(
      `there is a claim ${name} already: --replace deletes it and its pods, and keeps its data for three days`,
    );
  const begun = volumeAheadOf((await client.list(persistentVolumes)).items, { namespace, name });
  if (begun !== undefined) {
    await takeVolume(client, begun);
    const from = annotationOf(begun, VOLUME_RESTORED)?.split('@')[1];
    return `claim ${name} has the volume that an earlier command made for it${from ? `, with its data of ${from}` : ''}`;
  }
  await untilPutAway(client, { namespace, name, uid: there.items[0]?.metadata?.uid });
  const all = await listDeleted(client, { namespace, name });
  if (all.length === 0) throw new Error(`no deleted data of a claim ${name} in namespace ${namespace} is left`);
  const chosen = choose(all, time);
  const { trash, retained, board } = chosen;
  const others =
    all.length > 1 && time === undefined ? `; the ${all.length - 1} other deleted of this name held nothing` : '';
  if (retained !== undefined) {
    await takeVolume(client, await reserve(client, retained));
    return `claim ${name} has its volume ${retained.metadata?.name} again${others}`;
  }
  const images = chosen.images?.filter(({ node }) => isConditionTrue(node, 'Ready'));
  if (trash === undefined || (images === undefined ? !isConditionTrue(trash.node, 'Ready') : images.length === 0))
    throw new Error(`the data of claim ${name} is on ${board}, which is silent`);
  const kept = (images?.[0] ?? trash).claim;
  const claim = kept ?? there.items[0] ?? plainClaim(chosen, trash);
  const beginning = { node: trash.node, disk: trash.disk, annotations: { [VOLUME_RESTORED]: trash.folder } };
  await takeVolume(
    client,
    await makeVolumeAhead(client, claim, images === undefined ? beginning : { ...beginning, images }),
  );
  const unknown = kept === undefined ? '. Its labels and annotations were not kept: apply its manifest again' : '';
  return `claim ${name} has its data of ${chosen.time} again, on ${board}${others}${unknown}`;
}

/** The one that `time` names; without a time, the only one that holds anything. @param all newest first */
function choose(all: readonly DeletedClaim[], time: string | undefined): DeletedClaim {
  const withData = all.filter(({ trash }) => trash?.isEmpty !== true);
  const fitting = time === undefined ? withData : all.filter((one) => one.time.startsWith(time));
  const [chosen] = time === undefined && fitting.length === 0 ? all : fitting;
  if (chosen !== undefined && fitting.length <= 1) return chosen;
  const lines = all.map(({ namespace, name, time: when, board, trash }) => {
    const holds = trash?.isEmpty === true ? ', empty' : trash?.bytes ? `, ${Math.ceil(trash.bytes / 1024)} KiB` : '';
    return `  bramble claim restore ${name}@${when} --namespace ${namespace}   # on ${board || 'no board'}${holds}`;
  });
  const why = chosen === undefined ? `none was deleted at ${time}` : 'several claims of this name were deleted';
  throw new Error([`${why}. Say which one you mean:`, ...lines].join('\n'));
}

/** A claim that was deleted a moment ago is in no trash yet, and an older one would be taken for it. */
async function untilPutAway(
  client: ApiClient,
  { namespace, name, uid }: { readonly namespace: string; readonly name: string; readonly uid: string | undefined },
): Promise<void> {
  const up = (await client.list(nodes)).items.filter((node) => isConditionTrue(node, 'Ready'));
  const isOnItsWay = (volume: PersistentVolume): boolean => {
    const { claimRef, persistentVolumeReclaimPolicy: policy } = volume.spec ?? {};
    if (claimRef?.namespace !== namespace || claimRef.name !== name || !claimRef.uid || claimRef.uid === uid)
      return false;
    const isHeld = volume.metadata?.finalizers?.includes(FOLDER_FINALIZER) === true || isMirrored(volume);
    const boards = [homeOf(volume), ...copyBoards(volume)];
    const isGoing = policy === 'Delete' || isDeleting(volume) || volume.status?.phase !== 'Released';
    return isHeld && isGoing && up.some(({ metadata }) => boards.includes(metadata?.name));
  };
  for (let waitedMs = 0; ; waitedMs += LOOK_MS) {
    const late = (await client.list(persistentVolumes)).items.find(isOnItsWay);
    if (late === undefined) return;
    if (waitedMs >= PUT_AWAY_MS)
      throw new Error(`a volume of claim ${name} is not put away yet: kubectl describe pv ${late.metadata?.name}`);
    await sleep(LOOK_MS);
  }
}

/** For a folder that an older release put away. Nobody knows the size of one that had no volume. */
function plainClaim({ namespace, name }: DeletedClaim, { storage }: DeletedDetails): PersistentVolumeClaim {
  const resources = { requests: { storage: storage === '0' ? '1Gi' : storage } };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name },
    spec: { accessModes: ['ReadWriteOnce'], storageClassName: 'local', resources },
  };
}

/** Lets a retained volume go to a claim of its old claim's name, and to no other. */
async function reserve(client: ApiClient, { metadata }: PersistentVolume): Promise<PersistentVolume> {
  const { name = '', resourceVersion } = metadata ?? {};
  const body = { metadata: { resourceVersion }, spec: { claimRef: { uid: null, resourceVersion: null } } };
  return client.patch(persistentVolumes, { namespace: '', name }, { type: 'merge', body });
}
