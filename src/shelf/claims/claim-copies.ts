import { setTimeout as sleep } from 'node:timers/promises';
import { isConditionTrue } from '../../api/condition.ts';
import { copyReportOf, NODE_COPY_REPORTS } from '../../api/copy-reports.ts';
import { whyNotCopied } from '../../api/local-volume-plan.ts';
import { rfc3339 } from '../../api/time.ts';
import { COPY_ASKED } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumeClaims } from '../../client/resources.ts';
import { callControlBoard } from '../call-board.ts';
import { readClaimPlace } from './claim-list.ts';

/** One copy of a claim. */
export interface ClaimCopy {
  /** `photos@3f2a91bc`, as `bramble/copy-from` takes it. */
  readonly name: string;
  /** RFC 3339. */
  readonly time: string;
  readonly place: string;
}

const LOOK_MS = 500;

/** Has the claim's board make a copy now. @throws Error when none would come of it */
export async function copyClaim(
  client: ApiClient,
  name: string,
  { namespace, wait }: { readonly namespace: string; readonly wait?: boolean },
): Promise<string> {
  if (wait === true) return `copied as ${await copyAndWait(client, namespace, name)}`;
  await askForCopy(client, namespace, name);
  return `claim ${name} is copied within a minute: kubectl describe pvc ${name} --namespace ${namespace}`;
}

/**
 * Has a copy made, and waits for it.
 *
 * @param isStrict whether a copy with a warning, such as one that lacks files, counts as none
 * @returns its name
 * @throws Error with the board's reason
 */
export async function copyAndWait(
  client: ApiClient,
  namespace: string,
  name: string,
  { isStrict = false } = {},
): Promise<string> {
  const { board, volumeName } = await askForCopy(client, namespace, name);
  for (;;) {
    const node = await client.get(nodes, '', board);
    // Somebody may have asked again meanwhile: the answer to that is as good.
    const { annotations } = (await client.get(persistentVolumeClaims, namespace, name)).metadata ?? {};
    const {
      asked,
      id = '',
      warning,
      failure = isStrict ? warning : undefined,
      noFolder,
    } = copyReportOf(node, volumeName);
    const isAnswered = asked === annotations?.[COPY_ASKED];
    if (isAnswered && failure === undefined) return `${name}@${id.slice(0, 8)}`;
    const why = isAnswered ? failure : isConditionTrue(node, 'Ready') ? noFolder : `${board} has fallen silent`;
    if (why !== undefined) throw new Error(`claim ${name} was not copied: ${why}`);
    if (node.metadata?.annotations?.[NODE_COPY_REPORTS] === undefined)
      throw new Error(`${board} runs an older release, which does not say when a copy is made`);
    await sleep(LOOK_MS);
  }
}

/** The claim's copies, wherever they are, oldest first. The claim itself may be gone. */
export async function listClaimCopies(client: ApiClient, namespace: string, claim: string): Promise<ClaimCopy[]> {
  const call = { name: 'copies', body: { namespace, claim } };
  const found = await callControlBoard<readonly { id: string; time: string; place: string }[]>(client, call);
  return found.map(({ id, time, place }) => ({
    name: `${claim}@${id.slice(0, 8)}`,
    time: rfc3339(Date.parse(time)),
    place,
  }));
}

async function askForCopy(
  client: ApiClient,
  namespace: string,
  name: string,
): Promise<{ board: string; volumeName: string }> {
  const { claim, volume, home = '', node } = await readClaimPlace(client, namespace, name);
  if (volume === undefined) throw new Error(`claim ${name} has no volume yet: it gets one with its first pod`);
  const why = whyNotCopied(volume);
  if (why !== undefined) throw new Error(why);
  if (node === undefined || !isConditionTrue(node, 'Ready'))
    throw new Error(`the data of claim ${name} is on ${home}, which is silent`);
  const body = { metadata: { annotations: { [COPY_ASKED]: new Date().toISOString() } } };
  await client.patch(persistentVolumeClaims, { namespace, name }, { type: 'merge', body });
  return { board: home, volumeName: claim.spec?.volumeName ?? '' };
}
