import { holds } from './address.ts';
import type { Node, Service } from './objects.ts';
import { ownOfHosts } from './validation/ip.ts';

/** The addresses that others have. */
export interface AddressOwners {
  /** The ranges of pods and Services, and the API's addresses as ranges of one. */
  readonly ranges: readonly string[];
  readonly nodes: readonly Node[];
  readonly services: readonly Service[];
}

/**
 * Why one of a Service's `externalIPs` is without effect; undefined when it has effect. Whoever may edit a Service could
 * otherwise answer for a board, the API or another Service (CVE-2020-8554). Services of kube-system are an administrator's.
 */
export function externalIpRefusal(
  service: Service,
  address: string,
  { ranges, nodes, services }: AddressOwners,
): string | undefined {
  const { namespace, creationTimestamp = '' } = service.metadata ?? {};
  if (namespace === 'kube-system') return undefined;
  const node = nodes.find(({ status }) => status?.addresses?.some((one) => one.address === address));
  if (node !== undefined) return `it is the address of board ${node.metadata?.name}`;
  const all = [...ranges, ...nodes.flatMap(({ spec }) => spec?.podCIDRs ?? [])];
  if (all.some((range) => holds(range, address)) || ownOfHosts(address) !== undefined)
    return 'it is an address of pods, of Services or of the API';
  const other = services.find(({ metadata, spec, status }) => {
    if (spec?.clusterIP === address || spec?.clusterIPs?.includes(address) === true) return true;
    if (metadata?.namespace === namespace) return false;
    const isOlder = (metadata?.creationTimestamp ?? '') < creationTimestamp;
    return (
      status?.loadBalancer?.ingress?.some(({ ip }) => ip === address) || (isOlder && sharesPort(service, spec, address))
    );
  });
  return other === undefined
    ? undefined
    : `it belongs to the Service ${other.metadata?.namespace}/${other.metadata?.name}`;
}

function sharesPort({ spec }: Service, other: Service['spec'], address: string): boolean {
  const isTaken = ({ port, protocol }: { port: number; protocol?: string }): boolean =>
    other?.ports?.some((one) => one.port === port && one.protocol === protocol) === true;
  return other?.externalIPs?.includes(address) === true && spec?.ports?.some(isTaken) === true;
}
