import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import type { OidcProvider } from '../../src/dashboard/server/oidc.ts';
import { createAuthority, issue } from '../../src/pki/pki.ts';

/** Stands in for an OpenID Connect provider: it signs `subject` in without asking, and insists on PKCE. */
export async function startStandInProvider(subject: string): Promise<OidcProvider & { close(): void }> {
  const authority = await createAuthority('authority of the provider', Date.now());
  const life = { nowMs: Date.now(), lifetimeMs: 86_400_000 };
  const pair = await issue({
    authority,
    subject: { commonName: 'provider' },
    altNames: ['127.0.0.1'],
    usages: ['server'],
    ...life,
  });
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const grants = new Map<string | null, URLSearchParams>();
  const tokenFor = async (form: URLSearchParams): Promise<object> => {
    const asked = grants.get(form.get('code'));
    grants.delete(form.get('code'));
    const challenge = createHash('sha256')
      .update(form.get('code_verifier') ?? '')
      .digest('base64url');
    if (asked?.get('code_challenge') !== challenge || asked.get('redirect_uri') !== form.get('redirect_uri'))
      return { error: 'invalid_grant' };
    const token = new SignJWT({ iss: url, sub: subject, aud: asked.get('client_id') ?? '' });
    return { id_token: await token.setProtectedHeader({ alg: 'ES256' }).setExpirationTime('5m').sign(privateKey) };
  };
  const answerTo = async (path: string, body: string): Promise<object> => {
    if (path === '/keys') return { keys: [await exportJWK(publicKey)] };
    if (path === '/token') return tokenFor(new URLSearchParams(body));
    return {
      issuer: url,
      jwks_uri: `${url}/keys`,
      authorization_endpoint: `${url}/auth`,
      token_endpoint: `${url}/token`,
    };
  };
  const server = createServer({ cert: pair.certPem, key: pair.keyPem }, (request, response) => {
    const { pathname, searchParams: query } = new URL(request.url ?? '', url);
    if (pathname === '/auth') {
      const code = randomUUID();
      grants.set(code, query);
      response
        .writeHead(302, { location: `${query.get('redirect_uri')}?code=${code}&state=${query.get('state')}` })
        .end();
    } else void text(request).then(async (body) => response.end(JSON.stringify(await answerTo(pathname, body))));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url: string = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, clientId: 'bramble', authority: authority.certPem, close: () => server.close().closeAllConnections() };
}
