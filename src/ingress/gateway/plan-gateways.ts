import { textHash } from '../../api/text-hash.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import { byAge, type Certificate, ownerOf, type RoutePlan } from '../plan/route-plan.ts';
import { BackendPolicies } from './backend-policies.ts';
import { EnginePorts } from './engine-ports.ts';
import {
  type Fault,
  type Gateway,
  GATEWAY_VERSION,
  type GatewayObjects,
  type ListenerSet,
  type ParentReference,
  refersTo,
} from './gateway-objects.ts';
import { type Attachment, planPort, type PlannedPort } from './gateway-routes.ts';
import {
  allowsNamespace,
  allowsRoute,
  listenerFor,
  type ReadListener,
  readListeners,
  sharedHosts,
  socketOf,
} from './listeners.ts';
import { type ReadRoute, readRoute } from './route-rules.ts';
import { readCertificate } from './tls-references.ts';

/** A Gateway before routes are attached to it. */
interface ReadGateway {
  readonly gateway: Gateway;
  /** The name of the Service in kube-system that gives it an address. */
  readonly service: string;
  readonly refusal: Fault | undefined;
  /** The certificate that it shows to backends, or why it has none. */
  readonly identity: { readonly pem?: string; readonly fault?: Fault };
  /** All that name it, oldest first. */
  readonly sets: readonly { readonly set: ListenerSet; readonly isAllowed: boolean }[];
  /** Its own, and those of the allowed sets. */
  readonly listeners: readonly ReadListener[];
}

export interface PlannedGateway extends ReadGateway {
  readonly attachments: readonly Attachment[];
  /** Those that are served. */
  readonly ports: readonly PlannedPort[];
}

export interface PlannedRoute extends ReadRoute {
  /** Its references to our Gateways and their ListenerSets, and why each is not accepted. */
  readonly parents: readonly { readonly parentRef: ParentReference; readonly refusal: Fault | undefined }[];
}

/** The plan of all Gateways, and what their statuses are made from. */
export interface GatewayPlan extends RoutePlan {
  readonly gateways: readonly PlannedGateway[];
  readonly attached: readonly PlannedRoute[];
}

/** Plans the routes of all Gateways. */
export function planGateways(objects: GatewayObjects, cluster: ClusterView): GatewayPlan {
  const read = objects.gateways.toSorted(byAge).map((gateway) => readGateway(gateway, objects, cluster));
  const { attached, attachments: all } = attachRoutes(read, objects, cluster);
  const enginePorts = new EnginePorts(
    read.map(({ service }) => service),
    cluster,
  );
  const gateways = read.map((one): PlannedGateway => {
    const { gateway, service, refusal, identity, listeners } = one;
    const attachments = all.filter(({ listener }) => listeners.includes(listener));
    const usable = listeners.filter(
      ({ kinds, conflict, isServed }) => conflict === undefined && (isServed || kinds.length > 0),
    );
    const ports = Array.from(Map.groupBy(usable, ({ listener }) => socketOf(listener))).flatMap(([socket, own]) => {
      // A port whose certificate is still missing has no frontend, but HTTP may be needed to get that certificate.
      const port =
        refusal === undefined && own.some(({ isServed }) => isServed) ? enginePorts.of(service, socket) : undefined;
      return port === undefined ? [] : planPort({ gateway, identity: identity.pem, port, listeners: own, attachments });
    });
    return { ...one, attachments, ports };
  });
  const ports = gateways.flatMap((one) => one.ports);
  return {
    frontends: ports.map(({ frontend }) => frontend),
    routes: ports.flatMap(({ routes }) => routes),
    certificates: gateways.flatMap(certificatesOf),
    problems: [],
    gateways,
    attached,
  };
}

function readGateway(gateway: Gateway, objects: GatewayObjects, cluster: ClusterView): ReadGateway {
  const { namespace = '', name = '' } = gateway.metadata ?? {};
  const { allowedListeners, tls } = gateway.spec;
  const sets = objects.listenerSets
    .filter((set) => refersTo(set, set.spec.parentRef, gateway))
    .toSorted(byAge)
    .map((set) => ({
      set,
      isAllowed: allowsNamespace(allowedListeners?.namespaces ?? {}, gateway, set.metadata?.namespace ?? '', objects),
    }));
  const listeners = readListeners(
    gateway,
    sets.flatMap(({ set, isAllowed }) => (isAllowed ? set : [])),
    objects,
    cluster,
  );
  const own = tls?.backend?.clientCertificateRef;
  return {
    gateway,
    service: `gateway-${name.replaceAll('.', '-').slice(0, 30)}-${textHash(`${namespace}/${name}`).toString(36)}`,
    refusal: refusalOf(gateway, listeners),
    identity: own === undefined ? {} : readCertificate(gateway, own, objects.grants, cluster),
    sets,
    listeners,
  };
}

function refusalOf({ spec }: Gateway, listeners: readonly ReadListener[]): Fault | undefined {
  const { addresses = [], infrastructure } = spec;
  if (infrastructure?.parametersRef !== undefined)
    return { reason: 'InvalidParameters', message: 'This class takes no parameters' };
  if (addresses.some(({ type = 'IPAddress', value }) => type !== 'IPAddress' || value?.includes(':')))
    return { reason: 'UnsupportedAddress', message: 'A Gateway can have one IPv4 address' };
  const isUseless = listeners.every(({ refusal, conflict }) => (refusal ?? conflict) !== undefined);
  return isUseless ? { reason: 'ListenersNotValid', message: 'No listener can be served' } : undefined;
}

/** Attachments come oldest route first. */
function attachRoutes(
  gateways: readonly ReadGateway[],
  objects: GatewayObjects,
  cluster: ClusterView,
): { attached: PlannedRoute[]; attachments: Attachment[] } {
  const context = { grants: objects.grants, policies: new BackendPolicies(objects.policies, cluster), cluster };
  const byParent = Map.groupBy(
    gateways.flatMap(({ listeners }) => listeners),
    ({ parent }) => parent,
  );
  const known = gateways.flatMap(({ gateway, sets }) => [gateway, ...sets.map(({ set }) => set)]);
  const attachments: Attachment[] = [];
  const attached = objects.routes.toSorted(byAge).flatMap((route): PlannedRoute[] => {
    const references = (route.spec.parentRefs ?? []).flatMap((parentRef) => {
      const parent = known.find((one) => refersTo(route, parentRef, one));
      return parent === undefined ? [] : { parentRef, listeners: byParent.get(parent) ?? [] };
    });
    if (references.length === 0) return [];
    const read = readRoute(route, context);
    const own = new Map<ReadListener, Attachment>();
    const parents = references.map(({ parentRef, listeners }) => {
      const { sectionName, port } = parentRef;
      const named = listeners.filter(
        ({ listener }) => (sectionName ?? listener.name) === listener.name && (port ?? listener.port) === listener.port,
      );
      const allowed = named.filter((listener) => allowsRoute(listener, route, objects));
      const shared = allowed
        .map((listener) => ({ read, listener, hosts: sharedHosts(listener, route) }))
        .filter(({ hosts }) => hosts.length > 0);
      for (const one of shared) own.set(one.listener, one);
      const refusals = [
        named.length === 0 && {
          reason: 'NoMatchingParent',
          message: 'The parent has no listener of this name and port',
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
    attachments.push(...own.values());
    return [{ ...read, parents }];
  });
  return { attached, attachments };
}

/** A listener without a frontend still has its wish, so that a public authority is asked for its missing certificate. */
function certificatesOf({ refusal, listeners, attachments, ports }: PlannedGateway): Certificate[] {
  return listeners
    .filter((one) => (refusal ?? one.refusal ?? one.conflict) === undefined)
    .flatMap((one) => {
      const { namespace, annotations = {} } = one.parent.metadata ?? {};
      const owner = ownerOf(one.parent, GATEWAY_VERSION, one.parent.kind ?? '');
      const isCertManagers = Object.keys(annotations).some((name) => name.startsWith('cert-manager.io/'));
      const port = ports.find((planned) => one.isServed && planned.listeners.includes(one));
      // HAProxy's wildcards have one label, and the home's authority signs names: so a routed host may need its own entry.
      const isCovered = (host: string): boolean =>
        one.secrets.length === 1 && one.secrets[0] !== '' && ['', host.replace(/^[^.]*/, '*')].includes(one.host);
      const routed = attachments
        .flatMap(({ listener, hosts }) => (listener === one ? hosts : []))
        .filter((host) => !isCovered(host) && listenerFor(host, port?.listeners ?? []) === one);
      return one.secrets.flatMap((secret) =>
        [...new Set([one.host, ...routed])].map((host) => {
          const mayBeOrdered = host === one.host && !isCertManagers && secret.startsWith(`${namespace}/`);
          return { owner, frontend: port?.frontend.id ?? '', host, secret, mayBeOrdered };
        }),
      );
    });
}
