import { familyOf } from '../address.ts';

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

/** Whether two of these addresses or CIDRs are of one family. */
export function hasFamilyTwice(addresses: readonly string[]): boolean {
  return new Set(addresses.map(familyOf)).size < addresses.length;
}
