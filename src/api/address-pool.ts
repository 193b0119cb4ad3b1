import { addressCount, formatAddress, type IpFamily, parseAddress, parseNetwork } from './address.ts';

/** Addresses from the first to the last, as numbers. */
interface AddressRange {
  readonly family: IpFamily;
  readonly first: bigint;
  readonly last: bigint;
}

/** Addresses that Services may have. */
export interface AddressPool {
  readonly ranges: readonly AddressRange[];
  /** Parts of the text that are no addresses. */
  readonly wrong: readonly string[];
}

/** As many as a home's network holds: more are not looked at for a free one. */
const ADDRESSES_MAX = 65_536n;

/** Reads `192.168.1.200-192.168.1.219, 192.168.1.240/29, 192.168.1.250, fd00::200-fd00::219`. */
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
  const cidr = parseNetwork(text);
  if (cidr !== undefined) return { family: cidr.family, first: cidr.value, last: cidr.value + addressCount(cidr) - 1n };
  const [from = '', to = from, ...rest] = text.split('-');
  const [first, last] = [parseAddress(from), parseAddress(to)];
  if (first === undefined || last?.family !== first.family || last.value < first.value || rest.length > 0)
    return undefined;
  return { family: first.family, first: first.value, last: last.value };
}

/** The pool's ranges of one family. */
export function poolOfFamily(pool: AddressPool, family: IpFamily): AddressPool {
  return { ...pool, ranges: pool.ranges.filter((range) => range.family === family) };
}

/** Whether the pool has the address. */
export function poolHolds({ ranges }: AddressPool, text: string): boolean {
  const address = parseAddress(text);
  return ranges.some(
    ({ family, first, last }) => address?.family === family && first <= address.value && address.value <= last,
  );
}

/**
 * Each address of the pool once, from the `start`th on and round: a Service that is made anew finds its old one. Those
 * that end in 0 or 255 are left out: they may be the network's own, and some devices believe it of all.
 */
export function* poolAddresses({ ranges }: AddressPool, start: bigint): Generator<string> {
  const count = ranges.reduce((sum, { first, last }) => sum + last - first + 1n, 0n);
  for (let i = 0n; i < count && i < ADDRESSES_MAX; i += 1n) {
    let index = (start + i) % count;
    for (const { family, first, last } of ranges) {
      const value = first + index;
      if (value <= last) {
        const isEdge = family === 'IPv4' ? [0n, 255n].includes(value % 256n) : value % 2n ** 64n === 0n;
        if (!isEdge) yield formatAddress({ family, value });
        break;
      }
      index -= last - first + 1n;
    }
  }
}
