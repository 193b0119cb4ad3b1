import type { xsalsa20poly1305 } from '@noble/ciphers/salsa.js';

/** NaCl's secretbox: the one provider of upstream's EncryptionConfiguration whose cipher OpenSSL lacks. */

let cipher: typeof xsalsa20poly1305 | undefined;

/** Loads the cipher, which few clusters need. It must have settled before a box is sealed or opened. */
export async function loadSecretBox(): Promise<void> {
  ({ xsalsa20poly1305: cipher } = await import('@noble/ciphers/salsa.js'));
}

/** Tag and ciphertext. @param nonce 24 bytes, never used twice with one key */
export function sealBox(plain: Buffer, nonce: Buffer, key: Buffer): Buffer {
  return Buffer.from(box(nonce, key).encrypt(plain));
}

/** @throws Error when the key is another or the bytes were changed */
export function openBox(sealed: Buffer, nonce: Buffer, key: Buffer): Buffer {
  const opener = box(nonce, key);
  try {
    return Buffer.from(opener.decrypt(sealed));
  } catch (error) {
    throw new Error('the box was made with another key, or changed', { cause: error });
  }
}

function box(nonce: Buffer, key: Buffer): ReturnType<typeof xsalsa20poly1305> {
  if (cipher === undefined) throw new Error('the cipher of secretbox is not loaded');
  return cipher(key, nonce);
}
