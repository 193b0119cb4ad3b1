import { createHmac, randomBytes } from 'node:crypto';
import { dns1123Subdomain } from '../../../api/validation/names.ts';
import { field, map, message } from '../../../protobuf/protobuf.ts';
import { aesGcm, type Sealing } from '../provider.ts';
import type { WrappedKey } from './kms-service.ts';

/** What the plugin's key is for: a value's key itself, or a seed that each value's key is made from. */
const SOURCE = { key: 0, seed: 1 } as const;
const INFO_BYTES = 32;
export const SEED_BYTES = 32;
/** Upstream's limits (kmsv2/envelope.go). */
const SHORT_BYTES_MAX = 1024;
const ANNOTATIONS_BYTES_MAX = 32 * 1024;

interface EncryptedObject {
  readonly encryptedData: Buffer;
  readonly keyId: string;
  readonly encryptedDekSource: Buffer;
  readonly annotations: Readonly<Record<string, Buffer>>;
  readonly encryptedDekSourceType: number;
}

/** How kube-apiserver, too, stores a value whose key a plugin guards (kmsv2/v2/api.proto). */
const encryptedObject = message<EncryptedObject>('EncryptedObject', {
  encryptedData: field(1, 'bytes'),
  keyId: field(2, 'string'),
  encryptedDekSource: field(3, 'bytes'),
  annotations: map(4, 'string', 'bytes'),
  encryptedDekSourceType: field(5, 'int32'),
});

/** A stored value, taken apart. */
export interface SealedObject {
  readonly data: Buffer;
  readonly wrapped: WrappedKey;
  readonly isSeed: boolean;
}

/** @throws Error for what no server has written so */
export function decodeSealed(bytes: Buffer): SealedObject {
  const object = encryptedObject.decode(bytes);
  const {
    encryptedData: data,
    keyId,
    encryptedDekSource: ciphertext,
    annotations,
    encryptedDekSourceType: type,
  } = object;
  if (type !== SOURCE.key && type !== SOURCE.seed) throw new Error(`unknown encryptedDEKSourceType: ${type}`);
  if (data.length === 0) throw new Error('encrypted data is empty');
  const wrapped = { ciphertext, keyId, annotations };
  checkWrapped(wrapped);
  return { data, wrapped, isSeed: type === SOURCE.seed };
}

/** The value for the store; `data` was sealed with `seedSealing`. */
export function encodeSealed({ ciphertext, keyId, annotations }: WrappedKey, data: Buffer): Buffer {
  return encryptedObject.encode({
    encryptedData: data,
    keyId,
    encryptedDekSource: ciphertext,
    annotations,
    encryptedDekSourceType: SOURCE.seed,
  });
}

/** @throws Error for what upstream would not store */
export function checkWrapped({ ciphertext, keyId, annotations }: WrappedKey): void {
  checkLength('encrypted DEK source', ciphertext.length);
  checkLength('keyID', Buffer.byteLength(keyId));
  const entries = Object.entries(annotations);
  const odd = entries.find(([name]) => !name.includes('.') || dns1123Subdomain(name.replace(/\.$/, '')).length > 0);
  if (odd !== undefined) throw new Error(`the annotation ${JSON.stringify(odd[0])} is no fully qualified domain name`);
  const bytes = entries.reduce((sum, [name, value]) => sum + Buffer.byteLength(name) + value.length, 0);
  if (bytes > ANNOTATIONS_BYTES_MAX)
    throw new Error(`total size of annotations is ${bytes}, which exceeds the max size of ${ANNOTATIONS_BYTES_MAX}`);
}

function checkLength(what: string, bytes: number): void {
  if (bytes === 0) throw new Error(`${what} is empty`);
  if (bytes > SHORT_BYTES_MAX)
    throw new Error(`${what} is ${bytes} bytes, which exceeds the max size of ${SHORT_BYTES_MAX}`);
}

/** Each value gets a key of its own: HKDF-Expand of the seed with 32 random bytes, which stand before it (aes_extended_nonce.go). */
export function seedSealing(seed: Buffer): Sealing {
  if (seed.length < SEED_BYTES) throw new Error(`invalid seed length ${seed.length} used for key generation`);
  const sealingOf = (info: Buffer): Sealing =>
    aesGcm(createHmac('sha256', seed).update(info).update(Buffer.of(1)).digest());
  return {
    seal(plain, context) {
      const info = randomBytes(INFO_BYTES);
      return Buffer.concat([info, sealingOf(info).seal(plain, context)]);
    },
    open(sealed, context) {
      if (sealed.length < INFO_BYTES) throw new Error('the stored data was shorter than the required size');
      return sealingOf(sealed.subarray(0, INFO_BYTES)).open(sealed.subarray(INFO_BYTES), context);
    },
  };
}
