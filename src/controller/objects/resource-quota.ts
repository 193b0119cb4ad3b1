import { isDeepStrictEqual } from 'node:util';
import type { Pod, ResourceQuota, UnknownObject } from '../../api/objects.ts';
import { addUsage, countedBy, pickUsage, quotaMatches, type Usage, usageOf } from '../../api/quota-usage.ts';
import { ignoring } from '../../api/status.ts';
import { resourceQuotas } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { pause } from '../../process/pause.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, keyOf, queuedController, splitKey } from '../controller.ts';
import { QuotaKinds } from './resource-quota-kinds.ts';

/** How often quotas are counted anew, to find what no event told (upstream's --resource-quota-sync-period). */
const COUNT_EVERY_MS = 300_000;

/**
 * Counts what each ResourceQuota's namespace uses (pkg/controller/resourcequota). The API server counts an object
 * before it is made. This controller finds objects that have gone, and those that were refused after they had been counted.
 */
export const createResourceQuotaController: CreateController = (context) => {
  const { clock } = context;
  const quotas = context.informers.of(resourceQuotas);
  let queue: WorkQueue | undefined;
  const kinds = new QuotaKinds(context, (resource, before, now) => {
    if (before === undefined || !isLess(resource, before, now, clock.nowMs())) return;
    for (const quota of quotas.lister.list(before.metadata?.namespace ?? '')) queue?.add(keyOf(quota));
  });
  const countAll = (): void => {
    for (const quota of quotas.lister.list()) queue?.add(keyOf(quota));
  };
  const life = new AbortController();
  const controller = queuedController({
    name: 'resourcequota',
    context,
    needs: [quotas, kinds],
    connect: (made) => {
      queue = made;
      quotas.onChange((_before, now) => {
        if (now !== undefined && !isDeepStrictEqual(now.spec?.hard ?? {}, now.status?.hard ?? {})) made.add(keyOf(now));
      });
    },
    reconcile: async (key, signal) => {
      const { namespace, name } = splitKey(key);
      const quota = quotas.lister.get(namespace, name);
      if (quota === undefined) return;
      const resources = new Set(Object.keys(quota.spec?.hard ?? {}).map(countedBy));
      const objects = new Map<string, readonly UnknownObject[]>();
      for (const resource of resources)
        if (resource !== null) objects.set(resource, await kinds.list(resource, namespace, life.signal));
      const status = { hard: quota.spec?.hard ?? {}, used: countUsage(quota, objects, clock.nowMs()) };
      if (isDeepStrictEqual(status, quota.status)) return;
      // Somebody has added to the usage meanwhile and is right: the quota is counted again.
      await context.client
        .update(resourceQuotas, { ...quota, status }, { subresource: 'status', signal })
        .catch(ignoring('NotFound'));
    },
  });
  const again = {
    run: async (signal: AbortSignal) => {
      while (!signal.aborted) {
        await pause(clock, COUNT_EVERY_MS, signal);
        countAll();
      }
    },
  };
  return {
    run: async (signal) => {
      signal.addEventListener('abort', () => life.abort(), { once: true });
      await runTogether([controller, again], signal);
      life.abort();
      await kinds.ended();
    },
  };
};

/** What the objects use of all that the quota names; what nobody uses is zero. */
function countUsage(
  quota: ResourceQuota,
  objects: ReadonlyMap<string, readonly UnknownObject[]>,
  nowMs: number,
): Usage {
  const names = Object.keys(quota.spec?.hard ?? {});
  let used: Usage = Object.fromEntries(names.map((name) => [name, '0']));
  for (const [resource, all] of objects)
    for (const object of all)
      if (quotaMatches(quota, resource, object))
        used = addUsage(used, pickUsage(usageOf(resource, object, nowMs), names));
  return used;
}

/** Whether a change gave something back. */
function isLess(resource: string, before: UnknownObject, now: UnknownObject | undefined, nowMs: number): boolean {
  if (now === undefined) return true;
  if (resource !== 'pods' && resource !== 'services' && resource !== 'persistentvolumeclaims') return false;
  // A deadline moves a pod out of the scope NotTerminating.
  const [had, has] = [before, now].map((one) => (one as Pod).spec?.activeDeadlineSeconds !== undefined);
  if (had !== has) return true;
  return !isDeepStrictEqual(usageOf(resource, before, nowMs), usageOf(resource, now, nowMs));
}
