import { Buffer } from 'node:buffer';
import type { Secret } from './objects.ts';

/** The Secret with the home's own authority, whose certificate people install on their devices. */
export const HOME_AUTHORITY = { namespace: 'kube-system', name: 'bramble-home-authority' } as const;
export const HOME_AUTHORITY_NAME = 'Bramble home authority';

/** Domains that no public site has, and that every home authority may sign names in. */
export const HOME_DOMAINS: readonly string[] = ['local', 'lan', 'home', 'home.arpa', 'internal', 'test', 'example'];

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
