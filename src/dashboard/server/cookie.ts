import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { badRequest } from '../../api/status.ts';

/** The proof that a signed-in browser holds: the code of a pass, or a bearer token. */
export type Credential = { readonly code: string } | { readonly token: string };

const NAME = '__Host-bramble';
const ATTRIBUTES = 'Path=/; Secure; HttpOnly; SameSite=Strict';
/** The longest that browsers keep a cookie. The credential in it ends by its own rules. */
const KEEP_SECONDS = 400 * 86_400;
const VALUE_LENGTH_MAX = 4000;
const TAG_BYTES = 16;
/** Each key seals one value, so a fixed nonce is safe. */
const NONCE = Buffer.alloc(12);

export const NO_COOKIE = `${NAME}=; Max-Age=0; ${ATTRIBUTES}`;

/**
 * Splits a credential into a cookie and its key. Browsers send a cookie to every port of a host, so a pod behind a NodePort or the
 * API's proxy sees it; the key stays in the storage of the page's origin. Scripts, in turn, cannot read the cookie.
 * @throws StatusError BadRequest for a token that does not fit a cookie
 */
export function seal(credential: Credential): { readonly cookie: string; readonly key: string } {
  const key = randomBytes(32);
  const cipher = createCipheriv('aes-256-gcm', key, NONCE);
  const sealed = [cipher.update(JSON.stringify(credential)), cipher.final(), cipher.getAuthTag()];
  const value = Buffer.concat(sealed).toString('base64url');
  if (value.length > VALUE_LENGTH_MAX) throw badRequest('This token is too long for a cookie.');
  return { cookie: `${NAME}=${value}; Max-Age=${KEEP_SECONDS}; ${ATTRIBUTES}`, key: key.toString('base64url') };
}

/** Undefined unless the request has a cookie that this key opens. Anybody can seal anything: the credential is still unproven. */
export function unseal({ cookie = '' }: IncomingHttpHeaders, key: string): Credential | undefined {
  const pair = cookie.split(/; */).find((one) => one.startsWith(`${NAME}=`));
  try {
    const sealed = Buffer.from(pair?.slice(NAME.length + 1) ?? '', 'base64url');
    const decipher = createDecipheriv('aes-256-gcm', Buffer.from(key, 'base64url'), NONCE, {
      authTagLength: TAG_BYTES,
    });
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const text = Buffer.concat([decipher.update(sealed.subarray(0, -TAG_BYTES)), decipher.final()]).toString();
    const { code, token } = JSON.parse(text) as Record<string, unknown>;
    if (typeof code === 'string') return { code };
    return typeof token === 'string' ? { token } : undefined;
  } catch {
    return undefined;
  }
}
