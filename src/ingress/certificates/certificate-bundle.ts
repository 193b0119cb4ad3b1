import { createPrivateKey, X509Certificate } from 'node:crypto';
import { keyPairIn } from '../../api/home-authority.ts';
import type { ConfigMap, Secret } from '../../api/objects.ts';
import { type CertificateFacts, readCertificate } from '../../pki/pki.ts';

/** A certificate as the engine takes it. */
export interface Bundle extends CertificateFacts {
  /** Certificate, chain and key. */
  readonly pem: string;
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
/** Cached Secrets never change, and reading a key is slow. */
const bundles = new WeakMap<Secret, Bundle | undefined>();

/** The Secret's certificate; undefined when it is broken or lacks its key. The Secret's type and the chain's order do not matter. */
export function bundleOf(secret: Secret | undefined): Bundle | undefined {
  if (secret === undefined) return undefined;
  if (!bundles.has(secret)) bundles.set(secret, read(secret));
  return bundles.get(secret);
}

const authorities = new WeakMap<ConfigMap | Secret, string | undefined>();

/** The certificates in the object's `ca.crt` and nothing else of it; undefined when there is none, or a broken one. */
export function authoritiesIn(object: ConfigMap | Secret | undefined): string | undefined {
  if (object === undefined) return undefined;
  if (!authorities.has(object)) {
    const text = Buffer.from(object.data?.['ca.crt'] ?? '', object.kind === 'Secret' ? 'base64' : 'utf8').toString();
    try {
      authorities.set(
        object,
        Array.from(text.matchAll(CERTIFICATE), ([pem]) => new X509Certificate(pem)).join('') || undefined,
      );
    } catch {
      authorities.set(object, undefined);
    }
  }
  return authorities.get(object);
}

function read(secret: Secret): Bundle | undefined {
  const { certPem, keyPem } = keyPairIn(secret);
  try {
    const key = createPrivateKey(keyPem);
    const all = Array.from(certPem.matchAll(CERTIFICATE), ([pem]) => new X509Certificate(pem));
    const leaf = all.find((one) => one.checkPrivateKey(key));
    if (leaf === undefined) return undefined;
    const chain = [leaf, ...all.filter((one) => one !== leaf)].join('');
    return {
      ...readCertificate(leaf.toString()),
      pem: `${chain}${key.export({ type: 'pkcs8', format: 'pem' }).toString()}`,
    };
  } catch {
    return undefined;
  }
}
