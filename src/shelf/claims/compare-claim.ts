import { boardsWith } from '../../api/mirror-record.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { readClaimPlace } from './claim-list.ts';
import { changeRecord, untilRecord } from './mirror-changes.ts';

/** Has the fresh copies of a mirrored claim compared now, and waits for that. @throws Error when they were not */
export async function compareClaim(
  client: ApiClient,
  name: string,
  { namespace }: { readonly namespace: string },
): Promise<string> {
  const { claim, mirror } = await readClaimPlace(client, namespace, name);
  if (mirror === undefined) throw new Error(`claim ${name} has no mirrored volume`);
  const [volume = '', needs] = [claim.spec?.volumeName, boardsWith(mirror.record, 'fresh')];
  if (needs.length < 2) throw new Error(`claim ${name} has no two fresh copies: see bramble claim list`);
  await changeRecord(client, volume, ({ record }) => ({ ...record, isCompareAsked: true }));
  const { compared } = await untilRecord(client, volume, { isSo: (now) => now.isCompareAsked !== true, needs });
  if (compared?.failure !== undefined)
    throw new Error(`the copies of claim ${name} were not compared: ${compared.failure}`);
  const copies = `the copies of claim ${name} on ${needs.join(' and ')}`;
  return compared?.mended === 0
    ? `${copies} are identical`
    : `${compared?.mended} MiB of ${copies} were mended: kubectl describe pvc ${name} --namespace ${namespace}`;
}
