import { VOLUME_NODE } from '../../api/local-volume.ts';
import { copyBoards } from '../../api/mirror-record.ts';
import type { PersistentVolume } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { persistentVolumes } from '../../client/resources.ts';

/** What the provisioners of folders have in common, wherever the folders are. */

/** Volumes by the node that looks after their folders, or by the nodes that have their mirrored copies. */
export const BY_NODE = {
  node: (volume: PersistentVolume): readonly string[] => {
    const name = volume.metadata?.labels?.[VOLUME_NODE];
    return name === undefined ? copyBoards(volume) : [name];
  },
};

/** Deletes a volume that its claim has given back, where the class says so; the node then puts its folder away. */
export async function deleteReleased(client: ApiClient, volume: PersistentVolume, signal: AbortSignal): Promise<void> {
  if (volume.status?.phase !== 'Released' || volume.spec?.persistentVolumeReclaimPolicy !== 'Delete') return;
  const { name = '', uid = '' } = volume.metadata ?? {};
  await client
    .delete(persistentVolumes, { namespace: '', name }, { preconditions: { uid }, signal })
    .catch(ignoring('NotFound', 'Conflict'));
}
