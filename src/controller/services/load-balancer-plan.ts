import { canonicalIp, familyOf, type IpFamily, isIp, isIpv4, isUnicastIpv6 } from '../../api/address.ts';
import { assignedAddresses, LOAD_BALANCER_CLASS } from '../../api/load-balancer.ts';
import type { Service } from '../../api/objects.ts';
import { textHash } from '../../api/text-hash.ts';
import { type AddressPool, poolAddresses, poolHolds, poolOfFamily } from '../../api/address-pool.ts';
import { keyOf } from '../controller.ts';

/** What a Service asks for. */
export interface AddressWish {
  /** This one and no other; undefined: any of the pool. */
  readonly address?: string;
  /** Services that say the same key may share an address. */
  readonly sharingKey?: string;
  /** Name of a pool; the usual one when there is none of that name. */
  readonly pool?: string;
}

/** What decides over addresses beside the Service itself. */
export interface AddressContext {
  readonly pool: AddressPool;
  readonly services: readonly Service[];
  /** Why an address is nobody's to take, for instance `the address of board w1`. */
  readonly reserved: ReadonlyMap<string, string>;
}

/** Addresses to try in this order, or why there is none. */
export type AddressPlan = { readonly addresses: readonly string[] } | { readonly reason: string; readonly why: string };

/** In order of precedence: both names of MetalLB's annotations, and kube-vip's. */
const ADDRESS_ANNOTATIONS = [
  'metallb.io/loadBalancerIPs',
  'metallb.universe.tf/loadBalancerIPs',
  'kube-vip.io/loadbalancerIPs',
];
const SHARING_ANNOTATIONS = ['metallb.io/allow-shared-ip', 'metallb.universe.tf/allow-shared-ip'];
const POOL_ANNOTATIONS = ['metallb.io/address-pool', 'metallb.universe.tf/address-pool'];

/** Whether the Service wants an address, and from this cluster's boards. */
export function isOurs({ spec }: Service): boolean {
  const { type, loadBalancerClass = LOAD_BALANCER_CLASS } = spec ?? {};
  return type === 'LoadBalancer' && loadBalancerClass === LOAD_BALANCER_CLASS;
}

/** What the Service asks for, in any of the ways in which people write it. */
export function wishOf({ metadata, spec }: Service, family: IpFamily = 'IPv4'): AddressWish {
  const first = (names: readonly string[]): string | undefined =>
    names.map((name) => metadata?.annotations?.[name]?.trim()).find((value) => value !== undefined && value !== '');
  const listed = (first(ADDRESS_ANNOTATIONS) ?? spec?.loadBalancerIP ?? '').split(',').map((one) => one.trim());
  const isOf = (text: string, families: readonly string[]): boolean => isIp(text) && families.includes(familyOf(text));
  // Without one of this family, a text that none of the Service's families can use is the wish, and is refused.
  const text =
    listed.find((one) => isOf(one, [family])) ?? listed.find((one) => one !== '' && !isOf(one, spec?.ipFamilies ?? []));
  const address = text === undefined ? undefined : (canonicalIp(text) ?? text);
  const [sharingKey, pool] = [first(SHARING_ANNOTATIONS), first(POOL_ANNOTATIONS)];
  return {
    ...(address === undefined ? {} : { address }),
    ...(sharingKey === undefined ? {} : { sharingKey }),
    ...(pool === undefined ? {} : { pool }),
  };
}

/** The addresses of one family that the Service may have, the one that it has first. */
export function planAddress(service: Service, context: AddressContext, family: IpFamily = 'IPv4'): AddressPlan {
  const [pool, { reserved }] = [poolOfFamily(context.pool, family), context];
  const wish = wishOf(service, family);
  const others = context.services.filter((other) => keyOf(other) !== keyOf(service));
  const users = usersByAddress(others);
  const isFree = (address: string): boolean =>
    !reserved.has(address) && (users.get(address) ?? []).every((other) => mayShare(service, other, family));
  if (wish.address !== undefined && !isUsable(wish.address, family))
    return { reason: 'AddressNotUsable', why: `"${wish.address}" is not an ${family} address that a Service can have` };
  if (wish.address !== undefined) return planFixed(service, wish.address, { users, reserved });
  if (pool.ranges.length === 0)
    return {
      reason: 'NoAddressPool',
      why: `nobody has said which ${family === 'IPv4' ? '' : 'IPv6 '}addresses Services may have`,
    };
  const own = assignedAddresses(service).filter((address) => poolHolds(pool, address) && isFree(address));
  const shared =
    wish.sharingKey === undefined ? [] : [...users.keys()].filter((one) => poolHolds(pool, one) && isFree(one));
  const free = poolAddresses(pool, textHash(keyOf(service)))
    .filter((address) => !users.has(address) && !reserved.has(address))
    .take(ADDRESSES_TRIED_MAX);
  const addresses = [...new Set([...own, ...shared, ...free])];
  if (addresses.length > 0) return { addresses };
  return { reason: 'AddressPoolUsedUp', why: 'each address of the pool is in use' };
}

/** Somebody on the network may have an address that no Service has; this many in a row are no accident. */
const ADDRESSES_TRIED_MAX = 32;

function isUsable(address: string, family: IpFamily): boolean {
  return family === 'IPv4' ? isIpv4(address) && address !== '0.0.0.0' : isUnicastIpv6(address);
}

function planFixed(
  service: Service,
  address: string,
  { users, reserved }: { users: ReadonlyMap<string, readonly Service[]>; reserved: ReadonlyMap<string, string> },
): AddressPlan {
  const owner = reserved.get(address);
  if (owner !== undefined) return { reason: 'AddressNotUsable', why: `${address} is ${owner}` };
  const rival = users.get(address)?.find((other) => !mayShare(service, other, familyOf(address)));
  if (rival === undefined) return { addresses: [address] };
  return { reason: 'AddressInUse', why: `${address} belongs to the Service ${keyOf(rival)}, which does not share it` };
}

function usersByAddress(services: readonly Service[]): ReadonlyMap<string, readonly Service[]> {
  const users = new Map<string, Service[]>();
  for (const service of services) {
    if (service.spec?.type !== 'LoadBalancer') continue;
    for (const { ip } of service.status?.loadBalancer?.ingress ?? [])
      if (ip !== undefined) users.set(ip, [...(users.get(ip) ?? []), service]);
  }
  return users;
}

/**
 * Two Services share an address when both ask for that, their ports differ, and one board can serve both: with client
 * addresses kept, only one that has pods of both.
 */
function mayShare(one: Service, other: Service, family: IpFamily): boolean {
  const [a, b] = [wishOf(one, family), wishOf(other, family)];
  const bothAsk =
    (a.sharingKey !== undefined && a.sharingKey === b.sharingKey) ||
    (a.address !== undefined && a.address === b.address);
  if (!bothAsk) return false;
  const taken = new Set(portsOf(other));
  if (portsOf(one).some((port) => taken.has(port))) return false;
  const isLocal = [one, other].some(({ spec }) => spec?.externalTrafficPolicy === 'Local');
  return !isLocal || selectorText(one) === selectorText(other);
}

function portsOf({ spec }: Service): string[] {
  return (spec?.ports ?? []).map(({ port, protocol = 'TCP' }) => `${protocol} ${port}`);
}

function selectorText({ metadata, spec }: Service): string {
  return JSON.stringify([
    metadata?.namespace,
    Object.entries(spec?.selector ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1)),
  ]);
}
