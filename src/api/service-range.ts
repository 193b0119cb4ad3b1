import {
  addressCount,
  formatAddress,
  formatNetwork,
  holds,
  type IpFamily,
  isCidr,
  type Network,
  parseNetwork,
} from './address.ts';
import type { ServiceCIDR } from './objects.ts';

/** Addresses are drawn by chance from at most this many of a range. */
const SIZE_MAX = 2 ** 32;

/** A range that Services get addresses from. */
export class ServiceRange {
  readonly #network: Network;
  readonly size: number;

  /** @throws RangeError when the text is no network */
  constructor(cidr: string) {
    const parsed = parseNetwork(cidr);
    if (parsed === undefined) throw new RangeError(`"${cidr}" is not a network such as 10.96.0.0/12`);
    this.#network = parsed;
    this.size = Math.min(Number(addressCount(parsed)), SIZE_MAX);
  }

  get family(): IpFamily {
    return this.#network.family;
  }

  get cidr(): string {
    return formatNetwork(this.#network);
  }

  /** Whether a Service may have the address: not the network's own, nor the broadcast address of IPv4. */
  includes(address: string): boolean {
    const isBroadcast = this.family === 'IPv4' && address === this.at(this.size - 1);
    return holds(this.#network, address) && address !== this.at(0) && !isBroadcast;
  }

  at(offset: number): string {
    return formatAddress({ family: this.family, value: this.#network.value + BigInt(offset) });
  }
}

/** The ranges that a ServiceCIDR names. */
export function rangesOf({ spec }: ServiceCIDR): ServiceRange[] {
  return (spec?.cidrs ?? []).filter(isCidr).map((cidr) => new ServiceRange(cidr));
}

/** Reads `--service-cluster-ip-range`: one range, or one of each family. @throws RangeError for anything else */
export function parseServiceRanges(text: string): ServiceRange[] {
  const ranges = text.split(',').map((cidr) => new ServiceRange(cidr.trim()));
  if (new Set(ranges.map(({ family }) => family)).size < ranges.length)
    throw new RangeError(`"${text}" has two ranges of one family`);
  return ranges;
}
