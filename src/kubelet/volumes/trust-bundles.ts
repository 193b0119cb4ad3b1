import type { ClusterTrustBundle, VolumeProjection } from '../../api/objects.ts';
import { matchesLabels, selectorOf } from '../../api/selector.ts';
import { StatusError } from '../../api/status.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import { clusterTrustBundles } from '../../client/resources.ts';
import { pemBlocks, pemText } from '../../pki/pem.ts';
import type { VolumeHost } from './volume-plugin.ts';

type Source = NonNullable<VolumeProjection['clusterTrustBundle']>;

const LIST_WAIT_MS = 10_000;

/** The root certificates of `clusterTrustBundle` projections (KEP-3257). The bundles are watched only while a pod uses one. */
export class TrustBundles {
  readonly #host: VolumeHost;
  /** Uids of pods. Invariant: #watch is set if and only if there is one. */
  readonly #users = new Set<string>();
  #watch: { readonly informer: Informer<ClusterTrustBundle>; readonly stop: AbortController } | undefined;

  constructor(host: VolumeHost) {
    this.#host = host;
  }

  /** The certificates of the bundles that the source names, as PEM, each once. @throws StatusError NotFound */
  async get(podUid: string, source: Source, signal: AbortSignal): Promise<string> {
    const { lister } = await this.#informerFor(podUid, signal);
    const { name, signerName, optional } = source;
    const selector = selectorOf(source.labelSelector);
    const bundles =
      name === undefined
        ? lister
            .list()
            .filter(
              ({ spec, metadata }) =>
                spec.signerName === signerName && selector !== null && matchesLabels(selector, metadata?.labels),
            )
        : [lister.get('', name)].filter((bundle) => bundle !== undefined);
    if (bundles.length === 0 && optional !== true)
      throw new StatusError(
        'NotFound',
        name === undefined
          ? 'combination of signerName and labelSelector matched zero ClusterTrustBundles'
          : `clustertrustbundle.certificates.k8s.io "${name}" not found`,
      );
    const anchors = new Set(bundles.flatMap(({ spec }) => pemBlocks(spec.trustBundle).map(pemText)));
    return [...anchors].toSorted().join('');
  }

  /** Ends the watch with its last pod. */
  forget(podUid: string): void {
    this.#users.delete(podUid);
    if (this.#users.size === 0) this.close();
  }

  close(): void {
    this.#users.clear();
    this.#watch?.stop.abort();
    this.#watch = undefined;
  }

  async #informerFor(podUid: string, signal: AbortSignal): Promise<Informer<ClusterTrustBundle>> {
    const { client, clock, log } = this.#host;
    this.#users.add(podUid);
    if (this.#watch === undefined) {
      this.#watch = {
        informer: createInformer(client, clusterTrustBundles, { clock, log }),
        stop: new AbortController(),
      };
      void this.#watch.informer.run(this.#watch.stop.signal);
    }
    const { informer } = this.#watch;
    if (informer.version > 0) return informer;
    await informer.synced(AbortSignal.any([signal, AbortSignal.timeout(LIST_WAIT_MS)])).catch(() => {
      throw new StatusError('ServiceUnavailable', 'the API has not listed its ClusterTrustBundles yet');
    });
    return informer;
  }
}
