import { errorText } from '../api/error-text.ts';

/** By Node's error code, what Go says of a connection that could not be made. */
const DIAL: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connect: connection refused',
  EHOSTUNREACH: 'connect: no route to host',
  ENETUNREACH: 'connect: network is unreachable',
  ETIMEDOUT: 'i/o timeout',
};

const UNKNOWN_AUTHORITY = 'tls: failed to verify certificate: x509: certificate signed by unknown authority';
const READ: Readonly<Record<string, string>> = {
  ECONNRESET: 'read: connection reset by peer',
  EPROTO: 'http: server gave HTTP response to HTTPS client',
  CERT_HAS_EXPIRED: 'tls: failed to verify certificate: x509: certificate has expired or is not yet valid',
  CERT_NOT_YET_VALID: 'tls: failed to verify certificate: x509: certificate has expired or is not yet valid',
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_AUTHORITY,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_AUTHORITY,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_AUTHORITY,
};

/** A failed connection in Go's words, as people search for them: `dial tcp 10.0.0.1:80: connect: connection refused`. */
export function dialError(error: unknown, address: string): string {
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  if (DIAL[code] !== undefined) return `dial tcp ${address}: ${DIAL[code]}`;
  if (READ[code] !== undefined) return READ[code];
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN')
    return `dial tcp: lookup ${address.replace(/:\d+$/, '')}: no such host`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return `tls: failed to verify certificate: x509: ${altNameText(error)}`;
  return errorText(error);
}

function altNameText(error: unknown): string {
  const { cert, host = '' } = error as { cert?: { subjectaltname?: string }; host?: string };
  const names = (cert?.subjectaltname ?? '').split(', ').map((name) => name.replace(/^[^:]*:/, ''));
  const valid = names.filter((name) => name !== '').join(', ');
  if (valid === '') return 'certificate is not valid for any names, but wanted to match '.concat(host);
  return `certificate is valid for ${valid}, not ${host}`;
}
