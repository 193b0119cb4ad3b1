import { INGRESS_SERVICE } from '../../api/load-balancer.ts';
import { textHash } from '../../api/text-hash.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import { byAge, type Certificate, type Frontend, ownerOf, type Route, type RoutePlan } from '../plan/route-plan.ts';
import {
  type Fault,
  type Gateway,
  GATEWAY_GROUP,
  GATEWAY_VERSION,
  type GatewayObjects,
  type ParentReference,
} from './gateway-objects.ts';
import { type Attachment, portRoutes } from './gateway-routes.ts';
import { allowsRoute, listenerFor, type ReadListener, readListeners, sharedHosts } from './listeners.ts';
import { NOWHERE, type ReadRoute, readRoute } from './route-rules.ts';

export interface PlannedGateway {
  readonly gateway: Gateway;
  /** The name of the Service in kube-system that gives it an address. */
  readonly service: string;
  readonly refusal: Fault | undefined;
  readonly listeners: readonly ReadListener[];
  readonly attachments: readonly Attachment[];
  /** One for each port that is served. */
  readonly frontends: readonly Frontend[];
}

export interface PlannedRoute extends ReadRoute {
  /** Its references to our Gateways, and why each is not accepted. */
  readonly parents: readonly { readonly parentRef: ParentReference; readonly refusal: Fault | undefined }[];
}

/** The plan of all Gateways, and what their statuses are made from. */
export interface GatewayPlan extends RoutePlan {
  readonly gateways: readonly PlannedGateway[];
  readonly attached: readonly PlannedRoute[];
}

/** The engine listens for Gateways at ports of this range on its board. */
const PORTS = { first: 10_500, count: 500 };

/** Plans the routes of all Gateways. */
export function planGateways(objects: GatewayObjects, cluster: ClusterView): GatewayPlan {
  const ports = new EnginePorts(objects.gateways, cluster);
  const gateways = objects.gateways.toSorted(byAge).map((gateway) => {
    const service = serviceOf(gateway);
    const listeners = readListeners(gateway, objects, cluster);
    const refusal = refusalOf(gateway, listeners);
    // A port whose certificate is still missing has no frontend, but HTTP may be needed to get that certificate.
    const served = refusal === undefined ? listeners.filter(({ isServed }) => isServed) : [];
    const frontends = Array.from(
      new Map(served.map(({ listener }) => [listener.port, listener.protocol === 'HTTPS'])),
    ).flatMap(([publicPort, isTls]): Frontend[] => {
      const port = ports.of(service, publicPort);
      return port === undefined
        ? []
        : [{ id: `gateway-${port}`, ports: [{ port, publicPort, isTls }], hasDeepWildcards: true }];
    });
    return { gateway, service, refusal, listeners, frontends, attachments: [] as Attachment[] };
  });
  const attached = objects.routes.toSorted(byAge).flatMap((route): PlannedRoute[] => {
    const references = (route.spec.parentRefs ?? []).flatMap((parentRef) => {
      const { group = GATEWAY_GROUP, kind = 'Gateway', namespace = route.metadata?.namespace, name } = parentRef;
      const parent = gateways.find(
        ({ gateway: { metadata } }) => metadata?.namespace === namespace && metadata?.name === name,
      );
      return parent === undefined || group !== GATEWAY_GROUP || kind !== 'Gateway' ? [] : { parentRef, parent };
    });
    if (references.length === 0) return [];
    const read = readRoute(route, objects.grants, cluster);
    const parents = references.map(({ parentRef, parent }) => {
      const { sectionName, port } = parentRef;
      const named = parent.listeners.filter(
        ({ listener }) => (sectionName ?? listener.name) === listener.name && (port ?? listener.port) === listener.port,
      );
      const allowed = named.filter((listener) => allowsRoute(listener, parent.gateway, route, objects));
      const shared = allowed
        .map((listener) => ({ read, listener, hosts: sharedHosts(listener, route) }))
        .filter(({ hosts }) => hosts.length > 0);
      parent.attachments.push(
        ...shared.filter(
          ({ listener }) => !parent.attachments.some((one) => one.read === read && one.listener === listener),
        ),
      );
      const refusals = [
        named.length === 0 && {
          reason: 'NoMatchingParent',
          message: 'The Gateway has no listener of this name and port',
        },
        allowed.length === 0 && {
          reason: 'NotAllowedByListeners',
          message: 'No listener allows routes of this kind and namespace',
        },
        shared.length === 0 && {
          reason: 'NoMatchingListenerHostname',
          message: "No listener's hostname fits those of the route",
        },
      ];
      return { parentRef, refusal: refusals.find((one) => one !== false) };
    });
    return [{ ...read, parents }];
  });
  const frontends = gateways.flatMap((one) => one.frontends);
  return {
    frontends,
    routes: gateways.flatMap(routesOf),
    certificates: gateways.flatMap(certificatesOf),
    problems: [],
    gateways,
    attached,
  };
}

function serviceOf({ metadata }: Gateway): string {
  const { namespace = '', name = '' } = metadata ?? {};
  return `gateway-${name.replaceAll('.', '-').slice(0, 30)}-${textHash(`${namespace}/${name}`).toString(36)}`;
}

function refusalOf({ spec }: Gateway, listeners: readonly ReadListener[]): Fault | undefined {
  const { addresses = [], infrastructure } = spec;
  if (infrastructure?.parametersRef !== undefined)
    return { reason: 'InvalidParameters', message: 'This class takes no parameters' };
  if (
    addresses.length > 1 ||
    addresses.some(({ type = 'IPAddress', value }) => type !== 'IPAddress' || value?.includes(':'))
  )
    return { reason: 'UnsupportedAddress', message: 'A Gateway can have one IPv4 address' };
  const isUseless = listeners.every(({ refusal, conflict }) => (refusal ?? conflict) !== undefined);
  return isUseless ? { reason: 'ListenersNotValid', message: 'No listener can be served' } : undefined;
}

function routesOf({ gateway, listeners, attachments, frontends }: PlannedGateway): Route[] {
  const owner = ownerOf(gateway, GATEWAY_VERSION, 'Gateway');
  return frontends.flatMap(({ id, ports }) => {
    const own = listeners.filter(
      ({ listener }) => listener.port === ports[0]?.publicPort && listener.protocol.startsWith('HTTP'),
    );
    const nothing = {
      owner,
      frontend: id,
      match: { type: 'prefix', path: '/' },
      filters: {},
      backends: [{ ...NOWHERE, statusWithoutServers: 404 }],
    } as const;
    return portRoutes(id, own, attachments, (host) => ({
      ...nothing,
      id: `${id}_${textHash(host).toString(36)}`,
      host,
    }));
  });
}

/** A listener without a frontend still has its wish, so that a public authority is asked for its missing certificate. */
function certificatesOf({ gateway, refusal, listeners, attachments, frontends }: PlannedGateway): Certificate[] {
  const { namespace, annotations = {} } = gateway.metadata ?? {};
  const owner = ownerOf(gateway, GATEWAY_VERSION, 'Gateway');
  const isCertManagers = Object.keys(annotations).some((name) => name.startsWith('cert-manager.io/'));
  return listeners
    .filter((one) => (refusal ?? one.refusal ?? one.conflict) === undefined)
    .flatMap((one) => {
      const frontend =
        frontends.find(({ ports }) => one.isServed && ports[0]?.publicPort === one.listener.port)?.id ?? '';
      const onPort = listeners.filter(({ listener }) => listener.port === one.listener.port);
      const routed = attachments.filter(({ listener }) => listener === one).flatMap(({ hosts }) => hosts);
      return one.secrets.flatMap((secret) =>
        // HAProxy's wildcards have one label, and the home's authority signs names: so each routed host gets an entry.
        [...new Set([one.host, ...routed.filter((host) => listenerFor(host, onPort) === one)])].map((host) => {
          const mayBeOrdered = host === one.host && !isCertManagers && secret.startsWith(`${namespace}/`);
          return { owner, frontend, host, secret, mayBeOrdered };
        }),
      );
    });
}

/** Gives each port of a Gateway a port of the engine. One that its Service names already stays, so that all boards agree. */
class EnginePorts {
  readonly #known = new Map<string, number>();
  readonly #taken = new Set<number>();

  constructor(gateways: readonly Gateway[], cluster: ClusterView) {
    for (const service of gateways.toSorted(byAge).map(serviceOf))
      for (const { port, targetPort } of cluster.service(INGRESS_SERVICE.namespace, service)?.spec?.ports ?? []) {
        const isOurs =
          typeof targetPort === 'number' && targetPort >= PORTS.first && targetPort < PORTS.first + PORTS.count;
        if (!isOurs || this.#taken.has(targetPort)) continue;
        this.#known.set(`${service} ${port}`, targetPort);
        this.#taken.add(targetPort);
      }
  }

  /** Undefined when all are in use. */
  of(service: string, publicPort: number): number | undefined {
    const key = `${service} ${publicPort}`;
    const start = Number(textHash(key) % BigInt(PORTS.count));
    const all = Array.from({ length: PORTS.count }, (_, step) => PORTS.first + ((start + step) % PORTS.count));
    const port = this.#known.get(key) ?? all.find((one) => !this.#taken.has(one));
    if (port !== undefined) this.#taken.add(port);
    return port;
  }
}
