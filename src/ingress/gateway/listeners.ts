import { matchesLabels, selectorOf } from '../../api/selector.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import type { ClientCheck } from '../plan/route-plan.ts';
import {
  type Fault,
  type Gateway,
  GATEWAY_GROUP,
  type GatewayObjects,
  type GatewayRoute,
  type Listener,
  type ListenerSet,
  type Namespaces,
} from './gateway-objects.ts';
import { readAuthorities, readCertificate } from './tls-references.ts';

/** A listener of a Gateway or of one of its ListenerSets, and what is wrong with it. */
export interface ReadListener {
  readonly listener: Listener;
  /** The object that lists it. */
  readonly parent: Gateway | ListenerSet;
  /** Its hostname; `` for all. */
  readonly host: string;
  readonly kinds: readonly string[];
  /** `namespace/name` of each Secret that it may use. One that ends TLS and names none has `` for the home's authority. */
  readonly secrets: readonly string[];
  readonly clientCheck: ClientCheck | undefined;
  readonly refusal: Fault | undefined;
  readonly conflict: Fault | undefined;
  readonly unresolved: Fault | undefined;
  /** Whether it takes requests. */
  readonly isServed: boolean;
}

const KINDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['HTTP', ['HTTPRoute', 'GRPCRoute']],
  ['HTTPS', ['HTTPRoute', 'GRPCRoute']],
  ['TLS', ['TLSRoute']],
  ['TCP', ['TCPRoute']],
  ['UDP', ['UDPRoute']],
]);

/**
 * Judges each listener as the specification of Gateway API asks. Rivals within one object all lose; otherwise the Gateway wins,
 * then the earlier ListenerSet.
 */
export function readListeners(
  gateway: Gateway,
  sets: readonly ListenerSet[],
  { grants }: GatewayObjects,
  cluster: ClusterView,
): ReadListener[] {
  const read: ReadListener[] = [];
  for (const parent of [gateway, ...sets]) {
    const earlier = read.filter(({ conflict }) => conflict === undefined).map(({ listener }) => listener);
    // A listener that has lost to an earlier object is no rival within its own.
    const rivals = [...earlier, ...parent.spec.listeners.filter((one) => conflictOf(one, earlier) === undefined)];
    for (const listener of parent.spec.listeners) {
      const { kinds, wrongKinds } = kindsOf(listener);
      const endsTls =
        listener.protocol === 'HTTPS' || (listener.protocol === 'TLS' && listener.tls?.mode !== 'Passthrough');
      const found = (endsTls ? (listener.tls?.certificateRefs ?? []) : []).map((one) =>
        readCertificate(parent, one, grants, cluster),
      );
      const wrongSecret = found.find(({ fault }) => fault !== undefined)?.fault;
      const clients = readClientCheck(listener, gateway, grants, cluster);
      const refusal = KINDS.has(listener.protocol)
        ? clients.refusal
        : { reason: 'UnsupportedProtocol', message: `Only ${[...KINDS.keys()].join(', ')} are served` };
      const conflict = refusal === undefined ? conflictOf(listener, rivals) : undefined;
      read.push({
        listener,
        parent,
        host: listener.hostname ?? '',
        kinds,
        secrets: endsTls && found.length === 0 ? [''] : found.flatMap(({ secret }) => secret ?? []),
        clientCheck: clients.check,
        refusal,
        conflict,
        unresolved: wrongSecret ?? clients.unresolved ?? wrongKinds,
        isServed: (refusal ?? conflict ?? wrongSecret) === undefined,
      });
    }
  }
  return read;
}

/** The port with its transport, since TCP and UDP may have the same number. */
export function socketOf({ port, protocol }: Pick<Listener, 'port' | 'protocol'>): string {
  return `${port}/${protocol === 'UDP' ? 'UDP' : 'TCP'}`;
}

/** Whether the listener takes routes of this kind and namespace. */
export function allowsRoute(
  { listener, kinds, parent }: ReadListener,
  route: GatewayRoute,
  objects: GatewayObjects,
): boolean {
  const wanted = { from: 'Same', ...listener.allowedRoutes?.namespaces };
  return kinds.includes(route.kind ?? '') && allowsNamespace(wanted, parent, route.metadata?.namespace ?? '', objects);
}

/** Whether the parent's choice of namespaces includes this one. */
export function allowsNamespace(
  { from, selector }: Namespaces,
  parent: Gateway | ListenerSet,
  namespace: string,
  objects: GatewayObjects,
): boolean {
  if (from !== 'Selector') return from === 'All' || (from === 'Same' && namespace === parent.metadata?.namespace);
  try {
    const wanted = selectorOf(selector);
    return wanted !== null && matchesLabels(wanted, objects.labelsOf(namespace));
  } catch {
    return false; // the definitions do not check a selector's operators
  }
}

/** Whether every host that `inner` stands for is one that `outer` stands for. `` is every host. */
export function coversHost(outer: string, inner: string): boolean {
  return outer === '' || outer === inner || (outer.startsWith('*.') && inner.endsWith(outer.slice(1)));
}

/** The more specific a host, the higher. */
export function specificity(host: string): number {
  return host === '' || host.startsWith('*') ? host.length : 1000;
}

/** The most specific of one port's listeners that covers the host. */
export function listenerFor(host: string, listeners: readonly ReadListener[]): ReadListener | undefined {
  return listeners
    .filter((one) => coversHost(one.host, host))
    .toSorted((a, b) => specificity(b.host) - specificity(a.host))[0];
}

/** The hosts for which the route serves on the listener. */
export function sharedHosts({ host }: ReadListener, { spec: { hostnames = [] } }: GatewayRoute): string[] {
  if (hostnames.length === 0) return [host];
  return [...new Set(hostnames.flatMap((own) => (coversHost(host, own) ? own : coversHost(own, host) ? host : [])))];
}

function kindsOf({ protocol, allowedRoutes }: Listener): { kinds: readonly string[]; wrongKinds?: Fault } {
  const [served, named] = [KINDS.get(protocol) ?? [], allowedRoutes?.kinds ?? []];
  if (named.length === 0) return { kinds: served };
  const kinds = named.flatMap(({ group = GATEWAY_GROUP, kind }) =>
    group === GATEWAY_GROUP && served.includes(kind) ? kind : [],
  );
  const message = `The protocol ${protocol} takes ${served.join(' and ') || 'no routes'}`;
  return kinds.length < named.length ? { kinds, wrongKinds: { reason: 'InvalidRouteKinds', message } } : { kinds };
}

function readClientCheck(
  { protocol, port, tls }: Listener,
  gateway: Gateway,
  grants: GatewayObjects['grants'],
  cluster: ClusterView,
): { check?: ClientCheck; refusal?: Fault; unresolved?: Fault | undefined } {
  if (tls?.frontendValidation !== undefined)
    return {
      refusal: { reason: 'UnsupportedValue', message: "Closed: move frontendValidation to the Gateway's tls.frontend" },
    };
  const { frontend } = gateway.spec.tls ?? {};
  const { validation } = frontend?.perPort?.find((one) => one.port === port)?.tls ?? frontend?.default ?? {};
  if (validation === undefined || (protocol !== 'HTTPS' && (protocol !== 'TLS' || tls?.mode === 'Passthrough')))
    return {};
  const { pem, fault, refusal } = readAuthorities(gateway, validation.caCertificateRefs, grants, cluster);
  if (refusal !== undefined) return { refusal, unresolved: fault };
  return { check: { authorities: pem, isOptional: validation.mode === 'AllowInsecureFallback' }, unresolved: fault };
}

/** HTTPS and TLS share a port, since the handshake names the host. */
function conflictOf(listener: Listener, all: readonly Listener[]): Fault | undefined {
  const family = ({ protocol }: Listener): string => protocol.replace('HTTPS', 'TLS');
  const others = all.filter(
    (one) => one !== listener && socketOf(one) === socketOf(listener) && KINDS.has(one.protocol),
  );
  const rival = others.find((one) => family(one) !== family(listener));
  if (rival !== undefined)
    return {
      reason: 'ProtocolConflict',
      message: `Port ${listener.port} cannot take both ${rival.protocol} and ${listener.protocol}`,
    };
  const isTaken = others.some(({ hostname }) => hostname === listener.hostname);
  return isTaken
    ? { reason: 'HostnameConflict', message: 'Another listener has the same port and hostname' }
    : undefined;
}
