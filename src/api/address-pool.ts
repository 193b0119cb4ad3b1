import { addressCount, formatIpv4, parseIpv4, parseIpv4Cidr } from './ipv4.ts';

/** Addresses from the first to the last, as numbers. */
interface AddressRange {
  readonly first: number;
  readonly last: number;
}

/** Addresses that Services may have. */
export interface AddressPool {
  readonly ranges: readonly AddressRange[];
  /** Parts of the text that are no addresses. */
  readonly wrong: readonly string[];
}

/** As many as a home's network holds: more are not looked at for a free one. */
const ADDRESSES_MAX = 65_536;

/** Reads `192.168.1.200-192.168.1.219, 192.168.1.240/29, 192.168.1.250`. */
export function parsePool(text: string): AddressPool {
  const parts = text
    .split(/[-–]/)
    .map((side) => side.trim())
    .join('-')
    .split(/[\s,]+/)
    .filter((part) => part !== '');
  const ranges: AddressRange[] = [];
  const wrong: string[] = [];
  for (const part of parts) {
    const range = parseRange(part);
    if (range === undefined) wrong.push(part);
    else ranges.push(range);
  }
  return { ranges, wrong };
}

function parseRange(text: string): AddressRange | undefined {
  const cidr = parseIpv4Cidr(text);
  if (cidr !== undefined) return { first: cidr.base, last: cidr.base + addressCount(cidr) - 1 };
  const [from = '', to = from, ...rest] = text.split('-');
  const [first, last] = [parseIpv4(from), parseIpv4(to)];
  if (first === undefined || last === undefined || last < first || rest.length > 0) return undefined;
  return { first, last };
}

/** Whether the pool has the address. */
export function poolHolds({ ranges }: AddressPool, address: string): boolean {
  const number = parseIpv4(address);
  return number !== undefined && ranges.some(({ first, last }) => first <= number && number <= last);
}

/**
 * Each address of the pool once, from the `start`th on and round: a Service that is made anew finds its old one. Those
 * that end in 0 or 255 are left out: they may be the network's own, and some devices believe it of all.
 */
export function* poolAddresses({ ranges }: AddressPool, start: bigint): Generator<string> {
  const count = ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  if (count === 0) return;
  const offset = Number(start % BigInt(count));
  for (let i = 0; i < Math.min(count, ADDRESSES_MAX); i += 1) {
    let index = (offset + i) % count;
    for (const { first, last } of ranges) {
      const size = last - first + 1;
      if (index < size) {
        const address = first + index;
        if (address % 256 !== 0 && address % 256 !== 255) yield formatIpv4(address);
        break;
      }
      index -= size;
    }
  }
}
