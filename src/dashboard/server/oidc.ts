import type { IncomingMessage } from 'node:http';
import { errorText } from '../../api/error-text.ts';
import { StatusError } from '../../api/status.ts';
import { httpsRequest } from '../../wire/http.ts';

/** The OpenID Connect provider whose tokens the API server believes. The page is a public client of it, with PKCE. */
export interface OidcProvider {
  readonly url: string;
  readonly clientId: string;
  /** PEM; undefined: the system's authorities. */
  readonly authority: string | undefined;
}

const TIMEOUT_MS = 10_000;
const ANSWER_LENGTH_MAX = 256 * 1024;
/** Asked for where the provider has them: the usual claims for a user's name and groups. */
const SCOPES = ['email', 'profile', 'groups'];

/** Where to send the browser, which adds its state and challenge (OpenID Connect Core 1.0 section 3.1.2.1). */
export async function authorizationUrl(provider: OidcProvider, origin: string): Promise<string> {
  const found = await discover(provider);
  const url = new URL(endpointOf(found, 'authorization_endpoint'));
  const known = Array.isArray(found['scopes_supported']) ? found['scopes_supported'] : [];
  url.searchParams.set('response_type', 'code');
  url.searchParams.set('client_id', provider.clientId);
  url.searchParams.set('redirect_uri', `${origin}/`);
  url.searchParams.set('scope', ['openid', ...SCOPES.filter((scope) => known.includes(scope))].join(' '));
  return url.href;
}

/** Exchanges a code for an ID token, which the API server still has to verify (RFC 7636 section 4.5). */
export async function idTokenFor(
  provider: OidcProvider,
  { code, verifier, origin }: { readonly code: string; readonly verifier: string; readonly origin: string },
): Promise<string> {
  const form = new URLSearchParams({
    grant_type: 'authorization_code',
    client_id: provider.clientId,
    redirect_uri: `${origin}/`,
    code,
    code_verifier: verifier,
  });
  const answer = await ask(provider, endpointOf(await discover(provider), 'token_endpoint'), form);
  if (typeof answer['id_token'] === 'string') return answer['id_token'];
  const why = JSON.stringify(answer['error_description'] ?? answer['error'] ?? 'no ID token');
  throw new StatusError('Unauthorized', `${provider.url} refuses the sign-in: ${why}`);
}

type Answer = Readonly<Record<string, unknown>>;

async function discover(provider: OidcProvider): Promise<Answer> {
  return ask(provider, `${provider.url.replace(/\/$/, '')}/.well-known/openid-configuration`);
}

function endpointOf(found: Answer, name: string): string {
  const url = found[name];
  if (typeof url === 'string' && url.startsWith('https://')) return url;
  throw new StatusError('ServiceUnavailable', `The sign-in provider names no ${name} with https.`);
}

async function ask({ authority: ca }: OidcProvider, url: string, form?: URLSearchParams): Promise<Answer> {
  const post = { method: 'POST', headers: { 'content-type': 'application/x-www-form-urlencoded' } };
  const options = { ca, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS), ...(form === undefined ? {} : post) };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      httpsRequest(url, options, resolve).on('error', reject).end(form?.toString());
    });
    let text = '';
    for await (const chunk of response.setEncoding('utf8')) {
      text += chunk as string;
      if (text.length > ANSWER_LENGTH_MAX) throw new Error('the answer is too long');
    }
    return { ...(JSON.parse(text) as Answer) };
  } catch (cause) {
    throw new StatusError('ServiceUnavailable', `No usable answer from ${url}: ${errorText(cause)}`, { cause });
  }
}
