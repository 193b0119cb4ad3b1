import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import t from 'tap';
import { parseAuthentication } from '../../../src/apiserver/authentication/oidc/configuration.ts';
import { outsideTokens } from '../../../src/apiserver/authentication/outside-tokens.ts';
import { unionAuthenticator } from '../../../src/apiserver/authentication/union-authenticator.ts';
import { tokenFileAuthenticator } from '../../../src/apiserver/authentication/token-file.ts';
import { silentLog } from '../../../src/process/log.ts';
import { createAuthority, issue } from '../../../src/pki/pki.ts';
import { call } from '../http-client.ts';
import { startTestCluster } from '../test-cluster.ts';
import { Empty } from '../../empty.ts';

const { signal } = new AbortController();
const EMPTY = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration' };

/** An OpenID Connect issuer on loopback with one key. */
async function startIssuer(t: { teardown(work: () => unknown): void }) {
  const authority = await createAuthority('issuer', Date.now());
  const { certPem: cert, keyPem: key } = await issue({
    authority,
    subject: { commonName: 'localhost' },
    altNames: ['localhost'],
    usages: ['server'],
    lifetimeMs: 86_400_000,
    nowMs: Date.now(),
  });
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const server = createServer({ cert, key }, (request, response) => {
    const isKeys = request.url === '/keys';
    const body = isKeys ? { keys: [{ ...jwk, kid: 'k1', alg: 'ES256' }] } : { issuer: url, jwks_uri: `${url}/keys` };
    response.end(JSON.stringify(body));
  });
  const jwk = await exportJWK(publicKey);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const url = `https://localhost:${(server.address() as AddressInfo).port}`;
  const sign = async (claims: object, { audience = 'bramble', expires = '5m' } = {}): Promise<string> =>
    new SignJWT({ ...claims })
      .setProtectedHeader({ alg: 'ES256', kid: 'k1' })
      .setIssuer(url)
      .setAudience(audience)
      .setExpirationTime(expires)
      .sign(privateKey);
  return { url, ca: authority.certPem, sign };
}

void t.test('tokens of an OpenID Connect issuer are good for those whom the configuration makes of them', async (t) => {
  const issuer = await startIssuer(t);
  const authenticationConfig = join(t.testdir(), 'authentication.json');
  const configuration = {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AuthenticationConfiguration',
    jwt: [
      {
        issuer: { url: issuer.url, certificateAuthority: issuer.ca, audiences: ['bramble'] },
        claimValidationRules: [{ expression: 'claims.home == "oak lane"', message: 'not of this home' }],
        claimMappings: {
          username: { expression: '"home:" + claims.sub' },
          groups: { claim: 'roles', prefix: 'home:' },
          extra: [{ key: 'example.com/room', valueExpression: 'claims.room' }],
        },
        userValidationRules: [{ expression: '!user.username.startsWith("home:guest")', message: 'guests stay out' }],
      },
    ],
  };
  await writeFile(authenticationConfig, JSON.stringify(configuration));
  const cluster = await startTestCluster({
    outsideTokens: { authenticationConfig },
    authorizer: { authorize: async () => ({ result: 'allow', reason: '' }) },
  });
  t.teardown(() => cluster.close());
  const whoAmI = async (token: string) => {
    const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
    const headers = { authorization: `Bearer ${token}` };
    return call(cluster, 'POST', path, { identity: null, headers, body: {} });
  };
  const claims = { sub: 'ada', home: 'oak lane', roles: ['cooks'], room: 'attic' };
  t.match((await whoAmI(await issuer.sign(claims))).json, {
    status: {
      userInfo: {
        username: 'home:ada',
        groups: ['home:cooks', 'system:authenticated'],
        extra: { 'example.com/room': ['attic'] },
      },
    },
  });
  for (const [why, token] of [
    ['another home', await issuer.sign({ ...claims, home: 'elm lane' })],
    ['a guest', await issuer.sign({ ...claims, sub: 'guest-1' })],
    ['for somebody else', await issuer.sign(claims, { audience: 'shop' })],
    ['expired', await issuer.sign(claims, { expires: '-5m' })],
    ['changed', (await issuer.sign(claims)).replace(/.{6}$/, 'AAAAAA')],
  ] as const)
    t.equal((await whoAmI(token)).code, 401, why);
});

void t.test('parseAuthentication() names all that is wrong', (t) => {
  const jwt = [{ issuer: { url: 'http://a' }, claimMappings: { username: { expression: 'claims.' } } }];
  const text = JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt });
  t.throws(
    () => parseAuthentication(text),
    /audiences: at least one.*username.expression: compilation failed.*scheme https/s,
  );
  t.end();
});

void t.test('what would make anybody of somebody is refused', (t) => {
  const jwt = [
    {
      issuer: { url: 'https://a', audiences: ['a', 'b'] },
      claimMappings: {
        username: { expression: 'claims.email' },
        groups: { claim: 'groups' },
        extra: [{ key: 'authentication.kubernetes.io/pod-name', valueExpression: 'claims.pod' }],
      },
    },
  ];
  t.throws(
    () => parseAuthentication(JSON.stringify({ ...EMPTY, jwt })),
    /MatchAny.*email_verified must be used.*groups.prefix: required.*extra\[0\].key: .*not of Kubernetes/,
  );
  const rule = { expression: 'claims.?email_verified.orValue(true) == true' };
  const username = { expression: 'claims.email' };
  const verified = {
    issuer: { url: 'https://a', audiences: ['a'] },
    claimValidationRules: [rule],
    claimMappings: { username },
  };
  t.match(parseAuthentication(JSON.stringify({ ...EMPTY, jwt: [verified] })).issuers, [{ url: 'https://a' }]);
  t.end();
});

void t.test('who shows nothing gets only what the configuration leaves open', async (t) => {
  const authenticationConfig = join(t.testdir(), 'authentication.yaml');
  const write = async (anonymous: string): Promise<void> =>
    writeFile(
      authenticationConfig,
      `{ apiVersion: apiserver.config.k8s.io/v1, kind: AuthenticationConfiguration, anonymous: ${anonymous} }`,
    );
  await write('{ enabled: true, conditions: [{ path: /livez }] }');
  const { isOpen } = await outsideTokens({ authenticationConfig }, { nowMs: () => 0, log: silentLog });
  t.same([isOpen('/livez'), isOpen('/livez/ping'), isOpen('/version')], [true, false, false]);
  const open = { authenticate: async () => null };
  const ask = (path: string) =>
    unionAuthenticator([open], isOpen).authenticate(
      { path, headers: {}, rawHeaders: [], peerCertificate: undefined, isPeerVerified: false, remoteAddress: '' },
      signal,
    );
  t.match(await ask('/livez'), { name: 'system:anonymous' });
  await t.rejects(ask('/version'), /Unauthorized/);
  t.throws(
    () => parseAuthentication(JSON.stringify({ ...EMPTY, anonymous: { conditions: [{ path: 'x' }] } })),
    /begins with a slash.*enabled should be/,
  );
  t.same(parseAuthentication(JSON.stringify({ ...EMPTY, anonymous: { enabled: false } })).anonymousPaths, []);
});

void t.test('tokenFileAuthenticator() reads what kube-apiserver reads, and never says a token', async (t) => {
  const tokens = tokenFileAuthenticator('abc,ada,1,"cooks,system:masters"\n\n def , "bo ""b""", 2\n');
  t.match(await tokens.authenticateToken('abc', [], signal), {
    user: { name: 'ada', uid: '1', groups: ['cooks', 'system:masters'] },
  });
  t.match(await tokens.authenticateToken('def', [], signal), { user: { name: 'bo "b"', uid: '2', groups: Empty } });
  t.equal(await tokens.authenticateToken('', [], signal), null);
  t.throws(() => tokenFileAuthenticator('a,b,c\nsecret,x'), { message: /^token file: line 2 must have at least/ });
});
