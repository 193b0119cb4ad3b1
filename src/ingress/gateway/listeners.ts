import { matchesLabels, selectorOf } from '../../api/selector.ts';
import type { ClusterView } from '../plan/cluster-view.ts';
import {
  type Fault,
  type Gateway,
  GATEWAY_GROUP,
  type GatewayObjects,
  type GatewayRoute,
  isGranted,
  type Listener,
} from './gateway-objects.ts';

/** A listener of a Gateway, and what is wrong with it. */
export interface ReadListener {
  readonly listener: Listener;
  /** Its hostname; `` for all. */
  readonly host: string;
  readonly kinds: readonly string[];
  /** `namespace/name` of each Secret that it may use. An HTTPS listener that names none has `` for the home's authority. */
  readonly secrets: readonly string[];
  readonly refusal: Fault | undefined;
  readonly conflict: Fault | undefined;
  readonly unresolved: Fault | undefined;
  /** Whether it takes requests. */
  readonly isServed: boolean;
}

const KINDS = ['HTTPRoute', 'GRPCRoute'];

/** Judges each listener as the specification of Gateway API asks. */
export function readListeners(gateway: Gateway, { grants }: GatewayObjects, cluster: ClusterView): ReadListener[] {
  const { listeners } = gateway.spec;
  return listeners.map((listener) => {
    const refusal = refusalOf(listener, gateway);
    const named = listener.allowedRoutes?.kinds ?? [];
    const known = named.filter(({ group = GATEWAY_GROUP, kind }) => group === GATEWAY_GROUP && KINDS.includes(kind));
    const kinds =
      refusal?.reason === 'UnsupportedProtocol' ? [] : named.length === 0 ? KINDS : known.map(({ kind }) => kind);
    const wrongKinds =
      known.length < named.length
        ? { reason: 'InvalidRouteKinds', message: `Only ${KINDS.join(' and ')} are served` }
        : undefined;
    const found = (listener.protocol === 'HTTPS' ? (listener.tls?.certificateRefs ?? []) : []).map((reference) => {
      const { group = '', kind = 'Secret', namespace = gateway.metadata?.namespace ?? '', name } = reference;
      const secret = `${namespace}/${name}`;
      if (!isGranted(gateway, { kind, namespace, name }, grants))
        return { fault: { reason: 'RefNotPermitted', message: `No ReferenceGrant allows the use of ${secret}` } };
      const fault = {
        reason: 'InvalidCertificateRef',
        message: `${secret} is no Secret with a certificate and its key`,
      };
      if (group !== '' || kind !== 'Secret') return { fault };
      return cluster.certificateNames(namespace, name) === undefined ? { secret, fault } : { secret };
    });
    const wrongSecret = found.find(({ fault }) => fault !== undefined)?.fault;
    const conflict = refusal === undefined ? conflictOf(listener, listeners) : undefined;
    return {
      listener,
      host: listener.hostname ?? '',
      kinds,
      secrets: listener.protocol === 'HTTPS' && found.length === 0 ? [''] : found.flatMap(({ secret }) => secret ?? []),
      refusal,
      conflict,
      unresolved: wrongSecret ?? wrongKinds,
      isServed: (refusal ?? conflict ?? wrongSecret) === undefined,
    };
  });
}

/** Whether the listener takes routes of this kind and namespace. */
export function allowsRoute(
  { listener, kinds }: ReadListener,
  gateway: Gateway,
  route: GatewayRoute,
  objects: GatewayObjects,
): boolean {
  const { from = 'Same', selector } = listener.allowedRoutes?.namespaces ?? {};
  const { namespace = '' } = route.metadata ?? {};
  if (!kinds.includes(route.kind ?? '')) return false;
  if (from !== 'Selector') return from === 'All' || (from === 'Same' && namespace === gateway.metadata?.namespace);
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

function refusalOf({ protocol, tls }: Listener, { spec }: Gateway): Fault | undefined {
  if (protocol !== 'HTTP' && protocol !== 'HTTPS')
    return { reason: 'UnsupportedProtocol', message: 'Only HTTP and HTTPS are served' };
  const hasGuard = protocol === 'HTTPS' && (spec.tls?.frontend ?? tls?.frontendValidation) !== undefined;
  return hasGuard
    ? { reason: 'UnsupportedValue', message: 'Client certificates cannot be checked, so the listener stays closed' }
    : undefined;
}

function conflictOf(listener: Listener, all: readonly Listener[]): Fault | undefined {
  const others = all.filter((one) => one !== listener && one.port === listener.port && one.protocol.startsWith('HTTP'));
  if (others.some(({ protocol }) => protocol !== listener.protocol))
    return { reason: 'ProtocolConflict', message: `Port ${listener.port} cannot take both HTTP and HTTPS` };
  const isTaken = others.some(({ hostname }) => hostname === listener.hostname);
  return isTaken
    ? { reason: 'HostnameConflict', message: 'Another listener has the same port and hostname' }
    : undefined;
}
