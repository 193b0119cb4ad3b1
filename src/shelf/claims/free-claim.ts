import { isConditionTrue } from '../../api/condition.ts';
import { homeOf, isClosedToPods, isDiskLost, roomiest } from '../../api/local-volume-plan.ts';
import { FOLDER_FINALIZER, NODE_DISK, parseVolumeDisk } from '../../api/local-volume.ts';
import type { MirrorCopy, MirrorRecord } from '../../api/mirror-record.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';
import { annotationOf, requestedSize } from '../../api/persistent-volume.ts';
import { parseUnits } from '../../api/quantity.ts';
import { ownMarks, volumeAheadOf } from '../../api/remembered-claim.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { COPY_FROM } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { readMirror } from '../../client/read-mirror.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';
import { listClaimCopies } from './claim-copies.ts';
import { readClaimPlace } from './claim-list.ts';
import { deleteClaim, makeVolumeAhead, takeVolume } from './volume-ahead.ts';

interface FreeOptions {
  readonly namespace: string;
  readonly fromCopy?: boolean;
  readonly to?: string | undefined;
}

/** Makes a claim anew whose board or disk is gone: empty, or with its last copy. */
export async function freeClaim(client: ApiClient, name: string, options: FreeOptions): Promise<string> {
  const { namespace, fromCopy, to } = options;
  const begun = volumeAheadOf((await client.list(persistentVolumes)).items, { namespace, name });
  const place = await readClaimPlace(client, namespace, name).catch((error: unknown) => {
    if (begun === undefined || !isReason(error, 'NotFound')) throw error;
  });
  if (place === undefined || begun !== undefined) {
    if (begun !== undefined) await takeVolume(client, begun, place?.isUp === true ? undefined : place?.home);
    return `claim ${name} has the volume that an earlier command made for it, on ${begun && homeOf(begun)}`;
  }
  const { claim, volume, home, node, isUp } = place;
  if (volume === undefined) return `claim ${name} has no volume: nothing is to be given up`;
  if (place.mirror !== undefined) return freeMirrored(client, claim, options);
  if (home === undefined) throw new Error(`the volume of claim ${name} is not on one board: nothing is lost`);
  if (isUp && !isDiskLost(volume, node))
    throw new Error(
      `${home}, which has the data of claim ${name}, is up: nothing is lost. To delete the data: kubectl delete pvc ${name}`,
    );
  const silentBoard = isUp ? undefined : home;
  const start =
    fromCopy === true
      ? await beginWithCopy(client, claim, { to, silentBoard })
      : await beginEmpty(client, claim, silentBoard);
  if (!isUp)
    return `claim ${name} begins ${start}. Should ${home} come back, its data can be had there for three days: bramble claim deleted`;
  await letGo(client, volume);
  return `claim ${name} begins ${start}`;
}

/** Whether the board still has the disk of its copy; undefined when it does not say. One with a new card has its old name. */
function hasDiskOf({ disk }: MirrorCopy, node: Node | undefined): boolean | undefined {
  const has = parseVolumeDisk(node && annotationOf(node, NODE_DISK));
  return has && has.id === disk;
}

/** Whether all boards of a mirrored volume are up with other disks, as after `bramble flash --restore`. */
export function hasLostAllDisks({ copies }: MirrorRecord, all: readonly Node[]): boolean {
  const up = all.filter((node) => isConditionTrue(node, 'Ready'));
  return copies.every(
    (copy) =>
      hasDiskOf(
        copy,
        up.find(({ metadata }) => metadata?.name === copy.board),
      ) === false,
  );
}

/** @throws Error while a running board has a fresh copy */
async function freeMirrored(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  { fromCopy, to }: FreeOptions,
): Promise<string> {
  const { name = '' } = claim.metadata ?? {};
  const seen = await readMirror(client, claim.spec?.volumeName ?? '', Date.now());
  if (seen === undefined) throw new Error(`claim ${name} has no mirrored volume`);
  const up = (await client.list(nodes)).items.filter((node) => isConditionTrue(node, 'Ready'));
  const nodeOf = (board: string | undefined): Node | undefined => up.find(({ metadata }) => metadata?.name === board);
  const kept = seen.record.copies.find(
    (copy) => copy.state === 'fresh' && hasDiskOf(copy, nodeOf(copy.board)) === true,
  );
  if (kept !== undefined)
    throw new Error(
      `${kept.board}, which has a fresh copy of claim ${name}, is up: nothing is lost. To delete the data: kubectl delete pvc ${name}`,
    );
  const writer = seen.record.writer?.board;
  const silentBoard = nodeOf(writer) === undefined ? writer : undefined;
  const start =
    fromCopy === true
      ? await beginWithCopy(client, claim, { to, silentBoard, isMirrored: true })
      : await beginEmpty(client, claim, silentBoard);
  return `claim ${name} begins ${start}. Should a board with a fresh copy come back, that can be had for three days: bramble claim deleted`;
}

/** The board that gets a claim's data: `to`, or the one with the most room. `except` is the board that has it now. @throws Error when none can take it */
export async function chooseBoard(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  { to, except }: { readonly to: string | undefined; readonly except?: string },
): Promise<Node> {
  const boards = (await client.list(nodes)).items.filter(({ metadata }) => metadata?.name !== except);
  const candidates = to === undefined ? boards : boards.filter(({ metadata }) => metadata?.name === to);
  const node = roomiest(candidates, (await client.list(persistentVolumes)).items, parseUnits(requestedSize(claim)));
  // Data that is alive does not move to where its pods could not follow, unless the owner says so.
  if (node !== undefined && to === undefined && except !== undefined && isClosedToPods(node))
    throw new Error(
      `no board that takes pods has room for claim ${claim.metadata?.name}: choose one with bramble claim move --to`,
    );
  if (node !== undefined) return node;
  const size = `${requestedSize(claim)} for claim ${claim.metadata?.name}`;
  if (to === undefined) throw new Error(`no board is up that has room of ${size}`);
  const [named] = candidates;
  if (named === undefined) throw new Error(to === except ? `the data is on ${to} already` : `there is no board ${to}`);
  throw new Error(isConditionTrue(named, 'Ready') ? `${to} has no room of ${size}` : `${to} is silent`);
}

async function beginWithCopy(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  {
    to,
    silentBoard,
    isMirrored = false,
  }: { to: string | undefined; silentBoard: string | undefined; isMirrored?: boolean },
): Promise<string> {
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const node = await chooseBoard(client, claim, { to });
  const copy = (await listClaimCopies(client, namespace, name)).at(-1);
  if (copy === undefined)
    throw new Error(`there is no copy of claim ${name} on the boards that are up: nothing was changed`);
  await takeVolume(
    client,
    await makeVolumeAhead(client, claim, { node, isMirrored, annotations: { [COPY_FROM]: copy.name } }),
    silentBoard,
  );
  return `with its last copy, on ${node.metadata?.name}: ${copy.name} of ${copy.time}`;
}

async function beginEmpty(client: ApiClient, claim: PersistentVolumeClaim, silentBoard?: string): Promise<string> {
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const { labels, annotations: all } = ownMarks(claim);
  const { [COPY_FROM]: _, ...annotations } = all;
  const { volumeName: __, ...spec } = claim.spec ?? {};
  await deleteClaim(client, claim, silentBoard);
  const metadata = { namespace, name, labels, annotations };
  // A StatefulSet may have been faster.
  await client
    .create(persistentVolumeClaims, { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec })
    .catch(ignoring('AlreadyExists'));
  return 'anew';
}

/** A board cannot put away a folder of a disk that it does not have, and would hold the volume for ever. */
async function letGo(client: ApiClient, { metadata }: PersistentVolume): Promise<void> {
  const body = { metadata: { '$deleteFromPrimitiveList/finalizers': [FOLDER_FINALIZER] } };
  await client
    .patch(persistentVolumes, { namespace: '', name: metadata?.name ?? '' }, { type: 'strategic', body })
    .catch(ignoring('NotFound'));
}
