import { isConditionTrue } from '../../api/condition.ts';
import { boardsWith, copyLabel, recordOf } from '../../api/mirror-record.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, persistentVolumes } from '../../client/resources.ts';

/** Mirrored claims, as `namespace/name`, that would be away without this board: no other running one has a fresh copy. */
export async function lastFreshCopies(client: ApiClient, board: string): Promise<readonly string[]> {
  const { items: volumes } = await client.list(persistentVolumes, { labelSelector: copyLabel(board) });
  if (volumes.length === 0) return [];
  const { items } = await client.list(nodes);
  const running = items.filter((node) => isConditionTrue(node, 'Ready')).map(({ metadata }) => metadata?.name);
  return volumes.flatMap((volume) => {
    const record = recordOf(volume);
    const fresh = record === undefined ? [] : boardsWith(record, 'fresh');
    const isLast = fresh.includes(board) && !fresh.some((other) => other !== board && running.includes(other));
    return isLast ? [`${volume.spec?.claimRef?.namespace}/${volume.spec?.claimRef?.name}`] : [];
  });
}
