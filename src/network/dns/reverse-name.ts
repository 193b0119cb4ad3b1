import { formatAddress, parseAddress } from '../../api/address.ts';

/** The name under which PTR records of an address are: `1.0.96.10.in-addr.arpa`, or its nibbles under ip6.arpa. */
export function reverseName(address: string): string {
  if (!address.includes(':')) return `${address.split('.').toReversed().join('.')}.in-addr.arpa`;
  const digits = (parseAddress(address)?.value ?? 0n).toString(16).padStart(32, '0');
  return `${(digits.match(/./g) ?? []).toReversed().join('.')}.ip6.arpa`;
}

/** The address of a whole name under in-addr.arpa or ip6.arpa; undefined for anything else. */
export function addressOfReverseName(name: string): string | undefined {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.in-addr\.arpa$/.exec(name);
  if (match !== null) return match.slice(1).toReversed().join('.');
  if (!/^([\da-f]\.){32}ip6\.arpa$/.test(name)) return undefined;
  return formatAddress({ family: 'IPv6', value: BigInt(`0x${name.split('.', 32).toReversed().join('')}`) });
}
