import { addressAt, addressCount, holds, parseAddress, parseNetwork } from './address.ts';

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
  const [to, own] = [parseNetwork(present), parseAddress(address)];
  const from = parseNetwork(former.find((one) => holds(one, address)) ?? '');
  if (to === undefined || own === undefined || from === undefined || holds(to, address)) return address;
  return addressAt(present, (own.value - from.value) % addressCount(to));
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
