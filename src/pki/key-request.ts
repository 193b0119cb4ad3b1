import { createPublicKey, generateKeyPair, type KeyObject, sign, verify } from 'node:crypto';
import { promisify } from 'node:util';
import { decode, encode, within } from './der.ts';

/** PKCS#10 requests that only carry a public key and prove that its sender has the private one, as pods' certificates use. */

const SEQUENCE = 0x30;

/** Signature algorithms by their OID's bytes: the kind of key, and the digest. */
const ALGORITHMS: Readonly<Record<string, readonly [key: string, digest: string | null]>> = {
  '2a864886f70d01010b': ['rsa', 'sha256'],
  '2a864886f70d01010c': ['rsa', 'sha384'],
  '2a864886f70d01010d': ['rsa', 'sha512'],
  '2a8648ce3d040302': ['ec', 'sha256'],
  '2a8648ce3d040303': ['ec', 'sha384'],
  '2a8648ce3d040304': ['ec', 'sha512'],
  '2b6570': ['ed25519', null],
};

async function generate(keyType: string): Promise<{ publicKey: KeyObject; privateKey: KeyObject }> {
  const make = promisify(generateKeyPair);
  if (keyType === 'ED25519') return make('ed25519');
  if (keyType.startsWith('RSA')) return make('rsa', { modulusLength: Number(keyType.slice('RSA'.length)) });
  return make('ec', { namedCurve: `P-${keyType.slice('ECDSAP'.length)}` });
}

/** A new key as PKCS#8 PEM, and a request for it as DER. @param keyType as `RSA3072`, `ECDSAP256`, `ED25519` */
export async function createKeyRequest(keyType: string): Promise<{ keyPem: string; request: Buffer }> {
  const { publicKey, privateKey } = await generate(keyType);
  const [oid = '', [kind, digest] = []] =
    Object.entries(ALGORITHMS).find(([, [key]]) => key === publicKey.asymmetricKeyType) ?? [];
  const version = encode(0x02, [Buffer.from([0])]);
  const key = publicKey.export({ type: 'spki', format: 'der' });
  const info = encode(SEQUENCE, [version, encode(SEQUENCE, []), key, encode(0xa0, [])]);
  const parameters = kind === 'rsa' ? [encode(0x05, [])] : [];
  const algorithm = encode(SEQUENCE, [encode(0x06, [Buffer.from(oid, 'hex')]), ...parameters]);
  const signature = encode(0x03, [Buffer.from([0]), sign(digest, info, privateKey)]);
  const keyPem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  return { keyPem, request: encode(SEQUENCE, [info, algorithm, signature]) };
}

/** A request's public key. `isSigned` checks the signature: look at the key's size first. Undefined when it cannot be read. */
export function readKeyRequest(request: Buffer): { key: KeyObject; isSigned: () => boolean } | undefined {
  try {
    const [info, algorithm, signature] = within(decode(request)[0]);
    const keyInfo = within(info)[2];
    if (info === undefined || signature === undefined || keyInfo === undefined) return undefined;
    const key = createPublicKey({ key: encode(keyInfo.tag, [keyInfo.content]), format: 'der', type: 'spki' });
    const [kind, digest] = ALGORITHMS[within(algorithm)[0]?.content.toString('hex') ?? ''] ?? [];
    const signed = encode(info.tag, [info.content]);
    return {
      key,
      isSigned: () => kind === key.asymmetricKeyType && verify(digest, signed, key, signature.content.subarray(1)),
    };
  } catch {
    return undefined;
  }
}
