import { formatIpv4, isIpv4, parseIpv4, parseIpv4Cidr } from '../ipv4.ts';

/** Addresses as text, without Node's net module: validation is pure. */

/** Upstream's words for anything but an address. */
export const NOT_AN_IP = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)';

/** Why an address leads to no other host, since each has it for itself; undefined when it may (ValidateNonSpecialIP). */
export function ownOfHosts(address: string): string | undefined {
  if (address === '0.0.0.0' || address === '::') return `may not be unspecified (${address})`;
  if (address.startsWith('127.') || address === '::1') return 'may not be in the loopback range (127.0.0.0/8, ::1/128)';
  if (address.startsWith('169.254.') || /^fe[89ab]/i.test(address))
    return 'may not be in the link-local range (169.254.0.0/16, fe80::/10)';
  if (address.startsWith('224.0.0.')) return 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)';
  return undefined;
}

/** Whether the text is an IPv4 or IPv6 address. */
export function isIp(text: string): boolean {
  return isIpv4(text) || isIpv6(text);
}

/** Whether two of these addresses or CIDRs are of one family. */
export function hasFamilyTwice(addresses: readonly string[]): boolean {
  return new Set(addresses.map((address) => address.includes(':'))).size < addresses.length;
}

/** Eight groups of hex digits, one run of zeros elided at most, the last two perhaps as IPv4. */
export function isIpv6(text: string): boolean {
  const halves = text.split('::');
  if (halves.length > 2) return false;
  const groups = halves.flatMap((half) => (half === '' ? [] : half.split(':')));
  const last = groups.at(-1);
  const hasIpv4 = last !== undefined && isIpv4(last) && !text.endsWith('::');
  const plain = hasIpv4 ? groups.slice(0, -1) : groups;
  if (!plain.every((group) => /^[0-9a-fA-F]{1,4}$/.test(group))) return false;
  const count = plain.length + (hasIpv4 ? 2 : 0);
  return halves.length === 2 ? count <= 7 : count === 8;
}

/** Whether the text is an address and a prefix length. */
export function isCidr(text: string): boolean {
  if (parseIpv4Cidr(text) !== undefined) return true;
  const slash = text.lastIndexOf('/');
  return (
    slash > 0 &&
    isIpv6(text.slice(0, slash)) &&
    /^\d{1,3}$/.test(text.slice(slash + 1)) &&
    Number(text.slice(slash + 1)) <= 128
  );
}

/** An address as a number; undefined for any other text. */
function addressBits(text: string): bigint | undefined {
  const ipv4 = parseIpv4(text);
  if (ipv4 !== undefined) return BigInt(ipv4);
  if (!isIpv6(text)) return undefined;
  const [head = '', tail] = text.split('::').map((half) => half.replace(/\d+\.\d+\.\d+\.\d+$/, ipv4Groups));
  const groups = (half: string): string[] => (half === '' ? [] : half.split(':'));
  const [first, last] = [groups(head), groups(tail ?? '')];
  const all = [...first, ...Array<string>(8 - first.length - last.length).fill('0'), ...last];
  return all.reduce((sum, group) => (sum << 16n) | BigInt(`0x${group}`), 0n);
}

function ipv4Groups(text: string): string {
  const address = parseIpv4(text) ?? 0;
  return `${(address >>> 16).toString(16)}:${(address & 0xffff).toString(16)}`;
}

/** Whether `inner` lies in `outer` and is smaller; both are CIDRs. */
export function isStrictSubnet(inner: string, outer: string): boolean {
  const [innerAddress = '', innerLength] = inner.split('/');
  const [outerAddress = '', outerLength] = outer.split('/');
  if (isIpv4(innerAddress) !== isIpv4(outerAddress) || Number(innerLength) <= Number(outerLength)) return false;
  const shift = BigInt((isIpv4(outerAddress) ? 32 : 128) - Number(outerLength));
  return (addressBits(innerAddress) ?? 0n) >> shift === (addressBits(outerAddress) ?? 0n) >> shift;
}

/** The text as Go prints the address: lower case, the longest run of zero groups elided (RFC 5952). */
export function canonicalIp(text: string): string | undefined {
  if (isIpv4(text)) return text;
  const bits = addressBits(text);
  if (bits === undefined) return undefined;
  const groups = Array.from({ length: 8 }, (_, i) => ((bits >> BigInt(112 - 16 * i)) & 0xffffn).toString(16));
  const joined = groups.join(':');
  const [first, ...others] = joined.matchAll(/\b0(?::0)+\b/g);
  if (first === undefined) return joined;
  const longest = others.reduce((best, run) => (run[0].length > best[0].length ? run : best), first);
  const end = longest.index + longest[0].length;
  return `${joined.slice(0, longest.index).replace(/:$/, '')}::${joined.slice(end).replace(/^:/, '')}`;
}

/** The CIDR as Go prints it: the network's own address, canonical. The text must be a CIDR. */
export function canonicalCidr(text: string): string {
  const ipv4 = parseIpv4Cidr(text);
  if (ipv4 !== undefined) return `${formatIpv4(ipv4.base)}/${ipv4.prefixLength}`;
  const [address = '', length = '0'] = text.split('/');
  const shift = BigInt(128 - Number(length));
  const network = ((addressBits(address) ?? 0n) >> shift) << shift;
  const groups = Array.from({ length: 8 }, (_, i) => ((network >> BigInt(112 - 16 * i)) & 0xffffn).toString(16));
  return `${canonicalIp(groups.join(':'))}/${Number(length)}`;
}
