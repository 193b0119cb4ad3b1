import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Secret } from '../api/objects.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/**
 * Certificate, chain and key of a TLS Secret in one PEM; undefined when they are broken or do not belong together: the engine
 * would refuse its whole configuration.
 */
export function bundleOf(secret: Secret | undefined): string | undefined {
  const text = (name: string): string => Buffer.from(secret?.data?.[name] ?? '', 'base64').toString('utf8');
  try {
    const key = createPrivateKey(text('tls.key'));
    const chain = Array.from(text('tls.crt').matchAll(CERTIFICATE), ([pem]) => new X509Certificate(pem));
    if (chain[0]?.checkPrivateKey(key) !== true) return undefined;
    return `${chain.join('')}${key.export({ type: 'pkcs8', format: 'pem' }).toString()}`;
  } catch {
    return undefined;
  }
}
