import { addressCount, formatIpv4, holdsIpv4, parseIpv4, parseIpv4Cidr } from './ipv4.ts';

/** The home's network now and under earlier routers, the latest first; each as `192.168.1.0/24`. */
export interface HomeNetworks {
  readonly present: string;
  readonly former: readonly string[];
}

/**
 * An address of a former network, with the same host number in the present one. Any other address stays: its owner may route it on
 * purpose.
 */
export function movedAddress(address: string, { present, former }: HomeNetworks): string {
  const [to, number] = [parseIpv4Cidr(present), parseIpv4(address)];
  if (to === undefined || number === undefined || holdsIpv4(to, address)) return address;
  const from = former.map(parseIpv4Cidr).find((one) => one !== undefined && holdsIpv4(one, address));
  return from === undefined ? address : formatIpv4(to.base + ((number - from.base) % addressCount(to)));
}

/** A copy of a JSON value in which `movedAddress` has replaced each address. */
export function withMovedAddresses<T>(value: T, networks: HomeNetworks | undefined): T {
  if (networks === undefined || networks.former.length === 0) return value;
  const moved = (_key: string, one: unknown): unknown =>
    typeof one === 'string'
      ? one.replaceAll(/\b\d{1,3}(?:\.\d{1,3}){3}\b/g, (found) => movedAddress(found, networks))
      : one;
  return JSON.parse(JSON.stringify(value), moved) as T;
}
