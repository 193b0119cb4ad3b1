import { controllerRefOf } from '../../api/object-facts.ts';
import type { Pod } from '../../api/objects.ts';
import { isReason } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { jobs, pods } from '../../client/resources.ts';
import type { Runnable } from '../../process/run-together.ts';
import { type ControllerContext, keyOf, queuedController, splitKey } from '../controller.ts';
import { byControllerUid } from './controller-ref.ts';
import { endOf, isOurs, isTracked, TRACKING_FINALIZER } from './job-rules.ts';

/** Takes the finalizer off a pod by which a Job keeps it. Gives the pod as it is then; undefined when it is gone. */
export async function releasePod(client: ApiClient, pod: Pod, signal: AbortSignal): Promise<Pod | undefined> {
  if (!isTracked(pod)) return undefined;
  const { namespace = '', name = '', uid } = pod.metadata ?? {};
  const body = { metadata: { uid, '$deleteFromPrimitiveList/finalizers': [TRACKING_FINALIZER] } };
  try {
    return await client.patch(pods, { namespace, name }, { type: 'strategic', body }, { signal });
  } catch (error) {
    if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) return undefined;
    throw error;
  }
}

/** Lets pods go whose Job is gone or has ended: nobody else would take the finalizer off, and they could never be deleted. */
export function orphanedJobPods(context: ControllerContext): Runnable {
  const jobInformer = context.informers.of(jobs, { controller: byControllerUid });
  const podInformer = context.informers.of(pods, { controller: byControllerUid });

  /** By what the caches show, which may lag: the Job itself is asked for before anything is done. */
  const mayBeOrphan = (pod: Pod): boolean => {
    if (!isTracked(pod)) return false;
    const owner = controllerRefOf(pod);
    if (owner === undefined) return true;
    if (owner.kind !== 'Job') return false;
    const job = jobInformer.lister.get(pod.metadata?.namespace ?? '', owner.name);
    return job?.metadata?.uid !== owner.uid || endOf(job) !== undefined;
  };

  async function isOrphan(pod: Pod, signal: AbortSignal): Promise<boolean> {
    const owner = controllerRefOf(pod);
    if (owner === undefined) return true;
    try {
      const job = await context.client.get(jobs, pod.metadata?.namespace ?? '', owner.name, { signal });
      return job.metadata?.uid !== owner.uid || (isOurs(job) && endOf(job) !== undefined);
    } catch (error) {
      if (isReason(error, 'NotFound')) return true;
      throw error;
    }
  }

  return queuedController({
    name: 'job_orphan_pod',
    context,
    needs: [jobInformer, podInformer],
    connect: (queue) => {
      podInformer.onChange((_before, now) => {
        if (now !== undefined && mayBeOrphan(now)) queue.add(keyOf(now));
      });
      jobInformer.onChange((before, now) => {
        if (now !== undefined && endOf(now) === undefined) return;
        const uid = (now ?? before)?.metadata?.uid ?? '';
        for (const pod of podInformer.lister.byIndex('controller', uid)) if (isTracked(pod)) queue.add(keyOf(pod));
      });
    },
    reconcile: async (key, signal) => {
      const { namespace, name } = splitKey(key);
      const pod = podInformer.lister.get(namespace, name);
      if (pod !== undefined && mayBeOrphan(pod) && (await isOrphan(pod, signal)))
        await releasePod(context.client, pod, signal);
    },
  });
}
