import { addressAt, holds, isIpv6, parseAddress, parseNetwork } from './address.ts';
import type { Node } from './objects.ts';

/**
 * The cluster's IPv6 addresses. All follow from the setting `ipv6Prefix`, a private /48, and from IPv4 addresses: so boards agree on
 * them without the API, and nothing has to be allocated when a running cluster switches IPv6 on.
 */

const SUBNET = 1n << 64n;
/** Subnets from this one on belong to pods. */
const FIRST_POD_SUBNET = 0x8000n;

/** The network that boards share on the home's link, the Services' range, and the range of all pods. */
export function ipv6Ranges(prefix: string): { boards: string; services: string; pods: string } {
  return {
    boards: `${addressAt(prefix, 0)}/64`,
    services: `${addressAt(prefix, SUBNET)}/108`,
    pods: `${addressAt(prefix, FIRST_POD_SUBNET * SUBNET)}/49`,
  };
}

/** A board's address ends in its IPv4 address. */
export function boardIpv6(prefix: string, ipv4: string): string {
  return addressAt(prefix, parseAddress(ipv4)?.value ?? 0n);
}

/** A board's /64 for pods is numbered by its /24. */
export function podIpv6Cidr(prefix: string, ipv4Cidr: string): string {
  const number = ((parseNetwork(ipv4Cidr)?.value ?? 0n) >> 8n) % FIRST_POD_SUBNET;
  return `${addressAt(prefix, (FIRST_POD_SUBNET + number) * SUBNET)}/64`;
}

/** The /48 in which an address or a network lies. */
export function prefixOf(text: string): string {
  return `${addressAt(`${text.split('/')[0]}/48`, 0)}/48`;
}

/** A Node's podCIDRs without the one that `podIpv6Cidr` made, under whichever prefix. */
export function withoutPlannedCidr(podCidrs: readonly string[]): readonly string[] {
  const [first = '', second = '', ...more] = podCidrs;
  const isPlanned =
    more.length === 0 &&
    holds('fd00::/8', second.split('/')[0] ?? '') &&
    second === podIpv6Cidr(prefixOf(second), first);
  return isPlanned ? [first] : podCidrs;
}

/** The Node's IPv6 address; undefined while the board has IPv6 switched off. */
export function nodeIpv6(node: Node | undefined): string | undefined {
  return node?.status?.addresses?.find(({ type, address }) => type === 'InternalIP' && isIpv6(address))?.address;
}
