import { LOCAL_PROVISIONER } from '../../api/local-volume.ts';
import { freeOn, whyNotCopied } from '../../api/local-volume-plan.ts';
import { copyBoards, isMirrored, MIRROR_PROVISIONER } from '../../api/mirror-record.ts';
import type { PersistentVolume, PersistentVolumeClaim, StorageClass } from '../../api/objects.ts';
import { classOfClaim, CONVERTING, requestedSize } from '../../api/persistent-volume.ts';
import { isPodTerminal } from '../../api/pod-facts.ts';
import { parseUnits } from '../../api/quantity.ts';
import { volumeAheadOf } from '../../api/remembered-claim.ts';
import { isReason } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumes, storageClasses } from '../../client/resources.ts';
import { callBoard } from '../call-board.ts';
import type { Progress } from '../progress.ts';
import { readClaimPlace } from './claim-list.ts';
import { whyPodsStay, withPodsStopped } from './claim-pods.ts';
import { dropVolume, makeVolumeAhead, takeVolume, usersOf } from './volume-ahead.ts';

interface ConvertOptions {
  readonly namespace: string;
  /** A class of `local.bramble` or `mirrored.bramble`. */
  readonly to?: string | undefined;
  readonly progress: Progress;
}

/**
 * Gives a claim a volume of another class, on the board that has its data. The files are copied while the pods run, and what has
 * changed since while they are stopped. The old volume stays in the trash for three days.
 */
export async function convertClaim(client: ApiClient, name: string, options: ConvertOptions): Promise<string> {
  const { namespace, to = '', progress } = options;
  const storageClass = await findClass(client, to);
  const { items: volumes } = await client.list(persistentVolumes);
  const begun = volumeAheadOf(volumes, { namespace, name });
  const place = await readClaimPlace(client, namespace, name).catch((error: unknown) => {
    if (begun === undefined || !isReason(error, 'NotFound')) throw error;
  });
  if (place === undefined) {
    if (begun !== undefined) await takeVolume(client, begun);
    return `claim ${name} has the volume that an earlier command made for it`;
  }
  const { claim, volume, home, isUp, mirror } = place;
  if (volume === undefined)
    throw new Error(`claim ${name} has no volume yet: delete it, and make it with the class ${to}`);
  if (volume.spec?.storageClassName === to) return `claim ${name} is of the class ${to}`;
  const why = whyNotCopied(volume) ?? (await whyPodsStay(client, namespace, name));
  if (why !== undefined) throw new Error(why);
  const boards = mirror?.usable ?? (isUp && home !== undefined ? [home] : []);
  const board = boards.find((one) => one === (mirror?.record.writer?.board ?? one));
  if (board === undefined) throw new Error(`the board that has the data of claim ${name} is silent`);
  // Pods may have run since an interrupted command filled its volume.
  const reservedFor = `${name.slice(0, 253 - CONVERTING.length)}${CONVERTING}`;
  const left = [begun, volumeAheadOf(volumes, { namespace, name: reservedFor })].filter((one) => one !== undefined);
  for (const one of left) await dropVolume(client, one);
  const others = volumes.filter((one) => !left.includes(one));
  const ahead = await makeTarget(client, claim, { board, storageClass, reservedFor, others });
  const body = { from: volume.metadata?.name ?? '', to: ahead.metadata?.name ?? '' };
  let isWhole = false;
  try {
    const since = await progress.stage(`copy ${name} on ${board}`, async () =>
      callBoard<number>(client, board, { name: 'copy-over', body }),
    );
    await withPodsStopped(client, { namespace, name, boards, progress }, async () => {
      await mustBeUnused(client, namespace, name);
      await progress.stage('copy what has changed', async () =>
        callBoard(client, board, { name: 'copy-over', body: { ...body, since: String(since) } }),
      );
      await mustBeUnused(client, namespace, name);
      const patch = { type: 'merge', body: { spec: { claimRef: { name } } } } as const;
      const whole = await client.patch(persistentVolumes, { namespace: '', name: body.to }, patch);
      isWhole = true;
      await takeVolume(client, whole);
    });
  } finally {
    if (!isWhole) await dropVolume(client, ahead);
  }
  const where = isMirrored(ahead) ? copyBoards(ahead).join(' and ') : board;
  return `claim ${name} is of the class ${to}, on ${where}. Where its manifest names the class ${classOfClaim(claim)}, change that too`;
}

async function findClass(client: ApiClient, name: string): Promise<StorageClass> {
  const ours = (await client.list(storageClasses)).items.filter(
    ({ provisioner }) => provisioner === LOCAL_PROVISIONER || provisioner === MIRROR_PROVISIONER,
  );
  const found = ours.find(({ metadata }) => metadata?.name === name);
  if (found !== undefined) return found;
  throw new Error(`--to must be ${ours.map(({ metadata }) => metadata?.name).join(' or ')}: got "${name}"`);
}

async function makeTarget(
  client: ApiClient,
  claim: PersistentVolumeClaim,
  facts: { board: string; storageClass: StorageClass; reservedFor: string; others: readonly PersistentVolume[] },
): Promise<PersistentVolume> {
  const { board, storageClass, reservedFor, others } = facts;
  const node = await client.get(nodes, '', board);
  if (freeOn(node, others) < parseUnits(requestedSize(claim)))
    throw new Error(`${board} needs ${requestedSize(claim)} more of room, to hold both volumes for a while`);
  const converted = { ...claim, spec: { ...claim.spec, storageClassName: storageClass.metadata?.name ?? '' } };
  const kind = { isMirrored: storageClass.provisioner === MIRROR_PROVISIONER };
  return makeVolumeAhead(client, converted, { node, annotations: {}, reservedFor, ...kind });
}

/** A pod that names its node, or tolerates a cordon, comes back at once. */
async function mustBeUnused(client: ApiClient, namespace: string, name: string): Promise<void> {
  const user = (await usersOf(client, namespace, name)).find((pod) => pod.spec?.nodeName && !isPodTerminal(pod));
  if (user !== undefined)
    throw new Error(
      `pod ${user.metadata?.name} starts on a cordoned board: scale its app to 0 first. Nothing was changed`,
    );
}
