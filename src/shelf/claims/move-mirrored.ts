import { setTimeout as sleep } from 'node:timers/promises';
import { isConditionTrue } from '../../api/condition.ts';
import { homeOf } from '../../api/local-volume-plan.ts';
import {
  boardsWith,
  copyLabel,
  copyOn,
  isMirrored,
  isUsableOn,
  leaving,
  type MirrorRecord,
  recordOf,
} from '../../api/mirror-record.ts';
import { place } from '../../api/mirror-rules.ts';
import { type MirrorFacts, spotsFor } from '../../api/mirror-volume-plan.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../api/objects.ts';
import { claimNamesOf, sizeOf } from '../../api/persistent-volume.ts';
import { mayRunOn } from '../../api/placement-rules.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { parseUnits } from '../../api/quantity.ts';
import { untoleratedTaint } from '../../api/toleration.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumes } from '../../client/resources.ts';
import type { Progress } from '../progress.ts';
import { whyPodsStay, withPodsStopped } from './claim-pods.ts';
import { changeRecord, mustReadMirror, untilRecord } from './mirror-changes.ts';
import { usersOf } from './volume-ahead.ts';

interface MoveOptions {
  readonly to: string | undefined;
  readonly from: string | undefined;
  readonly progress: Progress;
}

/** The old boards stay cordoned until the new pods are placed, or for this long. */
const PLACED_MS = 30_000;
const LOOK_MS = 250;

/**
 * Moves one copy of a mirrored claim. The new copy is filled while the pods run; they restart only if it is their copy that goes.
 * A board that has a copy already just gets the pods. Running it again finishes an interrupted move.
 */
export async function moveMirrored(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  options: MoveOptions,
): Promise<string> {
  const { namespace = '', name = '' } = claim.metadata ?? {};
  const volumeName = claim.spec?.volumeName ?? '';
  const { volume, record } = await mustReadMirror(client, volumeName);
  const facts = await factsOf(client, volume);
  const kept = boardsWith(record, 'fresh', 'stale', 'partial');
  const podBoard = facts.users.find((pod) => pod.spec?.nodeName)?.spec?.nodeName;
  const from = options.from ?? podBoard ?? kept[0] ?? '';
  if (!kept.includes(from)) throw new Error(`${from} has no copy of claim ${name}: ${kept.join(' and ')} have`);
  const spots = freeSpots(volume, record, facts);
  const to = options.to ?? spots[0]?.board;
  if (to === undefined) throw new Error(`no other board is up that has room of ${sizeOf(volume)} for claim ${name}`);
  const spot = spots.find(({ board }) => board === to);
  const node = facts.nodes.find(({ metadata }) => metadata?.name === to);
  if (node === undefined) throw new Error(`there is no board ${to}`);
  if (!isConditionTrue(node, 'Ready')) throw new Error(`${to} is silent`);
  if (spot === undefined && !kept.includes(to))
    throw new Error(`${to} has no room of ${sizeOf(volume)} for claim ${name}`);
  const arePodsMoved = podBoard === from && to !== from;
  if (arePodsMoved) {
    const why = await whyPodsStay(client, namespace, name);
    if (why !== undefined) throw new Error(why);
    const pinned = facts.siblings.find((other) => homeOf(other) !== undefined)?.spec?.claimRef?.name;
    if (pinned !== undefined) throw new Error(`its pod cannot leave ${from}: claim ${pinned} is only there`);
    if (
      !facts.users.every(
        (pod) => mayRunOn(pod, [], node) && !untoleratedTaint(node.spec?.taints, pod.spec?.tolerations),
      )
    )
      throw new Error(`the pods of claim ${name} may not run on ${to}: see its taints and their affinity`);
  }
  if (spot !== undefined) {
    const copy = { ...spot, isChosen: true as const };
    await changeRecord(client, volumeName, (seen) => place({ ...seen, record: leaving(seen.record, from) }, copy));
  }
  await options.progress.stage(`fill ${name} on ${to}`, async () =>
    untilRecord(client, volumeName, { isSo: (now) => copyOn(now, to)?.state === 'fresh', needs: [to] }),
  );
  if (arePodsMoved) {
    // A pod with further mirrored claims goes to a board that has them all.
    const canFollow = facts.siblings.every((other) => !isMirrored(other) || isUsableOn(other, to));
    const boards = canFollow ? kept.filter((board) => board !== to) : [from];
    await withPodsStopped(client, { namespace, name, boards, progress: options.progress }, async () =>
      untilPlaced(client, namespace, name),
    );
  }
  const now = (await mustReadMirror(client, volumeName)).record;
  const staying = boardsWith(now, 'fresh').filter((board) => copyOn(now, board)?.isLeaving !== true);
  return `claim ${name} is on ${staying.join(' and ')}`;
}

/** Before a board is removed: gives each of its mirrored copies a successor, where another board has room, and waits for them. */
export async function replaceCopiesOn(client: ApiClient, board: string, progress: Progress): Promise<void> {
  for (const volume of (await client.list(persistentVolumes, { labelSelector: copyLabel(board) })).items) {
    const [record, name = '', claim] = [recordOf(volume), volume.metadata?.name, volume.spec?.claimRef];
    if (record === undefined || copyOn(record, board)?.state !== 'fresh' || volume.status?.phase !== 'Bound') continue;
    const [spot] = freeSpots(volume, record, await factsOf(client, volume));
    const others = boardsWith(record, 'fresh', 'stale', 'partial').length - 1;
    if (spot === undefined || others >= record.wanted) continue;
    await changeRecord(client, name, (seen) => place({ ...seen, record: leaving(seen.record, board) }, spot));
    await progress.stage(`fill ${claim?.namespace}/${claim?.name} on ${spot.board}`, async () =>
      untilRecord(client, name, { isSo: (now) => copyOn(now, spot.board)?.state === 'fresh', needs: [spot.board] }),
    );
  }
}

function freeSpots(volume: PersistentVolume, record: MirrorRecord, facts: MirrorFacts): ReturnType<typeof spotsFor> {
  return spotsFor(parseUnits(sizeOf(volume)), facts).filter(({ board }) => copyOn(record, board) === undefined);
}

async function factsOf(client: ApiClient, volume: PersistentVolume): Promise<MirrorFacts> {
  const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
  const users = (await usersOf(client, namespace, name)).filter((pod) => !isPodTerminal(pod));
  const { items: volumes } = await client.list(persistentVolumes);
  const others = new Set(users.flatMap((pod) => [...claimNamesOf(pod).values()]).filter((other) => other !== name));
  const siblings = volumes.filter(
    ({ spec, status }) =>
      status?.phase === 'Bound' && spec?.claimRef?.namespace === namespace && others.has(spec.claimRef.name ?? ''),
  );
  return { nodes: (await client.list(nodes)).items, volumes, users, siblings, nowMs: Date.now() };
}

async function untilPlaced(client: ApiClient, namespace: string, name: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < PLACED_MS; waitedMs += LOOK_MS) {
    const users = (await usersOf(client, namespace, name)).filter((pod) => !isPodTerminal(pod));
    if (users.length > 0 && users.every(({ spec }) => spec?.nodeName)) return;
    await sleep(LOOK_MS);
  }
}
