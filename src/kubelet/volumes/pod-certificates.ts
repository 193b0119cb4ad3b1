import { errorText } from '../../api/error-text.ts';
import type { Pod, PodCertificateRequest, VolumeProjection } from '../../api/objects.ts';
import { StatusError } from '../../api/status.ts';
import { nodes, podCertificateRequests, serviceAccounts } from '../../client/resources.ts';
import type { VolumeHost } from './volume-plugin.ts';

type Source = NonNullable<VolumeProjection['podCertificate']>;

/** A private key and its certificate chain, both PEM. */
interface Credential {
  readonly keyPem: string;
  readonly chainPem: string;
}

interface Entry {
  issued?: Credential & { readonly refreshMs: number };
  /** A refused request stays here until the API's cleaner deletes it: only then is the signer asked again. */
  asked?: { readonly name: string; readonly keyPem: string } | undefined;
}

/** A pod that has no certificate yet waits this long for its signer, before its start is tried anew. */
const ANSWER_SECONDS = 5;

/** The keys and certificates of `podCertificate` projections (KEP-4317). Keys live in memory and in the pod's tmpfs alone. */
export class PodCertificates {
  readonly #host: VolumeHost;
  /** By pod uid, then by the source's place in the pod. */
  readonly #entries = new Map<string, Map<string, Entry>>();

  constructor(host: VolumeHost) {
    this.#host = host;
  }

  /**
   * The source's credential; the earlier one while its renewal is under way or fails.
   * @param place tells the source from the pod's others
   * @throws StatusError while the signer has not issued the first
   */
  async get(pod: Pod, place: string, source: Source, signal: AbortSignal): Promise<Credential> {
    const uid = pod.metadata?.uid ?? '';
    const entries = this.#entries.get(uid) ?? new Map<string, Entry>();
    const entry = entries.get(place) ?? {};
    this.#entries.set(uid, entries.set(place, entry));
    const { issued } = entry;
    if (issued === undefined) return this.#obtain(pod, entry, source, signal);
    if (this.#host.clock.nowMs() < issued.refreshMs) return issued;
    const wasAsked = entry.asked !== undefined;
    return this.#obtain(pod, entry, source, signal).catch((error: unknown) => {
      const isJustAsked = !wasAsked && entry.asked !== undefined;
      if (!isJustAsked && !signal.aborted) this.#host.warn(pod, 'CertificateOverdueForRefresh', errorText(error));
      return issued;
    });
  }

  /** Forgets the keys of a pod that is gone. */
  forget(podUid: string): void {
    this.#entries.delete(podUid);
  }

  async #obtain(pod: Pod, entry: Entry, source: Source, signal: AbortSignal): Promise<Credential> {
    const { name, keyPem } = (entry.asked ??= await this.#ask(pod, source, signal));
    const namespace = pod.metadata?.namespace ?? '';
    const request = await this.#read(namespace, name, entry.issued === undefined, signal);
    const which = `PodCertificateRequest ${namespace}/${name}`;
    if (request === undefined) {
      entry.asked = undefined;
      throw new StatusError('NotFound', `${which} appears to have been deleted`);
    }
    const { conditions: [answer] = [], certificateChain = '', beginRefreshAt = '' } = request.status ?? {};
    if (answer === undefined) throw new StatusError('Timeout', `${which} waits for the signer ${source.signerName}`);
    if (answer.type !== 'Issued')
      throw new StatusError(
        'Forbidden',
        `${which}: ${answer.type}, reason="${answer.reason}", message="${answer.message}"`,
      );
    entry.asked = undefined;
    entry.issued = { keyPem, chainPem: certificateChain, refreshMs: Date.parse(beginRefreshAt) };
    return entry.issued;
  }

  async #ask(pod: Pod, source: Source, signal: AbortSignal): Promise<NonNullable<Entry['asked']>> {
    const { client, nodeName } = this.#host;
    const { namespace = '', name: podName = '', uid: podUID = '' } = pod.metadata ?? {};
    const { signerName, keyType, maxExpirationSeconds, userAnnotations } = source;
    const serviceAccountName = pod.spec?.serviceAccountName ?? 'default';
    const account = await client.get(serviceAccounts, namespace, serviceAccountName, { signal });
    const node = await client.get(nodes, '', nodeName, { signal });
    const { createKeyRequest } = await import('../../pki/key-request.ts');
    const { keyPem, request } = await createKeyRequest(keyType);
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: podName, uid: podUID }];
    const object: PodCertificateRequest = {
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'PodCertificateRequest',
      metadata: { namespace, generateName: 'req-', ownerReferences },
      spec: {
        signerName,
        podName,
        podUID,
        serviceAccountName,
        serviceAccountUID: account.metadata?.uid ?? '',
        nodeName,
        nodeUID: node.metadata?.uid ?? '',
        stubPKCS10Request: request.toString('base64'),
        ...(maxExpirationSeconds === undefined ? {} : { maxExpirationSeconds }),
        ...(userAnnotations === undefined ? {} : { unverifiedUserAnnotations: userAnnotations }),
      },
    };
    const { metadata } = await client.create(podCertificateRequests, object, { signal });
    return { name: metadata?.name ?? '', keyPem };
  }

  /** The request; undefined when it is gone. A node may read it only by a list or a watch of its own requests. */
  async #read(
    namespace: string,
    name: string,
    waits: boolean,
    signal: AbortSignal,
  ): Promise<PodCertificateRequest | undefined> {
    const { client, nodeName } = this.#host;
    const scope = { namespace, fieldSelector: `spec.nodeName=${nodeName},metadata.name=${name}`, signal };
    const {
      items: [request],
      metadata: { resourceVersion = '' },
    } = await client.list(podCertificateRequests, scope);
    if (!waits || request === undefined || request.status?.conditions !== undefined) return request;
    const events = client.watch(podCertificateRequests, { ...scope, resourceVersion, timeoutSeconds: ANSWER_SECONDS });
    for await (const { object } of events) if (object.status?.conditions !== undefined) return object;
    return request;
  }
}
