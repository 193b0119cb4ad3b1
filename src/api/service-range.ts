import { addressCount, formatAddress, holds, type Network, parseNetwork } from './address.ts';
import type { ServiceCIDR } from './objects.ts';

/** An IPv4 range that Services get addresses from. */
export class ServiceRange {
  readonly #network: Network;
  readonly size: number;

  /** @throws RangeError when the text is no IPv4 prefix */
  constructor(cidr: string) {
    const parsed = parseNetwork(cidr, 'IPv4');
    if (parsed === undefined) throw new RangeError(`"${cidr}" is not an IPv4 prefix such as 10.96.0.0/12`);
    this.#network = parsed;
    this.size = Number(addressCount(parsed));
  }

  /** Whether a Service may have the address: not the network's own, nor the broadcast address. */
  includes(address: string): boolean {
    return holds(this.#network, address) && address !== this.at(0) && address !== this.at(this.size - 1);
  }

  at(offset: number): string {
    return formatAddress({ ...this.#network, value: this.#network.value + BigInt(offset) });
  }
}

/** The IPv4 ranges among those that a ServiceCIDR names. */
export function rangesOf({ spec }: ServiceCIDR): ServiceRange[] {
  return (spec?.cidrs ?? [])
    .filter((cidr) => parseNetwork(cidr, 'IPv4') !== undefined)
    .map((cidr) => new ServiceRange(cidr));
}
