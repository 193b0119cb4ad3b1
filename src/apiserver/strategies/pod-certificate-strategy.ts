import type { KeyObject, X509Certificate } from 'node:crypto';
import { type FieldError, invalid, invalidWhole, required, tooLong } from '../../api/field-error.ts';
import type { PodCertificateRequest, UnknownObject } from '../../api/objects.ts';
import { immutable, sameJson } from '../../api/validation/object-meta.ts';
import {
  POD_CERTIFICATE_SECONDS_MIN,
  validatePodCertificateAnswer,
  validatePodCertificateRequest,
} from '../../api/validation/pod-certificate.ts';
import { readKeyRequest } from '../../pki/key-request.ts';
import { certificateIn, pemBlocks } from '../../pki/pem.ts';
import type { Strategy } from '../registry/strategy.ts';

const REQUEST_BYTES_MAX = 10 * 1024;
const CHAIN_BYTES_MAX = 100 * 1024;
const MINUTE_MS = 60_000;
const CHAIN = 'status.certificateChain';

const typed = (object: UnknownObject): PodCertificateRequest => object as unknown as PodCertificateRequest;

/** PodCertificateRequests (pkg/registry/certificates/podcertificaterequest). Admission checks who may ask and who may sign. */
export const podCertificateStrategy: Strategy = {
  allowUnconditionalUpdate: false,
  validateNew: (object) => [...validatePodCertificateRequest(typed(object)), ...validateKey(typed(object))],
  validateUpdate: (object, old) => immutable('spec', object['spec'], old['spec']),
  subresources: {
    status: {
      type: 'update',
      validateUpdate: (object, old, { nowMs }) => validateStatus(typed(object), typed(old), nowMs),
    },
  },
};

function validateKey({ spec }: PodCertificateRequest): FieldError[] {
  const at = 'spec.stubPKCS10Request';
  const bytes = Buffer.from(spec.stubPKCS10Request || '', 'base64');
  if (bytes.length === 0) return [invalidWhole('spec', 'stubPKCS10Request must be set')];
  if (bytes.length > REQUEST_BYTES_MAX) return [tooLong(at, REQUEST_BYTES_MAX)];
  const request = readKeyRequest(bytes);
  if (request === undefined) return [invalidWhole(at, 'must be a valid PKCS#10 CSR')];
  const fault = keyFault(request.key) ?? (request.isSigned() ? undefined : 'invalid signature');
  return fault === undefined ? [] : [invalidWhole(at, fault)];
}

function keyFault({ asymmetricKeyType, asymmetricKeyDetails = {} }: KeyObject): string | undefined {
  const { namedCurve = '', modulusLength = 0 } = asymmetricKeyDetails;
  switch (asymmetricKeyType) {
    case 'ed25519':
      return undefined;
    case 'ec':
      return ['prime256v1', 'secp384r1', 'secp521r1'].includes(namedCurve)
        ? undefined
        : 'elliptic public keys must use curve P256, P384, or P521';
    case 'rsa':
      return [3072, 4096].includes(modulusLength) ? undefined : 'RSA keys must have modulus size 3072 or 4096';
    default:
      return 'unknown public key type; supported types are Ed25519, ECDSA, and RSA';
  }
}

function validateStatus(now: PodCertificateRequest, old: PodCertificateRequest, nowMs: number): FieldError[] {
  const errors = validatePodCertificateAnswer(now);
  if (errors.length > 0 || sameJson(now.status ?? {}, old.status ?? {})) return errors;
  const { conditions: [answer] = [], ...others } = now.status ?? {};
  if (old.status?.conditions !== undefined)
    return [invalidWhole('status', 'immutable after PodCertificateRequest is issued, denied, or failed')];
  if (answer === undefined)
    return [invalidWhole('status', 'status is immutable unless transitioning to "Issued", "Denied", or "Failed"')];
  if (answer.type === 'Issued') return validateIssued(now, nowMs);
  return Object.keys(others).length === 0
    ? []
    : [
        invalidWhole(
          'status',
          'non-condition status fields must be empty when denying or failing the PodCertificateRequest',
        ),
      ];
}

function validateIssued(request: PodCertificateRequest, nowMs: number): FieldError[] {
  const chain = request.status?.certificateChain ?? '';
  if (chain.length > CHAIN_BYTES_MAX) return [tooLong(CHAIN, CHAIN_BYTES_MAX)];
  const blocks = pemBlocks(chain);
  const wrong = (why: string): FieldError[] => [invalid(CHAIN, chain, why)];
  if (blocks.length === 0) return wrong('issued certificate chain must contain at least one certificate');
  if (blocks.some(({ type }) => type !== 'CERTIFICATE'))
    return wrong('issued certificate chain must consist entirely of CERTIFICATE PEM blocks');
  const [leaf, ...intermediates] = blocks.map(certificateIn);
  if (leaf === undefined) return wrong('leaf certificate does not parse as valid X.509');
  if (intermediates.includes(undefined)) return wrong('intermediate certificate does not parse as valid X.509');
  if (/(?:^|, )DNS:(?:\.|[^,]*\.\.|(?:[^,]*\.)?(?:,|$))/.test(leaf.subjectAltName ?? ''))
    return wrong("leaf certificate's DNSName should not be empty, contain '..', or start or end with '.'");
  if (readKeyRequest(Buffer.from(request.spec.stubPKCS10Request, 'base64'))?.key.equals(leaf.publicKey) !== true)
    return wrong('leaf certificate was not issued to the requested public key');
  return validateTimes(request, leaf, nowMs);
}

function validateTimes(
  { spec, status = {} }: PodCertificateRequest,
  leaf: X509Certificate,
  nowMs: number,
): FieldError[] {
  const missing = (['notBefore', 'notAfter', 'beginRefreshAt'] as const).filter((field) => status[field] === undefined);
  if (missing.length > 0)
    return missing.map((field) =>
      required(`status.${field}`, 'must be present and consistent with the issued certificate'),
    );
  const [startMs, endMs] = [leaf.validFromDate.getTime(), leaf.validToDate.getTime()];
  const refreshMs = Date.parse(status.beginRefreshAt ?? '');
  const seconds = (endMs - startMs) / 1000;
  const secondsMax = spec.maxExpirationSeconds ?? 0;
  const rules: readonly (readonly [isWrong: boolean, field: keyof typeof status, why: string])[] = [
    [
      Date.parse(status.notBefore ?? '') !== startMs,
      'notBefore',
      'must be set to the NotBefore time encoded in the leaf certificate',
    ],
    [
      Math.abs(startMs - nowMs) >= 5 * MINUTE_MS,
      'notBefore',
      "must be set to within 5 minutes of kube-apiserver's current time",
    ],
    [
      Date.parse(status.notAfter ?? '') !== endMs,
      'notAfter',
      'must be set to the NotAfter time encoded in the leaf certificate',
    ],
    [seconds < POD_CERTIFICATE_SECONDS_MIN, 'certificateChain', 'leaf certificate lifetime must be >= 1 hour'],
    [
      seconds > secondsMax,
      'certificateChain',
      `leaf certificate lifetime must be <= spec.maxExpirationSeconds (${secondsMax})`,
    ],
    [refreshMs < startMs + 10 * MINUTE_MS, 'beginRefreshAt', 'must be at least 10 minutes after status.notBefore'],
    [refreshMs > endMs - 10 * MINUTE_MS, 'beginRefreshAt', 'must be at least 10 minutes before status.notAfter'],
  ];
  const [, field, why = ''] = rules.find(([isWrong]) => isWrong) ?? [];
  return field === undefined ? [] : [invalid(`status.${field}`, status[field], why)];
}
