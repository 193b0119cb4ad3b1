import { isDeleting } from '../../api/object-facts.ts';
import type { Job } from '../../api/objects.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { jobs } from '../../client/resources.ts';
import { type CreateController, queuedController, queueEach, splitKey } from '../controller.ts';
import { endOf } from './job-rules.ts';

/** When the Job is to be deleted, in milliseconds since 1970; undefined when it is kept. */
function expiryOf(job: Job): number | undefined {
  const end = endOf(job);
  if (job.spec?.ttlSecondsAfterFinished === undefined || end === undefined || isDeleting(job)) return undefined;
  const endedMs = Date.parse(end.lastTransitionTime ?? '');
  return Number.isNaN(endedMs) ? undefined : endedMs + job.spec.ttlSecondsAfterFinished * 1000;
}

/** Deletes Jobs, with their pods, some time after they have ended. */
export const createTtlAfterFinishedController: CreateController = (context) => {
  const informer = context.informers.of(jobs);
  return queuedController({
    name: 'ttl_jobs_to_delete',
    context,
    needs: [informer],
    connect: (queue) => queueEach(informer, queue),
    reconcile: async (key, signal, queue) => {
      const { namespace, name } = splitKey(key);
      const cached = informer.lister.get(namespace, name);
      const expiryMs = cached === undefined ? undefined : expiryOf(cached);
      if (expiryMs === undefined) return;
      const waitMs = expiryMs - context.clock.nowMs();
      if (waitMs > 0) return queue.addAfter(key, waitMs);
      // The TTL may have been changed since the cache saw it.
      const job = await context.client.get(jobs, namespace, name, { signal }).catch((error: unknown) => {
        if (isReason(error, 'NotFound')) return undefined;
        throw error;
      });
      if (job === undefined || (expiryOf(job) ?? Infinity) > context.clock.nowMs()) return;
      const preconditions = { uid: job.metadata?.uid ?? '' };
      await context.client
        .delete(jobs, { namespace, name }, { propagationPolicy: 'Foreground', preconditions, signal })
        .catch(ignoring('NotFound', 'Conflict'));
    },
  });
};
