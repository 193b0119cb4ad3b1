import { once } from 'node:events';
import { connect, createServer } from 'node:http2';
import t from 'tap';
import type { BackendReference, Filter, GatewayObjects, Rule } from '../../../src/ingress/gateway/gateway-objects.ts';
import { planGateways } from '../../../src/ingress/gateway/plan-gateways.ts';
import { INGRESS_FRONTEND } from '../../../src/ingress/reader/ingress-routes.ts';
import type { Question } from '../rig/ask.ts';
import { EngineRig, HOME, reasonsOf } from '../rig/engine-rig.ts';
import { skip, VERSIONS } from '../rig/programs.ts';
import { gateway, HTTP, objectsOf, route } from './objects.ts';

/** The cases follow Gateway API's conformance tests of the same subjects. */

for (const version of VERSIONS) {
  void t.test(`Gateways, with HAProxy ${version}`, { skip }, async (t) => {
    const rig = await EngineRig.open(version);
    t.teardown(async () => rig.close());
    await rig.addApp(
      'grpc',
      createServer(({ url }, response) => response.end(`grpc ${url}`)),
    );
    const to = (name: string, more: Partial<BackendReference> = {}): BackendReference => ({
      name,
      port: rig.services.find(({ metadata }) => metadata?.name === name)?.spec?.ports?.[0]?.port ?? 80,
      ...more,
    });
    const at = (value: string, backend: string, filters: readonly Filter[] = []): Rule => ({
      matches: [{ path: { value } }],
      backendRefs: [to(backend)],
      filters,
    });
    const ports = new Map<number, number>();
    const serve = async (objects: GatewayObjects): Promise<string[]> => {
      const problems = await rig.servePlan((cluster) => {
        const plan = planGateways(objects, cluster);
        for (const { port, publicPort } of plan.frontends.flatMap((one) => one.ports)) ports.set(publicPort, port);
        return { ...plan, frontends: [...plan.frontends, INGRESS_FRONTEND] };
      });
      return reasonsOf(problems);
    };
    const on = (publicPort: number, question: Question = {}): Question => ({
      ...question,
      port: ports.get(publicPort) ?? 0,
    });

    await t.test('a request takes the most specific listener, hostname and match', async (t) => {
      const listeners = [
        HTTP,
        { ...HTTP, name: 'wild', hostname: '*.home.test' },
        { ...HTTP, name: 'idle', hostname: 'idle.home.test' },
        { name: 'https', port: 443, protocol: 'HTTPS' },
      ];
      const wild = [{ name: 'door', sectionName: 'wild' }];
      const version2 = [{ name: 'Version', value: 'two' }];
      const problems = await serve(
        objectsOf(
          [gateway('door', listeners)],
          [
            route('any', {
              parentRefs: [{ name: 'door', sectionName: 'http' }],
              rules: [
                at('/', 'a'),
                {
                  matches: [
                    { headers: version2 },
                    { queryParams: [{ name: 'animal', value: 'blue whale' }] },
                    { path: { value: '/v2' } },
                  ],
                  backendRefs: [to('b')],
                },
                {
                  matches: [
                    { method: 'POST' },
                    { path: { type: 'Exact', value: '/v2/one' } },
                    { path: { type: 'RegularExpression', value: '/n/[0-9]+' } },
                  ],
                  backendRefs: [to('c')],
                },
                at('/gone', 'gone'),
                { matches: [{ path: { value: '/none' } }] },
                at('/guarded', 'a', [{ type: 'ExtensionRef' }]),
              ],
            }),
            route('wild', { parentRefs: wild, rules: [at('/deep/er', 'b'), at('/wild', 'b')] }),
            route('named', { parentRefs: wild, hostnames: ['tv.home.test', 'else.test'], rules: [at('/deep', 'c')] }),
            route('bad', {
              hostnames: ['bad.test'],
              rules: [{ matches: [{ headers: [{ type: 'RegularExpression', name: 'a', value: '(' }] }] }],
            }),
            route(
              'secure',
              { hostnames: ['tv.local'], rules: [at('/', 'c')] },
              { annotations: { 'nginx.ingress.kubernetes.io/allowlist-source-range': '127.0.0.9' } },
            ),
          ],
        ),
      );
      t.same(problems, ['bad RouteRefused']);
      const rows: readonly (readonly [string, string, Question, string])[] = [
        ['x.test', '/v2example', {}, 'a'],
        ['x.test', '/v2/x', { method: 'POST' }, 'b'],
        ['x.test', '/', { headers: { version: 'two' } }, 'b'],
        ['x.test', '/', { headers: { version: 'Two' } }, 'a'],
        ['x.test', '/', { method: 'POST', headers: { version: 'two' } }, 'c'],
        ['x.test', '/?x=1&animal=blue%20whale', {}, 'b'],
        ['x.test', '/?animal=blue%20whale', {}, 'b'],
        ['x.test', '/?ANIMAL=blue%20whale', {}, 'a'],
        ['x.test', '/v2/one', {}, 'c'],
        ['x.test', '/n/12', {}, 'c'],
        ['x.test', '/N/12', {}, 'a'],
        ['x.test', '/n/12x', {}, 'a'],
        ['x.test', '/gone', {}, '500'],
        ['x.test', '/none', {}, '500'],
        ['x.test', '/guarded', {}, '500'],
        ['else.test', '/deep', {}, 'a'],
        ['a.b.home.test', '/wild', {}, 'b'],
        ['a.home.test', '/', {}, '404'],
        ['idle.home.test', '/wild', {}, '404'],
        ['tv.home.test:80', '/deep/er', {}, 'c'],
        ['tv.home.test', '/wild', {}, 'b'],
        ['tv.local', '/', {}, '403'],
      ];
      for (const [host, path, question, wanted] of rows)
        t.equal(
          (await rig.say(host, path, on(80, question))).split(' ')[0],
          wanted,
          `${host}${path} ${JSON.stringify(question)}`,
        );
      t.equal(await rig.say('tv.local', '/', on(443, { isTls: true, ca: HOME.certPem, from: '127.0.0.9' })), 'c /');
    });

    await t.test('filters, weights and gRPC', async (t) => {
      const redirect = (requestRedirect: NonNullable<Filter['requestRedirect']>): Filter[] => [
        { type: 'RequestRedirect', requestRedirect },
      ];
      const rewrite = (urlRewrite: NonNullable<Filter['urlRewrite']>): Filter[] => [{ type: 'URLRewrite', urlRewrite }];
      const change = {
        set: [{ name: 'X-Set', value: "100% 'new'" }],
        add: [{ name: 'X-Add', value: 'two' }],
        remove: ['X-Remove'],
      };
      const rules = [
        at('/scheme', 'a', redirect({ scheme: 'https', statusCode: 301 })),
        at('/host', 'a', redirect({ hostname: 'example.org', path: { replacePrefixMatch: '/new' } })),
        at('/port', 'a', redirect({ port: 8443, path: { replaceFullPath: '/full' } })),
        at('/strip/', 'a', rewrite({ hostname: 'inner.test', path: { replacePrefixMatch: '/' } })),
        at('/headers', 'a', [
          { type: 'RequestHeaderModifier', requestHeaderModifier: change },
          { type: 'ResponseHeaderModifier', responseHeaderModifier: change },
        ]),
        at('/cors', 'a', [
          { type: 'CORS', cors: { allowOrigins: ['*'], allowMethods: ['*'], allowCredentials: true } },
        ]),
        { backendRefs: [to('a', { weight: 3 }), to('b'), to('c', { weight: 0 })] },
      ];
      const grpc = [{ matches: [{ method: { service: 'home.Echo', method: 'Say' } }], backendRefs: [to('grpc')] }];
      const problems = await serve(
        objectsOf(
          [gateway('door', [HTTP, { ...HTTP, name: 'high', port: 8080 }])],
          [
            route('all', { hostnames: ['x.test'], rules }),
            route('rpc', { hostnames: ['rpc.test'], rules: grpc }, { kind: 'GRPCRoute' }),
          ],
        ),
      );
      t.same(problems, []);
      const rows = [
        [8080, '/scheme?q', '301 https://x.test/scheme?q'],
        [80, '/host/x', '302 http://example.org/new/x'],
        [8080, '/host', '302 http://example.org:8080/new'],
        [80, '/port/x?q', '302 http://x.test:8443/full?q'],
        [80, '/strip/x?q', 'a /x?q'],
        [80, '/strip', 'a /'],
      ] as const;
      for (const [port, path, wanted] of rows) t.equal(await rig.say('x.test', path, on(port)), wanted, path);
      t.equal((await rig.get('x.test', '/strip', on(80))).echo?.headers.host, 'inner.test');
      const { echo, headers } = await rig.get(
        'x.test',
        '/headers',
        on(80, { headers: { 'x-set': 'old', 'x-add': 'one', 'x-remove': 'x' } }),
      );
      t.same(
        [echo?.headers['x-set'], echo?.headers['x-add'], echo?.headers['x-remove'], headers['x-add']],
        ["100% 'new'", 'one, two', undefined, 'two'],
      );
      const preflight = await rig.get(
        'x.test',
        '/cors',
        on(80, {
          method: 'OPTIONS',
          headers: { origin: 'https://a.test:8443', 'access-control-request-method': 'PUT' },
        }),
      );
      t.has(preflight.headers, {
        'access-control-allow-origin': 'https://a.test:8443',
        'access-control-allow-methods': 'PUT',
      });
      const apps: string[] = [];
      for (let i = 0; i < 120; i += 1) apps.push(await rig.say('x.test', '/', on(80)));
      const share = apps.filter((app) => app === 'a /').length;
      t.same([...new Set(apps)].toSorted(), ['a /', 'b /']);
      t.ok(share > 60, `three in four, far beyond chance: ${share} of 120`);

      const session = connect(`http://${rig.address}:${ports.get(80)}`);
      const call = async (path: string): Promise<unknown> => {
        const stream = session.request({ ':method': 'POST', ':authority': 'rpc.test', ':path': path }).end().resume();
        return ((await once(stream, 'response')) as [Record<string, unknown>])[0][':status'];
      };
      t.same(
        [await call('/home.Echo/Say'), await call('/home.Echo/SayMore'), await call('/homeXEcho/Say')],
        [200, 404, 404],
      );
      session.close();
    });
  });
}
