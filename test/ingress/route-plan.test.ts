import t from 'tap';
import type { Ingress, IngressClass, Service } from '../../src/api/objects.ts';
import { isOurIngress, planRoutes, type Backends, type RoutePlan } from '../../src/ingress/route-plan.ts';

type Spec = NonNullable<Ingress['spec']>;
const to = (name: string, port: number | string = 80): NonNullable<Spec['defaultBackend']> => ({
  service: { name, port: typeof port === 'number' ? { number: port } : { name: port } },
});

function ingress(name: string, spec: Spec, annotations: Record<string, string> = {}, age = 0): Ingress {
  const creationTimestamp = new Date(Date.UTC(2026, 0, 1) + age * 1000).toISOString();
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { namespace: 'home', name, creationTimestamp, annotations },
    spec,
  };
}

const rule = (
  host: string | undefined,
  path: string,
  service: string,
  pathType: 'Prefix' | 'ImplementationSpecific' = 'Prefix',
): Spec => ({
  rules: [{ ...(host === undefined ? {} : { host }), http: { paths: [{ path, pathType, backend: to(service) }] } }],
});

const SERVICES: Readonly<Record<string, Service['spec']>> = {
  photos: { clusterIP: '10.96.0.5', ports: [{ name: 'web', port: 80 }] },
  music: { clusterIP: '10.96.0.6', ports: [{ name: 'web', port: 80 }] },
  base: { clusterIP: 'None', ports: [{ name: 'web', port: 80 }] },
};
const backends: Backends = {
  service: (_, name) => {
    const spec = SERVICES[name];
    return spec === undefined ? undefined : { apiVersion: 'v1', kind: 'Service', spec };
  },
  slices: () => [
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      addressType: 'IPv4',
      ports: [{ name: 'web', port: 8080 }],
      endpoints: [
        { addresses: ['10.244.1.9'], conditions: { ready: true } },
        { addresses: ['10.244.1.8'], conditions: { ready: false } },
      ],
    },
  ],
};
const plan = (...all: readonly Ingress[]): RoutePlan => planRoutes(all, backends);
const reasons = ({ problems }: RoutePlan): string[] => problems.map(({ reason }) => reason);

void t.test('isOurIngress() goes by the controller of the class, whatever that is called', (t) => {
  const classOf = (name: string, controller: string): IngressClass => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name },
    spec: { controller },
  });
  const classes = [classOf('nginx', 'bramble/ingress'), classOf('traefik', 'traefik.io/ingress-controller')];
  t.equal(isOurIngress(ingress('a', { ingressClassName: 'nginx' }), classes), true);
  t.equal(isOurIngress(ingress('a', {}, { 'kubernetes.io/ingress.class': 'nginx' }), classes), true);
  t.equal(isOurIngress(ingress('a', { ingressClassName: 'traefik' }), classes), false);
  t.equal(isOurIngress(ingress('a', {}), classes), false);
  t.end();
});

void t.test("planRoutes() leads to a Service's address, and to the ready pods of one that has none", (t) => {
  t.same(plan(ingress('a', rule('a.home', '/', 'photos'))).routes[0]?.servers, ['10.96.0.5:80']);
  t.same(plan(ingress('a', rule('a.home', '/', 'base'))).routes[0]?.servers, ['10.244.1.9:8080']);
  const missing = plan(ingress('a', rule('a.home', '/', 'films')));
  t.same(missing.routes[0]?.servers, [], 'the route is there, and says 503');
  t.same(reasons(missing), ['BackendNotFound']);
  t.end();
});

void t.test('planRoutes() gives a host and path to the older of two Ingresses', (t) => {
  const both = plan(
    ingress('new', rule('a.home', '/x/', 'music'), {}, 5),
    ingress('old', rule('a.home', '/x', 'photos')),
  );
  t.same(
    both.routes.map(({ servers }) => servers),
    [['10.96.0.5:80']],
  );
  t.same(reasons(both), ['RouteTaken']);
  t.end();
});

void t.test('planRoutes() sends to HTTPS where there is a certificate, unless an annotation says otherwise', (t) => {
  const spec = { ...rule('a.home', '/', 'photos'), tls: [{ hosts: ['a.home'], secretName: 'a' }] };
  const never = { 'nginx.ingress.kubernetes.io/ssl-redirect': 'false' };
  t.equal(plan(ingress('a', spec)).routes[0]?.isRedirected, true);
  t.equal(plan(ingress('a', spec, never)).routes[0]?.isRedirected, false);
  t.equal(plan(ingress('a', rule('a.home', '/', 'photos'))).routes[0]?.isRedirected, false);
  t.same(
    plan(ingress('a', spec)).certificates.map(({ secret, host }) => [secret, host]),
    [['home/a', 'a.home']],
  );
  t.end();
});

void t.test('planRoutes() serves nothing that an annotation would guard and this engine cannot', (t) => {
  const guarded = plan(
    ingress('a', rule('a.home', '/', 'photos'), { 'nginx.ingress.kubernetes.io/auth-url': 'http://x' }),
  );
  t.same(guarded.routes, []);
  t.same(reasons(guarded), ['AnnotationNotSupported']);
  const odd = plan(ingress('a', rule('a.home', '/', 'photos'), { 'nginx.ingress.kubernetes.io/app-root': '/x' }));
  t.equal(odd.routes.length, 1);
  t.same(reasons(odd), ['AnnotationIgnored']);
  t.end();
});

void t.test('planRoutes() leaves out what would break the configuration for all', (t) => {
  for (const path of ['/a b', "/a\n'x", '/ü'])
    t.same(reasons(plan(ingress('a', rule('a.home', path, 'photos')))), ['RouteNotUsable'], path);
  const regex = { 'nginx.ingress.kubernetes.io/use-regex': 'true' };
  t.same(reasons(plan(ingress('a', rule('a.home', '/a(', 'photos', 'ImplementationSpecific'), regex))), [
    'RouteNotUsable',
  ]);
  t.end();
});
