import { familyOf, type IpFamily, isIp } from '../../api/address.ts';
import { type FieldError, invalid, invalidObject } from '../../api/field-error.ts';
import type { Service, ServiceSpec } from '../../api/objects.ts';
import { sameJson } from '../../api/validation/object-meta.ts';
import { addressesOf } from './service-fields.ts';

const POLICY = 'spec.ipFamilyPolicy';

/**
 * Sets `ipFamilies` and `ipFamilyPolicy` in place, as upstream's initIPFamilyFields does, and gives the families. A headless Service without a selector gets
 * no addresses from anybody, so it has both families unless it says otherwise.
 *
 * @param configured the families of this server's ranges, the default first
 * @throws StatusError Invalid
 */
export function chooseFamilies(
  service: Service,
  before: ServiceSpec,
  configured: readonly IpFamily[],
): readonly IpFamily[] {
  const { metadata, spec = {} } = service;
  const refuse = (errors: readonly FieldError[]): void => {
    if (errors.length > 0) throw invalidObject('Service', metadata?.name ?? '', errors);
  };
  const isManual = spec.clusterIP === 'None' && Object.keys(spec.selector ?? {}).length === 0;
  const policy = (spec.ipFamilyPolicy ??= before.ipFamilyPolicy ?? (isManual ? 'RequireDualStack' : 'SingleStack'));
  // An edit of something else neither adds nor takes a family, whatever the cluster has now.
  const isSame = sameJson(spec.clusterIPs, before.clusterIPs) && sameJson(spec.ipFamilies, before.ipFamilies);
  if (isSame && policy === before.ipFamilyPolicy && before.ipFamilies !== undefined) return familiesOf(spec);
  refuse(policy === 'SingleStack' ? dropSecond(spec, before) : checkNoneDropped(spec, before));
  const families = familiesOf(spec);
  refuse(addFamiliesOfAddresses(spec, families, configured));
  if (!isManual) refuse(checkConfigured(policy, families, [...configured, ...familiesOf(before)]));
  const [first = configured[0] ?? 'IPv4', second] = families;
  const hasBoth = policy !== 'SingleStack' && (isManual || configured.length === 2);
  const other = second ?? (hasBoth ? otherFamily(first) : undefined);
  spec.ipFamilies = other === undefined ? [first] : [first, other, ...families.slice(2)];
  return familiesOf(spec);
}

/** A word that is no family passes here, and is refused as one that is not configured. */
function familiesOf({ ipFamilies = [] }: ServiceSpec): IpFamily[] {
  return [...ipFamilies] as IpFamily[];
}

function otherFamily(family: IpFamily): IpFamily {
  return family === 'IPv4' ? 'IPv6' : 'IPv4';
}

/** The policy alone makes a Service single-stack: a second address or family that the client left as it was goes. */
function dropSecond(spec: ServiceSpec, before: ServiceSpec): FieldError[] {
  if (spec.clusterIPs !== undefined && sameJson(spec.clusterIPs, before.clusterIPs))
    spec.clusterIPs = spec.clusterIPs.slice(0, 1);
  if (spec.ipFamilies !== undefined && sameJson(spec.ipFamilies, before.ipFamilies))
    spec.ipFamilies = spec.ipFamilies.slice(0, 1);
  const several = [
    ...(spec.clusterIPs?.length === 2 ? ['cluster IPs'] : []),
    ...(spec.ipFamilies?.length === 2 ? ['IP families'] : []),
  ];
  return several.map((what) =>
    invalid(
      POLICY,
      'SingleStack',
      `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${what} are specified`,
    ),
  );
}

function checkNoneDropped(spec: ServiceSpec, before: ServiceSpec): FieldError[] {
  const isShorter = (field: 'clusterIPs' | 'ipFamilies'): boolean =>
    spec[field]?.length === 1 && before[field]?.length === 2;
  const dropped = [
    ...(isShorter('clusterIPs') ? ['cluster IP'] : []),
    ...(isShorter('ipFamilies') ? ['IP family'] : []),
  ];
  return dropped.map((what) =>
    invalid(POLICY, spec.ipFamilyPolicy, `must be 'SingleStack' to release the secondary ${what}`),
  );
}

function addFamiliesOfAddresses(
  spec: ServiceSpec,
  families: IpFamily[],
  configured: readonly IpFamily[],
): FieldError[] {
  return addressesOf(spec).flatMap((address, i) => {
    const [family, named, at] = [familyOf(address), families[i], `spec.clusterIPs[${i}]`];
    if (!isIp(address) || named === family) return [];
    if (named !== undefined)
      return [invalid(at, address, `expected an ${named} address as indicated by \`ipFamilies[${i}]\``)];
    if (!configured.includes(family))
      return [invalid(at, spec.clusterIPs, `${family} is not configured on this cluster`)];
    families.push(family);
    return [];
  });
}

function checkConfigured(policy: string, families: readonly IpFamily[], known: readonly IpFamily[]): FieldError[] {
  const errors = families.flatMap((family, i) =>
    known.includes(family) ? [] : [invalid(`spec.ipFamilies[${i}]`, family, 'not configured on this cluster')],
  );
  if (policy === 'RequireDualStack' && new Set(known).size < 2)
    errors.unshift(invalid(POLICY, policy, 'this cluster is not configured for dual-stack services'));
  return errors;
}
