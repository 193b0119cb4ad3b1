import { createServer } from 'node:http';
import t from 'tap';
import { INGRESS_PORTS } from '../../src/api/load-balancer.ts';
import { ask } from './rig/ask.ts';
import { EngineRig, reasonsOf } from './rig/engine-rig.ts';
import { basic, HTPASSWD } from './rig/htpasswd.ts';
import { ingress, secret } from './rig/objects.ts';
import { skip, VERSIONS } from './rig/programs.ts';

const ONLY_NINE = { 'whitelist-source-range': '127.0.0.9, fd00::/8,' };
const PASSWORD = { 'auth-type': 'basic', 'auth-secret': 'users', 'auth-realm': 'The "vault"' };
const users = secret('users', { auth: `# family\r\n${HTPASSWD.map(([line]) => line).join('\r\n')}\n` });

/** Each of these on `/admin`, beside an open `/`, must close that path. */
const UNFOLLOWABLE: readonly Readonly<Record<string, string>>[] = [
  { 'auth-type': 'basic', 'auth-secret': 'missing' },
  { 'auth-type': 'basic', 'auth-secret': 'other/users' },
  { 'auth-type': 'digest', 'auth-secret': 'users' },
  { 'auth-secret': 'users' },
  { 'auth-url': 'http://gone.home.svc.cluster.local/check' },
  { 'auth-url': 'http://10.96.0.1:443/' },
  { 'auth-url': 'no url' },
  { 'whitelist-source-range': '192.168.1.0/33' },
  { 'whitelist-source-range': '' },
  { 'configuration-snippet': 'more_set_headers "A: b"; deny all;' },
  { 'enable-modsecurity': 'true' },
  { ...ONLY_NINE, 'rewrite-target': '/$unknown' },
  { 'traefik.ingress.kubernetes.io/router.middlewares': 'home-auth@kubernetescrd' },
  { 'ingress.kubernetes.io/whitelist-source-range': '192.0.2.1' },
  { 'haproxy.org/allow-list': '192.0.2.1' },
  { 'konghq.com/plugins': 'key-auth' },
];

for (const version of VERSIONS) {
  void t.test(`guards, with HAProxy ${version}`, { skip }, async (t) => {
    const rig = await EngineRig.open(version);
    t.teardown(async () => rig.close());

    await t.test('the engine listens at an IPv6 address too, and ranges hold for their own family', async (t) => {
      const only = (host: string, range: string) => ingress({ host, annotations: { 'whitelist-source-range': range } });
      await rig.serve([only('four.test', '127.0.0.0/8'), only('six.test', '::/0, ::1')], [], { ipv6Address: '::1' });
      const statuses = async (address: string): Promise<number[]> =>
        Promise.all(
          ['four.test', 'six.test'].map(
            async (host) => (await ask({ address, port: INGRESS_PORTS.http }, host, '/', { from: address })).status,
          ),
        );
      t.same(
        [await statuses(rig.address), await statuses('::1')],
        [
          [200, 403],
          [403, 200],
        ],
      );
      await rig.serve([ingress({ host: 'early.test' })], [], { ipv6Address: 'fd3c:91a7:5e02::1' });
      t.equal(await rig.say('early.test', '/'), 'a /', 'and starts before the board has it');
    });

    await t.test('a guard that cannot be followed closes its path, and no other', async (t) => {
      const problems = await rig.serve(
        [
          ...UNFOLLOWABLE.flatMap((annotations, i) => [
            ingress({ host: `${i}.test` }),
            ingress({ name: `guard-${i}`, host: `${i}.test`, path: '/admin', annotations }),
          ]),
          ingress({ name: 'beside', host: 'snippet.test' }),
          ingress({
            name: 'snippet',
            host: 'snippet.test',
            path: '/x',
            annotations: { 'server-snippet': 'location /admin { deny all; }' },
          }),
          ingress({
            name: 'headers',
            host: 'headers.test',
            annotations: { 'configuration-snippet': 'more_set_headers "A: deny;b"; # deny' },
          }),
        ],
        [users, secret('users', { auth: 'ada:{PLAIN}x' }, 'other')],
      );
      for (const [i, annotations] of UNFOLLOWABLE.entries())
        t.same(
          [await rig.say(`${i}.test`, '/admin/'), await rig.say(`${i}.test`, '/')],
          ['503', 'a /'],
          JSON.stringify(annotations),
        );
      t.equal(await rig.say('snippet.test', '/admin'), '503', 'a server-snippet speaks for its whole host');
      t.equal(await rig.say('headers.test', '/'), 'a /', 'a snippet that refuses nobody closes nothing');
      const closed = [...UNFOLLOWABLE.keys().map((i) => `guard-${i}`), 'beside', 'snippet'];
      t.same(
        reasonsOf(problems),
        [...closed.map((name) => `${name} AnnotationNotSupported`), 'headers AnnotationIgnored'].toSorted(),
      );
    });

    await t.test('no spelling of path or host passes a list of sources', async (t) => {
      await rig.serve([
        ingress({ host: 'list.test' }),
        ingress({ host: 'list.test', path: '/admin' }),
        ingress({ host: 'list.test', path: '/admin', service: 'b', annotations: ONLY_NINE }),
        ingress({ host: 'list.test', path: '/bücher', annotations: ONLY_NINE }),
        ingress({ host: 'list.test', path: '/setup', pathType: 'ImplementationSpecific', annotations: ONLY_NINE }),
        ingress({ host: 'list.test', path: '/?(a|b|c|.*)', annotations: { 'use-regex': 'true' } }),
        ingress({ host: 'list.test', path: '/files(.*)', annotations: { 'rewrite-target': '/static/$1' } }),
        ingress({ host: 'list.test', path: '/my%20files', pathType: 'ImplementationSpecific', annotations: ONLY_NINE }),
        ingress({ host: 'list.test', path: '/ops/.*', pathType: 'ImplementationSpecific', annotations: ONLY_NINE }),
        ingress({ host: 'deny.test', annotations: { 'denylist-source-range': '127.0.0.9' } }),
        ingress({}),
      ]);
      const spellings = [
        '/admin',
        '//admin/',
        '/%61dmin/',
        '/./admin/',
        '/x/../admin/',
        '/x/%2e%2E/admin',
        '/admin%2fx',
        '/ADMIN/',
        '/admin;x/',
        '/;x/admin',
        '/admin\\x',
        '/admin/%0a',
        '/b%c3%bccher',
        '/setup.php',
        '/my%20files/x',
        '/ops/x',
        'http://list.test/admin',
      ];
      for (const path of spellings) t.equal(await rig.say('list.test', path), '403', path);
      for (const path of ['/x/..;/admin', '/x\\..\\admin', '/../admin', '/admin%00', '/%zz', '/files../admin'])
        t.equal(await rig.say('list.test', path), '400', path);
      for (const host of ['LIST.test', 'list.test.', 'list.test.:80'])
        t.equal(await rig.say(host, '/admin'), '403', host);
      for (const host of ['list.test, x', 'list.test..', 'x@list.test'])
        t.equal(await rig.say(host, '/admin'), '400', host);
      t.equal(await rig.say('list.test', '/admin/../x%20y?q=/../'), 'a /x%20y?q=/../', 'the app sees no dot segments');
      t.equal(await rig.say('list.test', '/a%2Fb//c'), 'a /a%2Fb//c', 'all else arrives as it was sent');
      t.equal(await rig.say('list.test', '/admin', { from: '127.0.0.9' }), 'b /admin');
      t.equal(await rig.say('list.test', '/admin', { headers: { 'x-forwarded-for': '127.0.0.9' } }), '403');
      t.same([await rig.say('deny.test', '/'), await rig.say('deny.test', '/', { from: '127.0.0.9' })], ['a /', '403']);
    });

    await t.test('a password is checked in every form that htpasswd makes', async (t) => {
      const map = { ...PASSWORD, 'auth-secret': 'home/map', 'auth-secret-type': 'auth-map' };
      const problems = await rig.serve(
        [
          ingress({ host: 'vault.test', annotations: PASSWORD }),
          ingress({ host: 'map.test', annotations: map }),
          ingress({ host: 'any.test', annotations: { ...PASSWORD, ...ONLY_NINE, satisfy: 'any' } }),
          ingress({ host: 'all.test', annotations: { ...PASSWORD, ...ONLY_NINE } }),
        ],
        [users, secret('map', { bcrypt: '{PLAIN}another\n' })],
      );
      t.same(problems, []);
      const as = async (host: string, user: string, password: string): Promise<number> =>
        (await rig.get(host, '/', { headers: basic(user, password) })).status;
      for (const [line, password] of HTPASSWD) {
        const [user = ''] = line.split(':');
        const statuses = [];
        for (const tried of [`x${password}`, password, password, ''])
          statuses.push(await as('vault.test', user, tried));
        t.same(statuses, [401, 200, 200, 401], user);
      }
      t.match(await rig.get('vault.test', '/'), {
        status: 401,
        headers: { 'www-authenticate': String.raw`Basic realm="The \"vault\""` },
      });
      t.equal(await as('vault.test', 'nobody', 'secret'), 401);
      t.same([await as('map.test', 'bcrypt', 'secret'), await as('map.test', 'bcrypt', 'another')], [401, 200]);
      const { echo } = await rig.get('vault.test', '/', { headers: basic('sha', 'secret') });
      t.same([echo?.app, echo?.headers.authorization], ['a', undefined], 'the app does not get the password');
      t.same(
        [
          await rig.say('any.test', '/', { from: '127.0.0.9' }),
          await rig.say('any.test', '/'),
          await as('any.test', 'sha', 'secret'),
        ],
        ['a /', '401', 200],
      );
      t.same(
        [await rig.say('all.test', '/', { from: '127.0.0.9' }), await as('all.test', 'sha', 'secret')],
        ['401', 403],
      );
    });

    await t.test('a login service decides about each request', async (t) => {
      const asked: unknown[] = [];
      const port = await rig.addApp(
        'login',
        createServer({ maxHeaderSize: 1 << 20 }, ({ method, url, headers }, response) => {
          asked.push({ method, url, headers });
          const status = Number(/s=(\d+)/.exec(headers.cookie ?? '')?.[1] ?? 401);
          const cookies = [`one=${'1'.repeat(4000)}`, 'two=2'];
          const answer = { 'remote-user': 'ada', 'set-cookie': cookies, 'www-authenticate': 'Bearer' };
          if (status === 0) response.destroy();
          else response.writeHead(status, answer).end('secret');
        }),
      );
      const login = {
        'auth-url': `http://login.other.svc.cluster.local:${port}/verify?h=$host`,
        'auth-response-headers': 'Remote-User,Remote-Groups',
        'auth-snippet': 'proxy_set_header X-Forwarded-Host $http_host;',
      };
      const problems = await rig.serve([
        ingress({ host: 'app.test', annotations: { ...login, 'auth-signin': 'https://auth.test?rm=$request_method' } }),
        ingress({ host: 'api.test', annotations: login }),
        ingress({ host: 'self.test', annotations: { 'auth-url': 'https://$host/oauth2/auth' } }),
        ingress({ host: 'self.test', path: '/oauth2', service: 'login' }),
        ingress({ host: 'loop.test', annotations: { 'auth-url': 'http://$host/auth' } }),
      ]);
      t.same(problems, []);
      t.equal(
        await rig.say('app.test', '/a?b=1&c', { method: 'POST' }),
        '302 https://auth.test?rm=POST&rd=http://app.test%2Fa%3Fb%3D1%26c',
      );
      t.has(asked[0], {
        method: 'GET',
        url: '/verify?h=app.test',
        headers: {
          'x-original-url': 'http://app.test/a?b=1&c',
          'x-original-method': 'POST',
          'x-forwarded-for': '127.0.0.1',
          'x-forwarded-host': 'app.test',
        },
      });
      const forged = {
        'remote-user': 'root',
        remote_user: 'root',
        'remote-groups': 'admins',
        'x-original-url': 'http://open.test/',
      };
      const { echo, headers } = await rig.get('app.test', '/', {
        headers: { cookie: `big=${'x'.repeat(20_000)}; s=200`, ...forged },
      });
      t.same(
        Object.entries(echo?.headers ?? {}).filter(([name]) => name.startsWith('remote')),
        [['remote-user', 'ada']],
      );
      t.same(
        headers['set-cookie']?.map(({ length }) => length),
        [4004, 5],
      );
      t.has(asked[1], { headers: { 'x-original-url': 'http://app.test/' } });
      t.match(await rig.get('api.test', '/'), { status: 401, headers: { 'www-authenticate': 'Bearer' } });
      for (const [status, wanted] of [
        [204, 'a /'],
        [403, '403'],
        [302, '503'],
        [500, '503'],
        [0, '503'],
      ] as const)
        t.equal(
          await rig.say('api.test', '/', { headers: { cookie: `s=${status}` } }),
          wanted,
          `the service says ${status}`,
        );
      t.same(
        [await rig.say('self.test', '/'), await rig.say('self.test', '/', { headers: { cookie: 's=200' } })],
        ['401', 'a /'],
      );
      t.equal(await rig.say('loop.test', '/'), '503', 'a service behind its own login');
    });
  });
}
