import { isConditionTrue } from '../../api/condition.ts';
import { boardsWith, copyOn, withRecord } from '../../api/mirror-record.ts';
import { acceptLoss, isInDoubt } from '../../api/mirror-rules.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { readMirror } from '../../client/read-mirror.ts';
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';

/**
 * Makes an old copy of a mirrored claim the one that counts. Refuses while nothing has to be lost.
 * @returns what was done, for people @throws Error that says why not
 */
export async function acceptClaimLoss(
  client: ApiClient,
  name: string,
  { namespace, board = '' }: { readonly namespace: string; readonly board?: string },
): Promise<string> {
  const claim = await client.get(persistentVolumeClaims, namespace, name);
  const seen = await readMirror(client, claim.spec?.volumeName ?? '', Date.now());
  if (seen === undefined) throw new Error(`claim ${name} has no mirrored volume`);
  const { items } = await client.list(nodes);
  const running = items.filter((node) => isConditionTrue(node, 'Ready')).map(({ metadata }) => metadata?.name);
  if (!isInDoubt(seen)) {
    const usable = boardsWith(seen.record, 'fresh').find((one) => running.includes(one));
    if (usable !== undefined) throw new Error(`nothing has to be lost: ${usable} is running and has a fresh copy`);
    if (seen.record.content === 'blank') throw new Error(`nothing has to be lost: claim ${name} has no data yet`);
  }
  const record = acceptLoss(seen, board);
  if (typeof record === 'string') throw new Error(record);
  if (!running.includes(board)) throw new Error(`${board} is not Ready: its copy could not be used`);
  await client.update(persistentVolumes, withRecord(seen.volume, record));
  const since = isInDoubt(seen) ? undefined : copyOn(seen.record, board)?.staleSince;
  const age = since === undefined ? '' : `, as it was at ${since}`;
  return `claim ${name} goes on with the copy on ${board}${age}. Other copies are overwritten when their boards return.`;
}
