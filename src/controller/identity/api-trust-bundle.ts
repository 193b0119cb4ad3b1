import { createHash } from 'node:crypto';
import { ignoring } from '../../api/status.ts';
import { createInformer } from '../../client/informer.ts';
import { clusterTrustBundles } from '../../client/resources.ts';
import { runTogether } from '../../process/run-together.ts';
import { type CreateController, queuedController } from '../controller.ts';

const SIGNER = 'kubernetes.io/kube-apiserver-serving';

/** Publishes the authority of the API server's certificate as its signer's only ClusterTrustBundle. */
export function createApiTrustBundlePublisher(caPem: string): CreateController {
  const name = `${SIGNER.replace('/', ':')}:${createHash('sha256').update(caPem).digest('hex').slice(0, 24)}`;
  const spec = { signerName: SIGNER, trustBundle: caPem };
  return (context) => {
    const { client, clock, log } = context;
    const bundles = createInformer(client, clusterTrustBundles, {
      fieldSelector: `spec.signerName=${SIGNER}`,
      clock,
      log,
    });
    const controller = queuedController({
      name: 'kube-apiserver-serving-clustertrustbundle-publisher',
      context,
      needs: [bundles],
      connect: (queue) => {
        queue.add(name);
        bundles.onChange(() => queue.add(name));
      },
      reconcile: async (_name, signal) => {
        const own = bundles.lister.get('', name);
        if (own === undefined) {
          const bundle = { apiVersion: 'certificates.k8s.io/v1', kind: 'ClusterTrustBundle', metadata: { name }, spec };
          await client.create(clusterTrustBundles, bundle, { signal }).catch(ignoring('AlreadyExists'));
        } else if (own.spec.trustBundle !== caPem)
          await client.update(clusterTrustBundles, { ...own, spec }, { signal });
        for (const { metadata: { name: other = '' } = {} } of bundles.lister.list())
          if (other !== name)
            await client
              .delete(clusterTrustBundles, { namespace: '', name: other }, { signal })
              .catch(ignoring('NotFound'));
      },
    });
    return { run: async (signal) => runTogether([bundles, controller], signal) };
  };
}
