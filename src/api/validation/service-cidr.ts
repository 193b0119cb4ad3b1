import { canonicalCidr, canonicalIp, isCidr } from '../address.ts';
import type { FieldError } from '../field-error.ts';
import { invalid, required } from '../field-error.ts';
import type { IPAddress, ServiceCIDR } from '../objects.ts';
import { dns1123Subdomain, pathSegmentName } from './names.ts';
import { IMMUTABLE, immutable } from './object-meta.ts';

const FAMILIES_MAX = 2;

/** The object to which an IPAddress says it belongs (pkg/apis/networking/validation, ValidateIPAddress). */
export function validateIpAddress({ spec }: IPAddress): FieldError[] {
  const at = 'spec.parentRef';
  if (spec?.parentRef === undefined) return [required(at)];
  const { group, resource, namespace, name } = spec.parentRef;
  const errors = group ? dns1123Subdomain(group).map((why) => invalid(`${at}.group`, group, why)) : [];
  for (const [field, value] of Object.entries({ resource, name, namespace })) {
    if (value) errors.push(...pathSegmentName(value).map((why) => invalid(`${at}.${field}`, value, why)));
    else if (field !== 'namespace') errors.push(required(`${at}.${field}`));
  }
  return errors;
}

/** An IPAddress is named by the address, in one way only. */
export function ipAddressName(name: string): string[] {
  const canonical = canonicalIp(name);
  if (canonical === undefined) return ['must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'];
  return canonical === name ? [] : [`must be in canonical form (${JSON.stringify(canonical)})`];
}

export function validateIpAddressUpdate(now: IPAddress, old: IPAddress): FieldError[] {
  return immutable('spec.parentRef', now.spec?.parentRef, old.spec?.parentRef);
}

/** The ranges of a ServiceCIDR: one of each family at most. */
export function validateServiceCidr({ spec }: ServiceCIDR): FieldError[] {
  const at = 'spec.cidrs';
  const cidrs = spec?.cidrs ?? [];
  if (cidrs.length === 0) return [required(at, 'at least one CIDR required')];
  if (cidrs.length > FAMILIES_MAX) return [invalid(at, { cidrs }, 'may only hold up to 2 values')];
  const errors = cidrs.flatMap((cidr, i) => {
    if (!isCidr(cidr))
      return [invalid(`${at}[${i}]`, cidr, 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)')];
    return canonicalCidr(cidr) === cidr
      ? []
      : [invalid(`${at}[${i}]`, cidr, 'must not have bits set beyond the prefix length')];
  });
  const [first = '', second] = cidrs;
  if (second !== undefined && errors.length === 0 && first.includes(':') === second.includes(':'))
    errors.push(
      invalid(at, cidrs, 'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64'),
    );
  return errors;
}

/** The second family may come later; what is there stays. */
export function validateServiceCidrUpdate(now: ServiceCIDR, old: ServiceCIDR): FieldError[] {
  const [after, before] = [now.spec?.cidrs ?? [], old.spec?.cidrs ?? []];
  if (after.length < before.length || (after.length > before.length && before.length !== 1))
    return [invalid('spec.cidrs', after, IMMUTABLE)];
  return before.flatMap((cidr, i) => (cidr === after[i] ? [] : [invalid(`spec.cidrs[${i}]`, after[i], IMMUTABLE)]));
}
