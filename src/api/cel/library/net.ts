import { ADDRESS_BITS, formatAddress, parseAddress } from '../../address.ts';
import { add, type Cost, fixed, scale, TRAVERSAL, traversal, UNKNOWN_SIZE } from '../cost.ts';
import type { Row } from '../function.ts';
import { opaque, type Type } from '../type.ts';
import { CelObject, Failure, isFailure, sizeOf, type Value } from '../value.ts';

const IP_TYPE: Type = opaque('net.IP');
const CIDR_TYPE: Type = opaque('net.CIDR');

/** An address as a number of 32 or 128 bits. */
class Ip extends CelObject {
  readonly type = IP_TYPE;
  readonly bits: 32 | 128;
  readonly value: bigint;

  constructor(value: bigint, bits: 32 | 128) {
    super();
    this.value = value;
    this.bits = bits;
  }

  override equals(other: CelObject): boolean {
    return other instanceof Ip && other.bits === this.bits && other.value === this.value;
  }

  override get size(): number {
    return this.bits / 8;
  }

  /** Whether the first bits are those of the prefix. */
  isIn(prefix: bigint, length: number): boolean {
    const shift = BigInt(this.bits - length);
    return this.value >> shift === prefix >> shift;
  }
}

class Cidr extends CelObject {
  readonly type = CIDR_TYPE;
  readonly ip: Ip;
  readonly length: number;

  constructor(ip: Ip, length: number) {
    super();
    this.ip = ip;
    this.length = length;
  }

  override equals(other: CelObject): boolean {
    return other instanceof Cidr && other.length === this.length && other.ip.equals(this.ip);
  }

  override get size(): number {
    return Math.ceil(this.length / 8);
  }
}

function parse(text: string): Ip | null {
  const address = parseAddress(text);
  return address === undefined ? null : new Ip(address.value, ADDRESS_BITS[address.family]);
}

/** Addresses that stand for IPv4 ones have two forms, and are no address here. */
function toIp(text: string): Value {
  if (text.includes('%')) return new Failure(`IP address ${JSON.stringify(text)} with zone value is not allowed`);
  const ip = parse(text);
  if (ip === null)
    return new Failure(
      `IP Address ${JSON.stringify(text)} parse error during conversion from string: ParseAddr(${JSON.stringify(text)}): unable to parse IP`,
    );
  if (isMapped(ip)) return new Failure(`IPv4-mapped IPv6 address ${JSON.stringify(text)} is not allowed`);
  return ip;
}

function isMapped({ bits, value }: Ip): boolean {
  return bits === 128 && value >> 32n === 0xffffn;
}

function toCidr(text: string): Value {
  const slash = text.lastIndexOf('/');
  const ip = slash < 0 ? null : parse(text.slice(0, slash));
  const length = text.slice(slash + 1);
  if (ip === null || !/^(?:0|[1-9]\d{0,2})$/.test(length) || Number(length) > ip.bits)
    return new Failure(
      `network address parse error during conversion from string: network address parse error during conversion from string: netip.ParsePrefix(${JSON.stringify(text)}): ${slash < 0 ? "no '/'" : 'unable to parse IP'}`,
    );
  if (isMapped(ip))
    return new Failure(`IPv4-mapped IPv6 address ${JSON.stringify(text.slice(0, slash))} is not allowed`);
  return new Cidr(ip, Number(length));
}

/** The canonical text (RFC 5952): the longest run of zeros left out. */
function formatIp({ value, bits }: Ip): string {
  return formatAddress({ family: bits === 32 ? 'IPv4' : 'IPv6', value });
}

function masked({ ip, length }: Cidr): Cidr {
  const shift = BigInt(ip.bits - length);
  return new Cidr(new Ip((ip.value >> shift) << shift, ip.bits), length);
}

function containsIp({ ip, length }: Cidr, other: Value): Value {
  if (typeof other === 'string') return containsIp(new Cidr(ip, length), toIp(other));
  if (!(other instanceof Ip)) return other;
  return other.bits === ip.bits && other.isIn(ip.value, length);
}

function containsCidr(cidr: Cidr, other: Value): Value {
  if (typeof other === 'string') return containsCidr(cidr, toCidr(other));
  if (!(other instanceof Cidr)) return other;
  return other.length >= cidr.length && containsIp(cidr, other.ip);
}

/** What an address is for, by family: prefix and its length. */
const RANGES: Readonly<Record<string, Readonly<Record<32 | 128, readonly [prefix: bigint, length: number]>>>> = {
  isUnspecified: { 32: [0n, 32], 128: [0n, 128] },
  isLoopback: { 32: [0x7f000000n, 8], 128: [1n, 128] },
  isLinkLocalMulticast: { 32: [0xe0000000n, 24], 128: [0xff02n << 112n, 16] },
  isLinkLocalUnicast: { 32: [0xa9fe0000n, 16], 128: [0xfe80n << 112n, 10] },
};

function isFor(name: string): (ip: Ip) => boolean {
  return (ip) => {
    const range = RANGES[name]?.[ip.bits];
    return range !== undefined && ip.isIn(...range);
  };
}

/** Go's IsGlobalUnicast: private addresses are. */
function isGlobalUnicast(ip: Ip): boolean {
  const isMulticast = ip.bits === 32 ? ip.isIn(0xe0000000n, 4) : ip.isIn(0xffn << 120n, 8);
  const isBroadcast = ip.bits === 32 && ip.value === 0xffffffffn;
  return (
    !isMulticast &&
    !isBroadcast &&
    !['isUnspecified', 'isLoopback', 'isLinkLocalUnicast'].some((name) => isFor(name)(ip))
  );
}

const PARSING = traversal(0);

/** Comparing the bytes of a prefix; texts are parsed first. */
function containing(isText: boolean, isCidr: boolean): Cost {
  return {
    actual: ([cidr = null, other = null]) => {
      const size = sizeOf(cidr);
      const text = isText ? Math.ceil(sizeOf(other) * TRAVERSAL) : 0;
      return Math.ceil(2 * size * TRAVERSAL) + (isCidr ? Math.ceil(size * TRAVERSAL) + 1 : 0) + text;
    },
    estimate: ([, other]) => {
      const bytes = { min: 4, max: 16 };
      const masks = isCidr ? [scale(bytes, TRAVERSAL), fixed(1)] : [];
      const text = isText ? [scale(other?.size ?? UNKNOWN_SIZE, TRAVERSAL)] : [];
      return { cost: add(scale({ min: 8, max: 32 }, TRAVERSAL), ...masks, ...text) };
    },
  };
}

/** Addresses and networks. */
export const NET: readonly Row[] = [
  ['ip(string): net.IP', toIp, PARSING],
  ['isIP(string): bool', (text: string) => !isFailure(toIp(text)), PARSING],
  [
    'ip.isCanonical(string): bool',
    (text: string) => {
      const ip = toIp(text);
      return ip instanceof Ip ? formatIp(ip) === text : ip;
    },
    traversal(0, { times: 2 }),
  ],
  ['string(net.IP): string', formatIp],
  ['(net.IP).family(): int', ({ bits }: Ip) => (bits === 32 ? 4n : 6n)],
  ...Object.keys(RANGES).map((name): Row => [`(net.IP).${name}(): bool`, isFor(name)]),
  ['(net.IP).isGlobalUnicast(): bool', isGlobalUnicast],
  ['cidr(string): net.CIDR', toCidr, PARSING],
  ['isCIDR(string): bool', (text: string) => !isFailure(toCidr(text)), PARSING],
  ['string(net.CIDR): string', ({ ip, length }: Cidr) => `${formatIp(ip)}/${length}`],
  ['(net.CIDR).containsIP(string): bool', containsIp, containing(true, false)],
  ['(net.CIDR).containsIP(net.IP): bool', containsIp, containing(false, false)],
  ['(net.CIDR).containsCIDR(string): bool', containsCidr, containing(true, true)],
  ['(net.CIDR).containsCIDR(net.CIDR): bool', containsCidr, containing(false, true)],
  ['(net.CIDR).ip(): net.IP', ({ ip }: Cidr) => ip],
  ['(net.CIDR).prefixLength(): int', ({ length }: Cidr) => BigInt(length)],
  ['(net.CIDR).masked(): net.CIDR', masked],
];
