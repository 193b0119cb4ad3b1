import { isIpv4 } from '../../api/address.ts';
import { isSharedWith, SHARE_WITH } from '../../api/load-balancer.ts';
import type { Service, ServicePort } from '../../api/objects.ts';
import { ownOfHosts } from '../../api/validation/ip.ts';
import type { ClusterView } from './cluster-view.ts';
import type { Backend } from './route-plan.ts';

/** One port of a Service, by name or number. */
export interface ServiceTarget {
  readonly namespace: string;
  readonly name: string;
  readonly port: string | number;
  /** Asks for the pods' own addresses even where the Service has one. */
  readonly wantsPods?: boolean;
  readonly isUdp?: boolean;
}

/** Servers as `address:port`, or the reason why there are none. A Service that merely lacks ready pods has no problem. */
export interface Servers {
  readonly servers: readonly string[];
  readonly problem?: string;
  readonly appProtocol?: string | undefined;
  readonly portName?: string | undefined;
  /** The name outside the cluster that the servers stand for. */
  readonly externalName?: string;
}

const ALIASES_MAX = 4;

/** Finds a Service's servers. Its own address stands for its pods, which then come and go without a reload of the engine. */
export function serviceServers(target: ServiceTarget, cluster: ClusterView, aliases = 0): Servers {
  const { namespace, name, port: wanted, wantsPods = false, isUdp = false } = target;
  const transport = isUdp ? 'UDP' : 'TCP';
  const service = cluster.service(namespace, name);
  if (service === undefined) return none(`There is no Service "${name}" in the namespace ${namespace}`);
  const { clusterIP = '', type } = service.spec ?? {};
  const hasAddress = isIpv4(clusterIP);
  // ExternalName and headless Services need not list their ports.
  const unlisted = !hasAddress && typeof wanted === 'number' ? { port: wanted } : undefined;
  const listed = portOf(service, wanted, transport);
  const port: ServicePort | undefined = listed ?? unlisted;
  if (port === undefined) return none(`The Service "${name}" has no ${transport} port ${wanted}`);
  const { appProtocol, name: portName } = port;
  if (type === 'ExternalName') {
    const number = typeof port.targetPort === 'number' && port.targetPort > 0 ? port.targetPort : port.port;
    return { appProtocol, ...aliasServers(service, { ...target, port: number }, cluster, aliases), portName };
  }
  if (hasAddress && !wantsPods) return { servers: [`${clusterIP}:${port.port}`], appProtocol, portName };
  const ready = cluster.slices(namespace, name).flatMap(({ endpoints, ports }) => {
    const number =
      listed === undefined ? port.port : ports?.find((one) => (one.name ?? '') === (port.name ?? ''))?.port;
    const serving = (endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false);
    const addresses = serving.flatMap((endpoint) => endpoint.addresses.slice(0, 1)).filter((one) => isIpv4(one));
    return number === undefined ? [] : addresses.map((address) => `${address}:${number}`);
  });
  return { servers: [...new Set(ready)].toSorted(), appProtocol, portName };
}

/** The protocol that the port's `appProtocol` names, if the engine speaks it. */
export function protocolOf({ appProtocol }: Servers): Backend['protocol'] | undefined {
  if (appProtocol === 'kubernetes.io/h2c') return 'h2c';
  return appProtocol === 'kubernetes.io/wss' || appProtocol?.toLowerCase() === 'https' ? 'https' : undefined;
}

/** The Service that a name such as `web.home.svc.cluster.local` or `web.home.svc` stands for. */
export function serviceNamed(host: string, { domain }: ClusterView): { namespace: string; name: string } | undefined {
  const [name = '', namespace = '', svc, ...rest] = host.split('.');
  return svc === 'svc' && ['', domain].includes(rest.join('.')) ? { namespace, name } : undefined;
}

/** The server at a name or address outside the cluster. The engine passes NetworkPolicies, so it fetches nothing inside this way. */
export function outsideServers(host: string, port: number, cluster: ClusterView): Servers {
  const address = isIpv4(host) ? host : cluster.addressOf(host);
  if (address === undefined) return none(`The board finds no IPv4 address for "${host}"`);
  if (cluster.isInside(address) || ownOfHosts(address) !== undefined || address.startsWith('0.'))
    return none(`"${host}" is an address of a pod, a Service or a board: name a Service instead`);
  return { servers: [`${address}:${port}`], ...(address === host ? {} : { externalName: host }) };
}

function aliasServers(
  alias: Service,
  target: ServiceTarget & { port: number },
  cluster: ClusterView,
  aliases: number,
): Servers {
  const host = (alias.spec?.externalName ?? '').replace(/\.$/, '');
  const inside = serviceNamed(host, cluster);
  if (inside === undefined) return outsideServers(host, target.port, cluster);
  if (aliases >= ALIASES_MAX) return none(`The Service "${target.name}" is one of a circle of ExternalNames`);
  const other = cluster.service(inside.namespace, inside.name);
  if (inside.namespace !== target.namespace && (other === undefined || !isSharedWith(other, target.namespace)))
    return none(
      `${host} is in another namespace: that Service needs the annotation ${SHARE_WITH}: ${target.namespace}`,
    );
  return serviceServers({ ...target, ...inside }, cluster, aliases + 1);
}

/** As in ingress-nginx, a number may also be the port of the pods. */
function portOf({ spec }: Service, wanted: string | number, transport: string): ServicePort | undefined {
  const ports = (spec?.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === transport);
  return (
    ports.find(({ name, port }) => name === wanted || port === wanted) ??
    ports.find(({ targetPort }) => targetPort === wanted)
  );
}

function none(problem: string): Servers {
  return { servers: [], problem };
}
