import { generateKeyPairSync } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { join } from 'node:path';
import t from 'tap';
import type { Secret } from '../../src/api/objects.ts';
import { exec } from '../../src/host/exec.ts';
import { issue } from '../../src/pki/pki.ts';
import { echoing, EngineRig, HOME, reasonsOf } from './rig/engine-rig.ts';
import { backend, ingress, secret, service, slice } from './rig/objects.ts';
import { skip, VERSIONS } from './rig/programs.ts';

const REGEX = { 'use-regex': 'true' };

async function certificate(name: string, hosts: readonly string[], namespace = 'home'): Promise<Secret> {
  const options = { authority: HOME, usages: ['server'], nowMs: Date.now(), lifetimeMs: 90 * 86_400_000 } as const;
  const { certPem, keyPem } = await issue({ ...options, subject: { commonName: name }, altNames: hosts });
  return secret(name, { 'tls.crt': certPem, 'tls.key': keyPem }, namespace);
}

/** Node reads a key of 512 bits, and HAProxy refuses it. */
async function weakCertificate(folder: string): Promise<Secret> {
  const key = generateKeyPairSync('rsa', { modulusLength: 512 })
    .privateKey.export({ type: 'pkcs8', format: 'pem' })
    .toString();
  const file = join(folder, 'weak.crt');
  await exec(['sh', '-c', 'cat >"$0.key" && openssl req -x509 -key "$0.key" -subj /CN=weak -out "$0"', file], {
    input: key,
  });
  return secret('weak', { 'tls.crt': await readFile(file, 'utf8'), 'tls.key': key });
}

for (const version of VERSIONS) {
  void t.test(`routes, with HAProxy ${version}`, { skip }, async (t) => {
    const rig = await EngineRig.open(version);
    t.teardown(async () => rig.close());
    const table = async (
      t: { equal: (a: string, b: string, what: string) => void },
      rows: readonly (readonly [string, string, string])[],
    ): Promise<void> => {
      for (const [host, path, wanted] of rows) t.equal(await rig.say(host, path), wanted, host + path);
    };
    const signer = async (host: string): Promise<unknown> =>
      (await rig.get(host, '/', { isTls: true })).certificate?.subject.CN;

    await t.test('paths are chosen, rewritten and redirected as in ingress-nginx', async (t) => {
      const rewrite = (path: string, target: string): ReturnType<typeof ingress> =>
        ingress({ host: 'rw.test', path, annotations: { 'rewrite-target': target } });
      const problems = await rig.serve(
        [
          rewrite('/q/(.*)', '/index.php?p=$1'),
          rewrite('/go/(.*)', 'https://new.test/$1'),
          rewrite('/app(/|$)(.*)', '/$2'),
          rewrite('/bare(/.*)', '$1?'),
          rewrite('/bücher/(.*)', "/it's %[src]/$1"),
          rewrite('/', '/'),
          ingress({ host: 'rw.test', path: '/c++(', pathType: 'Exact', annotations: { 'rewrite-target': '/c' } }),
          ingress({ path: '/testpath', annotations: { 'rewrite-target': '/' } }),
          ingress({ host: 'not.test', path: '/(?!private)(.*)', annotations: REGEX }),
          ingress({
            host: 'not.test',
            path: '/.well-known/acme-challenge/token',
            pathType: 'ImplementationSpecific',
            service: 'b',
            annotations: { 'whitelist-source-range': '0.0.0.0/0,::/0' },
          }),
          ingress({ host: 'wiki.test', path: '/extra', spec: { defaultBackend: backend('b') } }),
          ingress({ host: 'wiki.test', path: '', pathType: 'ImplementationSpecific', service: 'c' }),
          ingress({ host: 'spare.test', path: '/extra', spec: { defaultBackend: backend('b') } }),
          ingress({
            host: 'root.test',
            annotations: { 'app-root': '/web', 'server-alias': 'alias.test', 'from-to-www-redirect': 'True' },
          }),
          ingress({
            host: 'moved.test',
            service: 'none',
            annotations: { 'permanent-redirect': 'https://new.test$request_uri' },
          }),
          ingress({
            host: 'away.test',
            annotations: { 'temporal-redirect': 'https://new.test/', 'temporal-redirect-code': '307' },
          }),
          ingress({ host: '*.wild.test', path: '/my files', service: 'b' }),
        ],
        [],
        { thumbprint: 'print' },
      );
      t.same(problems, []);
      await table(t, [
        ['rw.test', '/q/a?b=1', 'a /index.php?p=a&b=1'],
        ['rw.test', '/q/a', 'a /index.php?p=a'],
        ['rw.test', '/go/a?b', '302 https://new.test/a?b'],
        ['rw.test', '/app', 'a /'],
        ['rw.test', '//%61pp/x%2Fy%20z?q', 'a /x%2Fy%20z?q'],
        ['rw.test', '/app%2Fx', 'a /x'],
        ['rw.test', '/bare/x?gone', 'a /x'],
        ['rw.test', '/b%C3%BCcher/x', "a /it's%20%[src]/x"],
        ['rw.test', '/other/page', 'a /other/page'],
        ['rw.test', '/c++(', 'a /c'],
        ['unknown.test', '/testpath/x', 'a /'],
        ['unknown.test', '/', '404'],
        ['not.test', '/public', 'a /public'],
        ['not.test', '/private', '404'],
        ['not.test', '/.well-known/acme-challenge/token', 'b /.well-known/acme-challenge/token'],
        ['wiki.test', '/', 'c /'],
        ['spare.test', '/', 'b /'],
        ['root.test', '/', '302 http://root.test/web'],
        ['alias.test', '/x', 'a /x'],
        ['www.root.test', '/x?y', '308 http://root.test/x?y'],
        ['moved.test', '/x?y', '301 https://new.test/x?y'],
        ['away.test', '/x', '307 https://new.test/'],
        ['a.wild.test', '/my%20files/x', 'b /my%20files/x'],
        ['a.b.wild.test', '/my%20files', '404'],
      ]);
      t.equal((await rig.get('not.test', '/.well-known/acme-challenge/ours')).text, 'ours.print');
    });

    await t.test('whatever HAProxy refuses costs its own Ingress alone', async (t) => {
      const many = Array.from({ length: 300 }, (_, i) => `10.${i % 256}.${i >> 8}.0/24`).join();
      const problems = await rig.serve(
        [
          ingress({ name: 'class', host: 'one.test', path: String.raw`/([\w-.]+)`, annotations: REGEX }),
          ingress({
            name: 'guard',
            host: 'one.test',
            path: '/admin/a{70000}',
            annotations: { ...REGEX, 'whitelist-source-range': '127.0.0.1' },
          }),
          ingress({ name: 'weak', host: 'weak.test', spec: { tls: [{ secretName: 'weak' }] } }),
          ingress({ host: 'many.test', annotations: { 'whitelist-source-range': `${many},127.0.0.1` } }),
          ingress({ host: 'one.test', service: 'b' }),
          ingress({ spec: { rules: [], defaultBackend: backend('c') } }),
        ],
        [await weakCertificate(rig.folder)],
      );
      t.same(reasonsOf(problems), ['class RouteRefused', 'guard RouteRefused', 'weak CertificateRefused']);
      t.match(
        problems.find(({ owner }) => owner.name === 'class')?.message,
        /^Not served, .*invalid range in character class/,
      );
      await table(t, [
        ['one.test', '/x', 'b /x'],
        ['one.test', '/admin/aa', '503'],
        ['many.test', '/', 'a /'],
        ['else.test', '/', 'c /'],
      ]);
      t.equal(
        await rig.say('weak.test', '/', { isTls: true, ca: HOME.certPem }),
        'a /',
        "the home's authority stands in",
      );
    });

    await t.test("a host with a certificate is sent to HTTPS, and has its own namespace's", async (t) => {
      const problems = await rig.serve(
        [
          ingress({ host: 'tv.flat.test', spec: { tls: [{ hosts: ['*.flat.test'] }] } }),
          ingress({ host: 'shop.test', spec: { tls: [{ hosts: ['shop.test'] }] } }),
          ingress({ host: 'shop.test', path: '/admin' }),
          ingress({ host: 'shop.test', path: '/plain', annotations: { 'ssl-redirect': 'False' } }),
          ingress({
            name: 'thief',
            namespace: 'other',
            host: 'x.test',
            spec: { tls: [{ hosts: ['shop.test'], secretName: 'thief' }] },
          }),
          ingress({ host: 'bare.test', spec: { tls: [{ secretName: 'bare' }] } }),
          ingress({ host: 'named.test', spec: { tls: [{ hosts: ['else.test'], secretName: 'both' }] } }),
          ingress({ name: 'world', host: 'www.example.org', spec: { tls: [{ hosts: ['www.example.org'] }] } }),
        ],
        [
          await certificate('thief', ['shop.test'], 'other'),
          await certificate('bare', ['bare.test']),
          await certificate('both', ['else.test', 'named.test']),
        ],
      );
      t.same(reasonsOf(problems), ['thief HostTaken', 'world CertificateNotSigned']);
      await table(t, [
        ['tv.flat.test', '/', '308 https://tv.flat.test/'],
        ['shop.test', '/admin/', '308 https://shop.test/admin/'],
        ['shop.test', '/plain', 'a /plain'],
        ['x.test', '/', 'a /'],
      ]);
      const names = await Promise.all(
        ['tv.flat.test', 'shop.test', 'bare.test', 'named.test', 'www.example.org'].map(signer),
      );
      t.same(names, ['*.flat.test', 'shop.test', 'bare', 'both', 'ingress.local']);
    });

    await t.test('the app is told who asks, and only a trusted proxy is believed', async (t) => {
      const annotations = { 'whitelist-source-range': '192.0.2.7', 'force-ssl-redirect': 'true' };
      await rig.serve([ingress({ host: 'tunnel.test', annotations }), ingress({})], [], {
        trustedProxies: ['127.0.0.8/31'],
      });
      const headers = {
        'x-forwarded-for': '192.0.2.1, 192.0.2.7, 127.0.0.8',
        'x-forwarded-proto': 'https',
        'x-forwarded-scheme': 'ftp',
        forwarded: 'for=x',
      };
      const seen = async (host: string, from: string): Promise<unknown[]> => {
        const got = (await rig.get(host, '/', { headers, from })).echo?.headers ?? {};
        return ['x-forwarded-for', 'x-forwarded-proto', 'x-forwarded-scheme', 'x-forwarded-port', 'forwarded'].map(
          (name) => got[name],
        );
      };
      t.same(await seen('tunnel.test', '127.0.0.9'), ['192.0.2.7', 'https', 'https', '443', undefined]);
      t.same(await seen('any.test', '127.0.0.1'), ['127.0.0.1', 'http', 'http', '80', undefined]);
      t.equal(await rig.say('tunnel.test', '/', { headers }), '308 https://tunnel.test/');
    });

    await t.test('large headers, CORS, cookie affinity and HTTPS backends', async (t) => {
      const cookies = Array.from({ length: 120 }, (_, i) => `part${i}=${'0'.repeat(500)}`);
      await rig.addApp(
        'big',
        createServer({ maxHeaderSize: 1 << 20 }, (_, response) => response.setHeader('set-cookie', cookies).end()),
      );
      const own = await issue({
        authority: HOME,
        subject: { commonName: 'nas' },
        usages: ['server'],
        nowMs: Date.now(),
        lifetimeMs: 86_400_000,
      });
      await rig.addApp('nas', createSecureServer({ cert: own.certPem, key: own.keyPem }, echoing('nas')));
      const pods = ['a', 'b'].map((name) =>
        slice(
          'pods',
          ['127.0.0.1'],
          rig.services.find(({ metadata }) => metadata?.name === name)?.spec?.ports?.[0]?.port ?? 0,
        ),
      );
      const problems = await rig.serve(
        [
          ingress({ host: 'big.test', service: 'big', annotations: { 'proxy-buffer-size': '128k' } }),
          ingress({ host: 'sni.test', service: 'nas', annotations: { 'backend-protocol': 'HTTPS' } }),
          ingress({
            host: 'vhost.test',
            service: 'nas',
            annotations: {
              'backend-protocol': 'https',
              'upstream-vhost': 'nas.lan:5001',
              'x-forwarded-prefix': '/nas',
            },
          }),
          ingress({
            host: 'cors.test',
            annotations: {
              'enable-cors': 'true',
              'cors-allow-origin': 'https://*.flat.test',
              'cors-allow-methods': 'PUT',
            },
          }),
          ingress({
            host: 'sticky.test',
            service: 'pods',
            annotations: { affinity: 'cookie', 'session-cookie-name': 'route', 'session-cookie-max-age': '60' },
          }),
        ],
        [service('pods', { clusterIP: '10.96.0.9', ports: [{ name: 'web', port: 80 }] }), ...pods],
      );
      t.same(problems, []);
      t.same(
        (await rig.get('big.test', '/', { headers: { cookie: 'x'.repeat(30_000) } })).headers['set-cookie'],
        cookies,
      );
      t.equal((await rig.get('sni.test', '/')).echo?.serverName, 'sni.test');
      t.has((await rig.get('vhost.test', '/')).echo, {
        serverName: 'nas.lan',
        headers: { host: 'nas.lan:5001', 'x-forwarded-host': 'vhost.test', 'x-forwarded-prefix': '/nas' },
      });
      const preflight = await rig.get('cors.test', '/', {
        method: 'OPTIONS',
        headers: { origin: 'https://tv.flat.test', 'access-control-request-method': 'PUT' },
      });
      t.has(preflight, {
        status: 204,
        headers: { 'access-control-allow-origin': 'https://tv.flat.test', 'access-control-allow-methods': 'PUT' },
      });
      const stranger = await rig.get('cors.test', '/', { headers: { origin: 'https://tv.flat.test.example' } });
      t.same([stranger.status, stranger.headers['access-control-allow-origin']], [200, undefined]);
      const first = await rig.get('sticky.test', '/');
      const [cookie = ''] = first.headers['set-cookie'] ?? [];
      t.match(cookie, /^route=\w+;.*Max-Age=60/);
      const apps = async (headers: Record<string, string>): Promise<unknown[]> => {
        const all = await Promise.all(Array.from({ length: 6 }, async () => rig.get('sticky.test', '/', { headers })));
        return [...new Set(all.map(({ echo }) => echo?.app ?? ''))].toSorted();
      };
      t.same(await apps({ cookie: cookie.replace(/;.*/, '') }), [first.echo?.app]);
      t.same(await apps({}), ['a', 'b']);
    });
  });
}
