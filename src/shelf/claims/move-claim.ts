import { setTimeout as sleep } from 'node:timers/promises';
import { isConditionTrue } from '../../api/condition.ts';
import { copyReportOf } from '../../api/copy-reports.ts';
import { homeOf, whyNotCopied } from '../../api/local-volume-plan.ts';
import { isMirrored } from '../../api/mirror-record.ts';
import type { PersistentVolume } from '../../api/objects.ts';
import { volumeAheadOf } from '../../api/remembered-claim.ts';
import { isReason } from '../../api/status.ts';
import { COPY_FROM } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';
import { callBoard } from '../call-board.ts';
import type { Progress } from '../progress.ts';
import { copyAndWait } from './claim-copies.ts';
import { readClaimPlace } from './claim-list.ts';
import { whyPodsStay, withPodsStopped } from './claim-pods.ts';
import { chooseBoard } from './free-claim.ts';
import { moveMirrored } from './move-mirrored.ts';
import { dropVolume, makeVolumeAhead, takeVolume } from './volume-ahead.ts';

interface MoveOptions {
  readonly namespace: string;
  readonly to?: string | undefined;
  /** For a mirrored claim: the board whose copy goes. */
  readonly from?: string | undefined;
  readonly progress: Progress;
}

const LOOK_MS = 500;

/**
 * Moves a claim's data to another board by way of a copy. Its pods stop meanwhile: the board is cordoned, so that they wait.
 * The old folder is given up only when the new one is whole, and stays in the trash for three days.
 */
export async function moveClaim(
  client: ApiClient,
  name: string,
  { namespace, to, from, progress }: MoveOptions,
): Promise<string> {
  const begun = volumeAheadOf((await client.list(persistentVolumes)).items, { namespace, name });
  const place = await readClaimPlace(client, namespace, name).catch((error: unknown) => {
    if (begun === undefined || !isReason(error, 'NotFound')) throw error;
  });
  if (place === undefined) {
    if (begun !== undefined) await takeVolume(client, begun);
    return `claim ${name} is on ${begun && homeOf(begun)}`;
  }
  const { claim, volume, home = '', isUp } = place;
  if (volume === undefined) throw new Error(`claim ${name} has no volume yet: it gets one with its first pod`);
  if (isMirrored(volume)) return moveMirrored(client, claim, { to, from, progress });
  if (from !== undefined && from !== home) throw new Error(`claim ${name} is on ${home}, not on ${from}`);
  if (home === to) return `claim ${name} is on ${to}`;
  const why = whyNotCopied(volume) ?? (await whyPodsStay(client, namespace, name));
  if (why !== undefined) throw new Error(why);
  if (!isUp) throw new Error(`${home} is silent: bramble claim free ${name} --from-copy goes on with the last copy`);
  // Pods may have run since an interrupted move made its copy, so that one is not used.
  if (begun !== undefined) await dropVolume(client, begun);
  const node = await chooseBoard(client, claim, { to, except: home });
  await withPodsStopped(client, { namespace, name, boards: [home], progress }, async () => {
    const copy = await progress.stage(`copy ${name}`, async () =>
      copyAndWait(client, namespace, name, { isStrict: true }),
    );
    const fresh = await client.get(persistentVolumeClaims, namespace, name);
    const ahead = await makeVolumeAhead(client, fresh, { node, annotations: { [COPY_FROM]: copy } });
    await progress
      .stage(`fill ${name} on ${node.metadata?.name}`, async () => untilFilled(client, ahead))
      .catch(async (error: unknown) => {
        await dropVolume(client, ahead);
        throw error;
      });
    await takeVolume(client, ahead);
  });
  return `claim ${name} is on ${node.metadata?.name}`;
}

/** Waits until the volume's board has its folder whole. @throws Error with the board's reason */
async function untilFilled(client: ApiClient, volume: PersistentVolume): Promise<void> {
  const [board = '', name = ''] = [homeOf(volume), volume.metadata?.name];
  while (!(await callBoard<boolean>(client, board, { name: 'has-folder', body: { volume: name } }))) {
    const node = await client.get(nodes, '', board);
    const why = isConditionTrue(node, 'Ready') ? copyReportOf(node, name).noFolder : 'it has fallen silent';
    if (why !== undefined) throw new Error(`${board} has not got the data: ${why}`);
    await sleep(LOOK_MS);
  }
}
