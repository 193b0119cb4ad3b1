import { canonicalCidr, canonicalIp, isCidr, isIp } from '../address.ts';

/** An IPv6 address that is written in another way than others write it is not found by them (RFC 5952). */
export function addressWarning(text: string | undefined, path: string): string[] {
  const canonical = text === undefined || !isIp(text) ? text : canonicalIp(text);
  if (canonical === undefined || canonical === text) return [];
  return [`${path}: IPv6 address "${text}" should be in RFC 5952 canonical format ("${canonical}")`];
}

/** A network whose address has bits behind its prefix may be meant as a network or as one host. */
export function networkWarning(text: string, path: string): string[] {
  if (!isCidr(text)) return [];
  const canonical = canonicalCidr(text);
  if (canonical === text) return [];
  const [address = '', length] = text.split('/');
  const [network = ''] = canonical.split('/');
  const own = canonicalIp(address) ?? address;
  if (own !== network) {
    const host = `${own}/${own.includes(':') ? 128 : 32}`;
    return [`${path}: CIDR value "${text}" is ambiguous in this context (should be "${canonical}" or "${host}"?)`];
  }
  return [`${path}: IPv6 CIDR value "${text}" should be in RFC 5952 canonical format ("${own}/${length}")`];
}
