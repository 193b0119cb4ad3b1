import { familyOf } from './address.ts';
import { conditionOf } from './condition.ts';
import type { KubeObject, Node, Service } from './objects.ts';

/** The class of Services that ask for an address from this cluster's boards; those without a class get one too. */
export const LOAD_BALANCER_CLASS = 'bramble/load-balancer';

/** `spec.controller` of the IngressClasses that this cluster serves itself. */
export const INGRESS_CONTROLLER = 'bramble/ingress';

/**
 * Condition of a Service whose addresses the boards answer for. Without it the addresses in its status are another's:
 * MetalLB's, or a person's.
 */
const ADDRESS_ASSIGNED = 'bramble/AddressAssigned';

/** The same for its IPv6 address. Releases without IPv6 do not look at it. */
const IPV6_ASSIGNED = 'bramble/IPv6AddressAssigned';

/** The ConfigMap with the network settings of the cluster. */
export const NETWORK_SETTINGS = { namespace: 'kube-system', name: 'bramble-network' } as const;

type Condition = NonNullable<NonNullable<Service['status']>['conditions']>[number];

/** That condition, for this address. @param time as RFC 3339 */
export function addressAssigned(address: string, time: string): Condition {
  const message = `boards of this cluster answer for ${address}`;
  const type = familyOf(address) === 'IPv4' ? ADDRESS_ASSIGNED : IPV6_ASSIGNED;
  return { type, status: 'True', reason: 'AddressAssigned', message, lastTransitionTime: time };
}

/** Whether `addressAssigned` made the condition. */
export function isAssignment({ type }: Condition): boolean {
  return type === ADDRESS_ASSIGNED || type === IPV6_ASSIGNED;
}

/** Addresses of the Service that the boards answer for. Whoever writes another one into the status takes the Service over. */
export function assignedAddresses(service: Service): readonly string[] {
  if (service.spec?.type !== 'LoadBalancer') return [];
  const addresses = (service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
  return addresses.filter((address) => {
    const { type, message } = addressAssigned(address, '');
    const condition = conditionOf(service, type);
    return condition?.status === 'True' && condition.message === message;
  });
}

/** Names under `.local` by which the home finds a Service, separated by commas; its own name unless set. */
export const LOCAL_NAMES = 'bramble/local-names';

/** Whether the name has one word before `.local`: most devices look no other up by multicast. */
export function isLocalName(name: string): boolean {
  return /^[a-z0-9][-a-z0-9]*\.local$/.test(name);
}

/** Names of the Service in the home's network. */
export function localNames({ metadata }: Service): readonly string[] {
  const named = metadata?.annotations?.[LOCAL_NAMES]?.split(',') ?? [`${metadata?.name}.local`];
  return named.map((name) => name.trim().toLowerCase()).filter(isLocalName);
}

/**
 * The Service that has each name. Boards' names and the page's usual one are nobody's. The engines' names go first, since the engines leave out those of
 * older Services; then the oldest Service has a name.
 */
export function nameHolders(services: readonly Service[], nodes: readonly Node[]): ReadonlyMap<string, Service> {
  const place = (service: Service): string => {
    const { creationTimestamp, namespace, name } = service.metadata ?? {};
    return `${Number(!isEngineService(service))} ${creationTimestamp} ${namespace}/${name}`;
  };
  const youngestFirst = services
    .filter((service) => assignedAddresses(service).length > 0)
    .toSorted((a, b) => (place(a) < place(b) ? 1 : -1));
  const holders = new Map(
    youngestFirst.flatMap((service) => localNames(service).map((name) => [name, service] as const)),
  );
  for (const { metadata } of nodes) holders.delete(`${metadata?.name}.local`);
  holders.delete('bramble.local');
  return holders;
}

/** The Service by whose address the engines are reached. */
export const INGRESS_SERVICE = { namespace: 'kube-system', name: 'bramble-ingress' } as const;

/** Whether the Service leads to the engines, which have checked its names against those of other Services. */
export function isEngineService({ metadata }: Service): boolean {
  return (
    metadata?.namespace === INGRESS_SERVICE.namespace &&
    metadata.labels?.['app.kubernetes.io/name'] === INGRESS_SERVICE.name
  );
}

/** Ports at which the engine listens on its board; that Service leads to them from 80 and 443. */
export const INGRESS_PORTS = { http: 10_080, https: 10_443 } as const;

/** Where a control board shows its engine's latest requests: beside the controllers' metrics. */
export const ACCESS_LOG = { port: 10_257, path: '/access-log' } as const;

/** On an Ingress or a Service: other namespaces that may use its hosts, or lead to it by an ExternalName. `*` is all. */
export const SHARE_WITH = 'bramble/share-with';

/** Whether the object's annotation `bramble/share-with` names the namespace. */
export function isSharedWith({ metadata }: KubeObject, namespace: string): boolean {
  const named = metadata?.annotations?.[SHARE_WITH]?.split(',') ?? [];
  return named.some((name) => name.trim() === namespace || name.trim() === '*');
}
