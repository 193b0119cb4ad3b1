import { type FieldError, invalid, notSupported, required } from '../field-error.ts';
import type { PodCertificateRequest, VolumeProjection } from '../objects.ts';
import { validateSignerName } from './certificate-request.ts';
import { each, notLonger, oneOf, wellFormed, when } from './checks.ts';
import { validateStatusConditions } from './conditions.ts';
import { validateLabelSelector } from './label-selector.ts';
import { dns1123Subdomain } from './names.ts';
import { validateAnnotations } from './object-meta.ts';

/** Rules of trust bundles and pods' certificates that need no cryptography; the API server's strategies have the others. */

const KEY_TYPES = ['RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519'];
const ANSWERS = ['Issued', 'Denied', 'Failed'];
/** The shortest lifetime of a pod's certificate. */
export const POD_CERTIFICATE_SECONDS_MIN = 3600;

function secondsMax(signerName: string): number {
  return /^(?:[^/]*\.)?kubernetes\.io(?:\/|$)/.test(signerName) ? 86_400 : 91 * 86_400;
}

/** The complaints about a ClusterTrustBundle's name, which begins with its signer's if it has one. */
export function trustBundleName(name: string, signerName = ''): string[] {
  if (signerName === '')
    return name.includes(':')
      ? ['ClusterTrustBundle without signer name must not have ":" in its name']
      : dns1123Subdomain(name);
  const prefix = `${signerName.replaceAll('/', ':')}:`;
  return name.startsWith(prefix)
    ? dns1123Subdomain(name.slice(prefix.length))
    : [`ClusterTrustBundle for signerName ${signerName} must be named with prefix ${prefix}`];
}

/** A projected volume's trust bundle, apart from its path. */
export function validateBundleProjection(
  source: NonNullable<VolumeProjection['clusterTrustBundle']>,
  at: string,
): FieldError[] {
  const { name, signerName, labelSelector } = source;
  if (name !== undefined && signerName !== undefined)
    return [invalid(at, source, 'only one of name and signerName may be used')];
  if (signerName !== undefined)
    return [
      ...validateSignerName(signerName, `${at}.signerName`),
      ...validateLabelSelector(labelSelector, `${at}.labelSelector`),
    ];
  if (name === undefined) return [required(at, 'either name or signerName must be specified')];
  const signer = name.split(':').slice(0, -1).join('/');
  return [
    ...when(name === '', () => required(`${at}.name`, 'must be a valid object name')),
    ...trustBundleName(name, signer).map((why) =>
      invalid(`${at}.name`, name, `not a valid clustertrustbundlename: ${why}`),
    ),
    ...when(labelSelector !== undefined, () =>
      invalid(`${at}.labelSelector`, labelSelector, 'labelSelector must be unset if name is specified'),
    ),
  ];
}

/** A projected volume's certificate, apart from the form of its paths. */
export function validateCertificateProjection(
  source: NonNullable<VolumeProjection['podCertificate']>,
  at: string,
): FieldError[] {
  const { signerName, keyType, maxExpirationSeconds: seconds = POD_CERTIFICATE_SECONDS_MIN } = source;
  const outside = (bound: string): FieldError =>
    invalid(`${at}.maxExpirationSeconds`, seconds, `if provided, maxExpirationSeconds must be ${bound}`);
  const signer = (signerName as string | undefined) ?? '';
  return [
    ...validateSignerName(signer, `${at}.signerName`),
    ...validateUserAnnotations(source.userAnnotations, `${at}.userAnnotations`),
    ...when(!KEY_TYPES.includes(keyType), () => notSupported(`${at}.keyType`, keyType || '', KEY_TYPES, 'given')),
    ...when(seconds < POD_CERTIFICATE_SECONDS_MIN, () => outside(`>= ${POD_CERTIFICATE_SECONDS_MIN}`)),
    ...when(seconds > secondsMax(signer), () => outside(`<= ${secondsMax(signer)}`)),
    ...when(!source.credentialBundlePath && !source.keyPath && !source.certificateChainPath, () =>
      required(at, 'specify at least one of credentialBundlePath, keyPath, and certificateChainPath'),
    ),
  ];
}

function validateUserAnnotations(annotations: Readonly<Record<string, string>> = {}, at: string): FieldError[] {
  const bare = Object.keys(annotations).filter((key) => !key.includes('/'));
  return [
    ...validateAnnotations(annotations, at),
    ...bare.map((key) => invalid(at, key, 'must be a domain-prefixed key (such as "acme.io/foo")')),
  ];
}

/** A PodCertificateRequest's spec, apart from its key (pkg/apis/certificates/validation). */
export function validatePodCertificateRequest({ spec }: PodCertificateRequest): FieldError[] {
  const { signerName, maxExpirationSeconds: seconds = 0 } = spec;
  const [min, max] = [POD_CERTIFICATE_SECONDS_MIN, secondsMax(signerName)];
  return [
    ...validateSignerName(signerName, 'spec.signerName'),
    ...validateUserAnnotations(spec.unverifiedUserAnnotations, 'spec.unverifiedUserAnnotations'),
    ...(['pod', 'serviceAccount', 'node'] as const).flatMap((owner) => [
      ...wellFormed(`spec.${owner}Name`, spec[`${owner}Name`], dns1123Subdomain),
      ...when(spec[`${owner}UID`] === '', () => invalid(`spec.${owner}UID`, '', 'must not be empty')),
      ...notLonger(`spec.${owner}UID`, spec[`${owner}UID`], 128),
    ]),
    ...when(seconds < min || seconds > max, () =>
      invalid('spec.maxExpirationSeconds', seconds, `must be in the range [${min}, ${max}]`),
    ),
  ];
}

/** A request gets one condition, which is true. */
export function validatePodCertificateAnswer({ status }: PodCertificateRequest): FieldError[] {
  const { conditions } = status ?? {};
  return [
    ...each('status.conditions', conditions, (condition, at) => [
      ...oneOf(`${at}.type`, condition.type, ANSWERS),
      ...oneOf(`${at}.status`, condition.status, ['True']),
      ...when(condition !== conditions?.[0], () =>
        invalid(
          `${at}.type`,
          condition.type,
          'There may be at most one condition with type "Issued", "Denied", or "Failed"',
        ),
      ),
    ]),
    ...validateStatusConditions(conditions),
  ];
}
