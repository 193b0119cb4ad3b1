import ipaddr from 'ipaddr.js';

/** Addresses and networks of both families, as text and as numbers. As strict as Go's net/netip, and without zones. */

export type IpFamily = 'IPv4' | 'IPv6';

export interface Address {
  readonly family: IpFamily;
  readonly value: bigint;
}

/** A network. Its value is its first address: the bits after the prefix are clear. */
export interface Network extends Address {
  readonly prefixLength: number;
}

export const ADDRESS_BITS = { IPv4: 32, IPv6: 128 } as const;

/** ipaddr.js alone also takes octal, hexadecimal and short forms. */
const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/;
/** ipaddr.js alone also takes zones, long groups and a `::` that stands for nothing. */
const IPV6 = /^(?:[\da-f]{1,4}(?::[\da-f]{1,4})*)?(?:::(?:[\da-f]{1,4}(?::[\da-f]{1,4})*)?)?$/i;
const IPV6_LENGTH_MAX = 45;

/** The family of a text that is known to be an address or a network. */
export function familyOf(text: string): IpFamily {
  return text.includes(':') ? 'IPv6' : 'IPv4';
}

export function isIpv4(text: string): boolean {
  return IPV4.test(text);
}

export function isIpv6(text: string): boolean {
  return text.includes(':') && parseAddress(text) !== undefined;
}

export function isIp(text: string): boolean {
  return isIpv4(text) || isIpv6(text);
}

/** Whether the text is a global or a unique local IPv6 address. */
export function isUnicastIpv6(text: string): boolean {
  return holds('2000::/3', text) || holds('fc00::/7', text);
}

/** Whether the text is an address and a prefix length. */
export function isCidr(text: string): boolean {
  return parseNetwork(text) !== undefined;
}

/** Undefined for a text that is no address. */
export function parseAddress(text: string): Address | undefined {
  if (isIpv4(text)) return { family: 'IPv4', value: valueOf(text.split('.').map(Number)) };
  if (text.length > IPV6_LENGTH_MAX) return undefined;
  // ipaddr.js would read ::1.2.3.4 as ::ffff:1.2.3.4.
  const hex = text.replace(/(?<=:)[^:]*\.[^:]*$/, (tail) => {
    const value = parseAddress(tail)?.value;
    return value === undefined ? tail : `${(value >> 16n).toString(16)}:${(value & 0xffffn).toString(16)}`;
  });
  if (!IPV6.test(hex)) return undefined;
  const groups = hex.split(':').filter((group) => group !== '').length;
  if (hex.includes('::') ? groups > 7 : groups !== 8) return undefined;
  return { family: 'IPv6', value: valueOf(ipaddr.IPv6.parse(hex).toByteArray()) };
}

/** The canonical text (RFC 5952). */
export function formatAddress({ family, value }: Address): string {
  const count = ADDRESS_BITS[family] / 8;
  const bytes = Array.from({ length: count }, (_, i) => Number((value >> BigInt(8 * (count - 1 - i))) & 0xffn));
  const address = ipaddr.fromByteArray(bytes);
  return address instanceof ipaddr.IPv6 ? address.toRFC5952String() : address.toString();
}

/** Reads `10.244.1.0/24`, with any address of the network in front. Undefined for anything else, or for another family than asked. */
export function parseNetwork(text: string, wanted?: IpFamily): Network | undefined {
  const [first = '', length = '', ...rest] = text.split('/');
  const address = parseAddress(first);
  if (address === undefined || rest.length > 0 || !/^(0|[1-9]\d{0,2})$/.test(length)) return undefined;
  const { family, value } = address;
  const hostBits = BigInt(ADDRESS_BITS[family] - Number(length));
  if (hostBits < 0n || (wanted !== undefined && wanted !== family)) return undefined;
  return { family, value: (value >> hostBits) << hostBits, prefixLength: Number(length) };
}

export function formatNetwork(network: Network): string {
  return `${formatAddress(network)}/${network.prefixLength}`;
}

/** How many addresses the network holds, its first and its last included. */
export function addressCount({ family, prefixLength }: Network): bigint {
  return 1n << BigInt(ADDRESS_BITS[family] - prefixLength);
}

/** Whether the network holds the address. False when either text is none. */
export function holds(network: Network | string, text: string): boolean {
  const [own, address] = [typeof network === 'string' ? parseNetwork(network) : network, parseAddress(text)];
  if (own === undefined || address?.family !== own.family) return false;
  return address.value >= own.value && address.value < own.value + addressCount(own);
}

/** The `index`th address of a network, 0 being its first. @throws RangeError for a text that is no network */
export function addressAt(cidr: string, index: number | bigint): string {
  const network = parseNetwork(cidr);
  if (network === undefined) throw new RangeError(`"${cidr}" is not a network such as 10.96.0.0/12`);
  return formatAddress({ ...network, value: network.value + BigInt(index) });
}

/** Whether the network `inner` lies in `outer` and is smaller. */
export function isStrictSubnet(inner: string, outer: string): boolean {
  const [small, large] = [parseNetwork(inner), parseNetwork(outer)];
  if (small === undefined || large === undefined) return false;
  return small.prefixLength > large.prefixLength && holds(large, formatAddress(small));
}

/** Undefined for a text that is no address. */
export function canonicalIp(text: string): string | undefined {
  if (isIpv4(text)) return text;
  const address = parseAddress(text);
  return address && formatAddress(address);
}

/** The network's first address, canonical, and its length. A text that is no network stays as it is. */
export function canonicalCidr(text: string): string {
  const network = parseNetwork(text);
  return network === undefined ? text : formatNetwork(network);
}

function valueOf(bytes: readonly number[]): bigint {
  return bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
}
