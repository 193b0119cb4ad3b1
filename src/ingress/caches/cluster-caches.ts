import { holds } from '../../api/address.ts';
import { NETWORK_SETTINGS } from '../../api/load-balancer.ts';
import type { ConfigMap, EndpointSlice, Node, Secret, Service } from '../../api/objects.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import { configMaps, endpointSlices, nodes, secrets, services } from '../../client/resources.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { runTogether } from '../../process/run-together.ts';
import { authoritiesIn, bundleOf } from '../certificates/certificate-bundle.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import type { NameOwners } from '../plan/local-names.ts';
import { NamedObjects } from './named-objects.ts';
import { OutsideNames, type OutsideNamesOptions } from './outside-names.ts';

export interface ClusterCachesOptions extends Pick<OutsideNamesOptions, 'resolve'> {
  readonly client: ApiClient;
  /** This board's address, at which the engine listens. */
  readonly address: string;
  readonly clusterDomain: string;
  /** The ranges of pods and of Services, and the API's floating address as a range of one. */
  readonly clusterRanges: readonly string[];
  /** The `.local` name of the cluster's own page. */
  readonly pageName: string;
  readonly clock: Clock;
  readonly log: Log;
}

const SETTINGS = { namespace: NETWORK_SETTINGS.namespace, fieldSelector: `metadata.name=${NETWORK_SETTINGS.name}` };
const SERVICE = 'service';
const OBJECT_NAME = /^[-.a-z\d]{1,253}$/;

/** Everything that routes refer to, kept current. */
export class ClusterCaches {
  readonly services: Informer<Service>;
  readonly nodes: Informer<Node>;
  readonly #options: ClusterCachesOptions;
  readonly #slices: Informer<EndpointSlice>;
  readonly #tlsSecrets: Informer<Secret>;
  readonly #settings: Informer<ConfigMap>;
  readonly #otherSecrets: NamedObjects<Secret>;
  readonly #configMaps: NamedObjects<ConfigMap>;
  readonly #names: OutsideNames;
  /** The Services whose endpoints the last plan read. Endpoints of others change all the time, and concern no route. */
  #sliced = new Set<string>();

  constructor(options: ClusterCachesOptions, onChange: () => void) {
    const { client, clock, log, resolve } = options;
    this.#options = options;
    this.services = createInformer(client, services, { clock, log });
    this.nodes = createInformer(client, nodes, { clock, log, transform: slimNode });
    this.#slices = createInformer(client, endpointSlices, {
      clock,
      log,
      transform: slimSlice,
      indexers: { [SERVICE]: (slice) => [serviceOf(slice)] },
    });
    this.#tlsSecrets = createInformer(client, secrets, { clock, log, fieldSelector: 'type=kubernetes.io/tls' });
    this.#settings = createInformer(client, configMaps, { ...SETTINGS, clock, log });
    this.#otherSecrets = new NamedObjects(secrets, { client, clock, log, onChange });
    this.#configMaps = new NamedObjects(configMaps, { client, clock, log, onChange });
    this.#names = new OutsideNames({ clock, onChange, resolve });
    for (const informer of [this.services, this.#tlsSecrets, this.#settings]) informer.onChange(onChange);
    this.nodes.onChange((before, now) => {
      if (JSON.stringify(before?.status) !== JSON.stringify(now?.status)) onChange();
    });
    this.#slices.onChange((before, now) => {
      if ([before, now].some((slice) => slice !== undefined && this.#sliced.has(serviceOf(slice)))) onChange();
    });
  }

  /** The ConfigMap with the network's settings. */
  get settings(): Readonly<Record<string, string>> {
    return this.#settings.lister.list()[0]?.data ?? {};
  }

  nameOwners(): NameOwners {
    return { services: this.services.lister.list(), nodes: this.nodes.lister.list(), pageName: this.#options.pageName };
  }

  /** A Secret of type TLS, or one that the last plan asked for. */
  secret(namespace: string, name: string): Secret | undefined {
    return this.#tlsSecrets.lister.get(namespace, name) ?? this.#otherSecrets.get(namespace, name);
  }

  async run(signal: AbortSignal): Promise<void> {
    try {
      await runTogether([...this.#informers(), this.#names], signal);
    } finally {
      await this.#otherSecrets.follow(new Set(), signal);
      await this.#configMaps.follow(new Set(), signal);
    }
  }

  /** Makes a plan with all that it asks for at hand: when it asks for a new Secret or name, that is fetched and it runs again. */
  async planWith<T>(plan: (cluster: ClusterView) => T, signal: AbortSignal): Promise<T> {
    await Promise.all(this.#informers().map(async (informer) => informer.synced(signal)));
    for (;;) {
      const asked = { secrets: new Set<string>(), configMaps: new Set<string>(), names: new Set<string>() };
      this.#sliced = new Set();
      const result = plan(this.#view(asked));
      const news = await Promise.all([
        this.#otherSecrets.follow(asked.secrets, signal),
        this.#configMaps.follow(asked.configMaps, signal),
        this.#names.follow(asked.names, signal),
      ]);
      if (!news.includes(true)) return result;
    }
  }

  #informers(): readonly Pick<Informer<Service>, 'run' | 'synced'>[] {
    return [this.services, this.nodes, this.#slices, this.#tlsSecrets, this.#settings];
  }

  #view(asked: { secrets: Set<string>; configMaps: Set<string>; names: Set<string> }): ClusterView {
    const secret = (namespace: string, name: string): Secret | undefined => {
      if (OBJECT_NAME.test(name) && this.#tlsSecrets.lister.get(namespace, name) === undefined)
        asked.secrets.add(`${namespace}/${name}`);
      return this.secret(namespace, name);
    };
    return {
      domain: this.#options.clusterDomain,
      engineAddress: this.#options.address,
      service: (namespace, name) => this.services.lister.get(namespace, name),
      slices: (namespace, name) => {
        this.#sliced.add(`${namespace}/${name}`);
        return this.#slices.lister.byIndex(SERVICE, `${namespace}/${name}`);
      },
      secret,
      certificateNames: (namespace, name) => bundleOf(secret(namespace, name))?.altNames,
      keyPair: (namespace, name) => bundleOf(secret(namespace, name))?.pem,
      authorities: (kind, namespace, name) => {
        if (kind === 'Secret') return authoritiesIn(secret(namespace, name));
        if (OBJECT_NAME.test(name)) asked.configMaps.add(`${namespace}/${name}`);
        return authoritiesIn(this.#configMaps.get(namespace, name));
      },
      addressOf: (name) => {
        asked.names.add(name);
        return this.#names.addressOf(name);
      },
      isInside: (address) => this.#isInside(address),
    };
  }

  #isInside(address: string): boolean {
    return (
      this.#options.clusterRanges.some((range) => holds(range, address)) ||
      this.nodes.lister.list().some(({ status }) => status?.addresses?.some((one) => one.address === address)) ||
      this.services.lister
        .list()
        .some(
          ({ spec, status }) =>
            spec?.clusterIP === address || status?.loadBalancer?.ingress?.some(({ ip }) => ip === address),
        )
    );
  }
}

function serviceOf({ metadata }: EndpointSlice): string {
  return `${metadata?.namespace}/${metadata?.labels?.['kubernetes.io/service-name']}`;
}

function slimNode({ apiVersion, kind, metadata, status }: Node): Node {
  const { name = '', uid = '', resourceVersion = '' } = metadata ?? {};
  return { apiVersion, kind, metadata: { name, uid, resourceVersion }, status: { addresses: status?.addresses ?? [] } };
}

function slimSlice(slice: EndpointSlice): EndpointSlice {
  const { namespace = '', name = '', resourceVersion = '', labels = {} } = slice.metadata ?? {};
  const endpoints = (slice.endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false)
    .map(({ addresses }) => ({ addresses }));
  return { ...slice, metadata: { namespace, name, resourceVersion, labels }, endpoints };
}
