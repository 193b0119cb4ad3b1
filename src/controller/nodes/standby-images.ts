import { isDeepStrictEqual } from 'node:util';
import type { Pod } from '../../api/objects.ts';
import { STANDBY_BOARDS, STANDBY_IMAGES, standbyBoardsOf, standbyImagesOf } from '../../api/standby-images.ts';
import { cachedVolumes } from '../../client/claimed-volumes.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, pods } from '../../client/resources.ts';
import { pause } from '../../process/pause.ts';
import type { CreateController } from '../controller.ts';
import { planStandbyImages } from './standby-plan.ts';

const PERIOD_MS = 60_000;
/** The plan costs pods times boards. Larger clusters have a registry of their own. */
const BOARDS_MAX = 50;

/** Null takes an annotation away. */
const textOf = (value: object | undefined): string | null => (value === undefined ? null : JSON.stringify(value));

/** Tells each board which images to pull ahead, so that a failover needs no Internet. */
export const createStandbyImagesController: CreateController = ({ informers, client, clock, log }) => {
  const [podCache, nodeCache] = [informers.of(pods), informers.of(nodes)];
  const [claims, volumes] = [informers.of(persistentVolumeClaims), informers.of(persistentVolumes)];
  const volumesOf = (pod: Pod) => cachedVolumes(claims.lister, volumes.lister, pod);

  const tell = async (signal: AbortSignal): Promise<void> => {
    const all = nodeCache.lister.list();
    if (all.length > BOARDS_MAX) return;
    const plan = planStandbyImages({ pods: podCache.lister.list(), nodes: all, volumesOf, nowMs: clock.nowMs() });
    for (const node of all) {
      const name = node.metadata?.name ?? '';
      const [images, readers] = [plan.images.get(name), plan.readers.get(name)];
      const told = [standbyImagesOf(node), standbyBoardsOf(node)].map((map) => Object.fromEntries(map));
      if (isDeepStrictEqual([images ?? {}, readers ?? {}], told)) continue;
      const body = {
        metadata: { annotations: { [STANDBY_IMAGES]: textOf(images), [STANDBY_BOARDS]: textOf(readers) } },
      };
      await client.patch(nodes, { namespace: '', name }, { type: 'merge', body }, { signal });
    }
  };

  return {
    run: async (signal) => {
      await Promise.all([podCache, nodeCache, claims, volumes].map(async (cache) => cache.synced(signal)));
      for (; !signal.aborted; await pause(clock, PERIOD_MS, signal))
        await tell(signal).catch((error: unknown) => {
          if (!signal.aborted) log.warn('could not tell boards which images to pull ahead', { error });
        });
    },
  };
};
