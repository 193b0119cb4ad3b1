import { dirname } from 'node:path/posix';
import { setTimeout as sleep } from 'node:timers/promises';
import { isConditionTrue } from '../../api/condition.ts';
import { copyReportOf } from '../../api/copy-reports.ts';
import { homeOf, isDiskLost, whyNotCopied } from '../../api/local-volume-plan.ts';
import { NODE_DISK, parseVolumeDisk, VOLUME_DISK, VOLUME_RESTORED } from '../../api/local-volume.ts';
import type { Node, PersistentVolume } from '../../api/objects.ts';
import { annotationOf } from '../../api/persistent-volume.ts';
import { REFILL_FROM } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumes } from '../../client/resources.ts';
import { callBoard } from '../call-board.ts';
import { listClaimCopies } from './claim-copies.ts';
import { freeClaim } from './free-claim.ts';

const LOOK_MS = 1_000;

/** Fills the claims of a board that has a new disk from their last copies, and waits for them. @returns a line for each */
export async function refillClaims(client: ApiClient, board: string, note: (text: string) => void): Promise<string[]> {
  const lines: string[] = [];
  for (const volume of (await client.list(persistentVolumes)).items) {
    if (homeOf(volume) !== board || volume.status?.phase !== 'Bound' || whyNotCopied(volume) !== undefined) continue;
    const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
    note(`${namespace}/${name}`);
    const { node, why } = await untilSettled(client, volume);
    if (why === undefined) lines.push(`Claim ${namespace}/${name} has its data.`);
    else if (!isDiskLost(volume, node)) throw new Error(`claim ${namespace}/${name} has no folder: ${why}`);
    else lines.push(`Claim ${namespace}/${name} ${await refill(client, volume, { node, why })}.`);
  }
  return lines;
}

/** Whether the board's new disk has its volumes where the lost one had: a volume's path cannot change. */
export function canRefillInPlace(volume: PersistentVolume, node: Node | undefined): boolean {
  const disk = parseVolumeDisk(node && annotationOf(node, NODE_DISK));
  return isDiskLost(volume, node) && disk?.path === dirname(volume.spec?.local?.path ?? '');
}

/** Has the board fill the volume on its new disk. Claim, volume and pods stay as they are. @param copy as `photos@3f2a91bc` */
export async function refillInPlace(
  client: ApiClient,
  volume: PersistentVolume,
  node: Node,
  copy: string,
): Promise<void> {
  const disk = parseVolumeDisk(annotationOf(node, NODE_DISK))?.id;
  const annotations = { [VOLUME_DISK]: disk, [REFILL_FROM]: copy, [VOLUME_RESTORED]: null };
  const key = { namespace: '', name: volume.metadata?.name ?? '' };
  await client.patch(persistentVolumes, key, { type: 'merge', body: { metadata: { annotations } } });
}

async function refill(
  client: ApiClient,
  volume: PersistentVolume,
  { node, why }: { node: Node; why: string },
): Promise<string> {
  const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
  const copy = (await listClaimCopies(client, namespace, name)).at(-1);
  if (copy === undefined) return `has no copy. To begin it empty: bramble claim free ${name} --namespace ${namespace}`;
  if (!canRefillInPlace(volume, node)) {
    await freeClaim(client, name, { namespace, fromCopy: true });
    return `is made anew from its copy of ${copy.time}, since the disk is at another place`;
  }
  await refillInPlace(client, volume, node, copy.name);
  const { why: failure } = await untilSettled(client, volume, why);
  if (failure !== undefined) throw new Error(`claim ${namespace}/${name} was not filled: ${failure}`);
  return `has its copy of ${copy.time}`;
}

/** Waits until the board has the folder, or says why not. @param past a reason that no longer holds */
async function untilSettled(
  client: ApiClient,
  volume: PersistentVolume,
  past?: string,
): Promise<{ node: Node; why: string | undefined }> {
  const [board = '', name = ''] = [homeOf(volume), volume.metadata?.name];
  for (;;) {
    // A new board serves calls once it has its certificate.
    const has = await callBoard<boolean>(client, board, { name: 'has-folder', body: { volume: name } }).catch(
      () => undefined,
    );
    const node = await client.get(nodes, '', board);
    const why = has === false ? copyReportOf(node, name).noFolder : undefined;
    if (has === true || (why !== undefined && why !== past)) return { node, why };
    if (!isConditionTrue(node, 'Ready')) throw new Error(`${board} has fallen silent: run the command again`);
    await sleep(LOOK_MS);
  }
}
