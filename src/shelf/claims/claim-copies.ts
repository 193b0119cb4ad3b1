import { setTimeout as sleep } from 'node:timers/promises';
import { NODE_COPY_REPORTS } from '../../api/copy-reports.ts';
import { whyNotCopied } from '../../api/local-volume-plan.ts';
import { boardsWith } from '../../api/mirror-record.ts';
import { annotationOf } from '../../api/persistent-volume.ts';
import { rfc3339 } from '../../api/time.ts';
import { COPY_ASKED } from '../../api/volume-copies.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { persistentVolumeClaims } from '../../client/resources.ts';
import { callControlBoard } from '../call-board.ts';
import { readClaimPlace } from './claim-list.ts';
import type { ClaimPlace } from './claim-place.ts';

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
  await askForCopy(client, namespace, name);
  for (;;) {
    const place = await readClaimPlace(client, namespace, name);
    const { asked, id = '', warning, failure = isStrict ? warning : undefined, noFolder } = place.backup;
    // Somebody may have asked again meanwhile: the answer to that is as good.
    const isAnswered = asked === annotationOf(place.claim, COPY_ASKED);
    if (isAnswered && failure === undefined) return `${name}@${id.slice(0, 8)}`;
    const silent = silentBoards(place);
    const why = isAnswered ? failure : silent === undefined ? noFolder : `${silent} has fallen silent`;
    if (why !== undefined) throw new Error(`claim ${name} was not copied: ${why}`);
    if (place.node !== undefined && annotationOf(place.node, NODE_COPY_REPORTS) === undefined)
      throw new Error(`${place.home} runs an older release, which does not say when a copy is made`);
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

async function askForCopy(client: ApiClient, namespace: string, name: string): Promise<void> {
  const place = await readClaimPlace(client, namespace, name);
  if (place.volume === undefined) throw new Error(`claim ${name} has no volume yet: it gets one with its first pod`);
  const why = whyNotCopied(place.volume);
  if (why !== undefined) throw new Error(why);
  const silent = silentBoards(place);
  if (silent !== undefined) throw new Error(`the data of claim ${name} is on ${silent}, which is silent`);
  const body = { metadata: { annotations: { [COPY_ASKED]: new Date().toISOString() } } };
  await client.patch(persistentVolumeClaims, { namespace, name }, { type: 'merge', body });
}

/** The boards that have the data, if none of them is up. */
function silentBoards({ home = '', isUp, mirror }: ClaimPlace): string | undefined {
  if (mirror === undefined) return isUp ? undefined : home;
  return mirror.usable.length > 0 ? undefined : boardsWith(mirror.record, 'fresh').join(' and ');
}
