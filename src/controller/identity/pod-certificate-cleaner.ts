import { ignoring } from '../../api/status.ts';
import { podCertificateRequests } from '../../client/resources.ts';
import { type CreateController, queuedController, queueEach, splitKey } from '../controller.ts';

/** Signers answer in less time than this, and kubelets have then read the answer. */
const KEPT_MS = 15 * 60_000;

/** Deletes old PodCertificateRequests, answered or not (pkg/controller/certificates/cleaner). */
export const createPodCertificateCleaner: CreateController = (context) => {
  const informer = context.informers.of(podCertificateRequests);
  return queuedController({
    name: 'podcertificaterequest-cleaner',
    context,
    needs: [informer],
    connect: (queue) => queueEach(informer, queue),
    reconcile: async (key, signal, queue) => {
      const { namespace, name } = splitKey(key);
      const { uid, creationTimestamp = '' } = informer.lister.get(namespace, name)?.metadata ?? {};
      if (uid === undefined) return;
      const leftMs = Date.parse(creationTimestamp) + KEPT_MS - context.clock.nowMs();
      if (leftMs > 0) return queue.addAfter(key, Math.min(leftMs, KEPT_MS));
      await context.client
        .delete(podCertificateRequests, { namespace, name }, { preconditions: { uid }, signal })
        .catch(ignoring('NotFound', 'Conflict'));
    },
  });
};
