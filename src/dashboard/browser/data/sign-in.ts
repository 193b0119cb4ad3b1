import type { SignIn } from '../../messages.ts';
import { call, keepKey } from './api.ts';

const PENDING = 'bramble-oidc';

export async function signIn(body: SignIn): Promise<void> {
  keepKey(await call<string>('/page/session', { method: 'POST', body }));
}

export async function signOut(): Promise<void> {
  await call('/page/session', { method: 'DELETE' }).finally(() => keepKey(null));
}

/** Signs in if the address holds a link's code or a provider's answer, and takes either out of the browser's history. */
export async function signInFromAddress(): Promise<void> {
  const link = new URLSearchParams(location.hash.slice(1)).get('link');
  const answer = new URLSearchParams(location.search);
  if (link === null && !answer.has('state')) return;
  history.replaceState(null, '', '/');
  if (link !== null) return signIn({ link });
  const [state, verifier = ''] = sessionStorage.getItem(PENDING)?.split(' ') ?? [];
  sessionStorage.removeItem(PENDING);
  if (answer.get('state') !== state) throw new Error('This sign-in did not begin here. Try again.');
  const code = answer.get('code');
  if (code === null) throw new Error(`The provider refused the sign-in: ${answer.get('error')}`);
  await signIn({ code, verifier });
}

/** Leaves for the OpenID Connect provider, with PKCE (RFC 7636). */
export async function beginOidc(): Promise<void> {
  const url = new URL(await call<string>('/page/oidc'));
  const random = (): string => base64url(crypto.getRandomValues(new Uint8Array(32)));
  const [state, verifier] = [random(), random()];
  sessionStorage.setItem(PENDING, `${state} ${verifier}`);
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(verifier));
  url.searchParams.set('state', state);
  url.searchParams.set('code_challenge', base64url(new Uint8Array(digest)));
  url.searchParams.set('code_challenge_method', 'S256');
  location.assign(url);
}

function base64url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');
}
