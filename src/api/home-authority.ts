import { Buffer } from 'node:buffer';
import type { Secret, Service } from './objects.ts';

/** The Secret with the home's own authority, whose certificate people install on their devices. */
export const HOME_AUTHORITY = { namespace: 'kube-system', name: 'bramble-home-authority' } as const;
export const HOME_AUTHORITY_NAME = 'Bramble home authority';

/** Domains that no public site has, and that every home authority may sign names in. */
export const HOME_DOMAINS: readonly string[] = ['local', 'lan', 'home', 'home.arpa', 'internal', 'test', 'example'];

/** The annotation of the engines' Service that lists their certificates' troubles, as JSON. */
export const CERTIFICATE_NOTES = 'bramble/certificate-notes';

/** A certificate that needs its owner's attention. */
export interface CertificateNote {
  /** `namespace/name` of its Secret. */
  readonly secret: string;
  /** `unconstrained`: a home authority that may sign any name. `not-renewed`: `why` says why, where that is known. */
  readonly fault: 'unconstrained' | 'not-renewed';
  readonly why?: string;
  /** Absent while there is no certificate at all. */
  readonly notAfterMs?: number;
}

/** The notes on the engines' Service; none when the annotation is missing or broken. */
export function certificateNotes(service: Service | undefined): readonly CertificateNote[] {
  try {
    const notes: unknown = JSON.parse(service?.metadata?.annotations?.[CERTIFICATE_NOTES] ?? '[]');
    return (notes as CertificateNote[]).filter(({ secret }) => typeof secret === 'string');
  } catch {
    return [];
  }
}

/** `ends in 12 days`, `ended 3 days ago` */
export function endText(notAfterMs: number, nowMs: number): string {
  const days = Math.floor(Math.abs(notAfterMs - nowMs) / 86_400_000);
  const span = `${days} ${days === 1 ? 'day' : 'days'}`;
  return notAfterMs > nowMs ? `ends in ${span}` : `ended ${span} ago`;
}

/** The Secret that keeps this authority. */
export function homeAuthoritySecret({ certPem, keyPem }: { certPem: string; keyPem: string }): Secret {
  const data = {
    'tls.crt': Buffer.from(certPem).toString('base64'),
    'tls.key': Buffer.from(keyPem).toString('base64'),
  };
  return { apiVersion: 'v1', kind: 'Secret', metadata: HOME_AUTHORITY, type: 'kubernetes.io/tls', data };
}

/** The certificate and the key in a TLS Secret, as they stand there. */
export function keyPairIn(secret: Secret | undefined): { certPem: string; keyPem: string } {
  const text = (name: string): string => Buffer.from(secret?.data?.[name] ?? '', 'base64').toString('utf8');
  return { certPem: text('tls.crt'), keyPem: text('tls.key') };
}
