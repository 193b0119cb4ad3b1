import t from 'tap';
import { addressAssigned } from '../../src/api/load-balancer.ts';
import type { Ingress, IngressClass, Service } from '../../src/api/objects.ts';
import { readHtpasswd } from '../../src/ingress/annotations/htpasswd.ts';
import { planLocalNames } from '../../src/ingress/plan/local-names.ts';
import { isOurIngress } from '../../src/ingress/reader/ingress-class.ts';
import { planIngresses } from '../../src/ingress/reader/plan-ingresses.ts';
import { ingress, service, slice, viewOf } from './rig/objects.ts';

const web = [{ name: 'web', port: 80, targetPort: 8080 }];
const alias = (name: string, externalName: string, more = {}): Service =>
  service(name, { type: 'ExternalName', externalName, ...more });
const shared = service('shared', { clusterIP: '10.96.0.8', ports: web }, 'other');
shared.metadata = { ...shared.metadata, annotations: { 'bramble/share-with': 'blog, home' } };
const cluster = viewOf(
  [
    service('a', { clusterIP: '10.96.0.5', ports: web }),
    service('a', { clusterIP: '10.96.0.6', ports: web }, 'other'),
    service('headless', { clusterIP: 'None', ports: web }),
    slice('headless', ['192.168.1.7', 'fd00::7'], 8123),
    shared,
    alias('nas', 'nas.lan.'),
    alias('mapped', '192.168.1.5', { ports: web }),
    alias('own', 'a.home.svc.cluster.local'),
    alias('granted', 'shared.other.svc'),
    alias('foreign', 'a.other.svc.cluster.local'),
    alias('address', '10.96.0.6'),
    alias('disguised', 'inside.example'),
    alias('loopback', '127.0.0.1'),
    alias('circle', 'circle.home.svc'),
  ],
  '192.168.1.11',
  { 'nas.lan': '192.168.1.5', 'inside.example': '10.244.1.2' },
);

void t.test('isOurIngress() goes by the controller of the class, whatever that is called', (t) => {
  const classOf = (name: string, controller: string): IngressClass => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name },
    spec: { controller },
  });
  const classes = [classOf('nginx', 'bramble/ingress'), classOf('traefik', 'traefik.io/ingress-controller')];
  const named = (ingressClassName: string): Ingress => ingress({ spec: { ingressClassName } });
  const old = { ...ingress({ annotations: { 'kubernetes.io/ingress.class': 'nginx' } }), spec: {} };
  t.same(
    [named('nginx'), old, named('traefik'), { ...named(''), spec: {} }].map((one) => isOurIngress(one, classes)),
    [true, true, false, false],
  );
  t.end();
});

void t.test("planIngresses() finds servers in every way to name them, but never another namespace's", (t) => {
  const rows = [
    ['a', 'web', '10.96.0.5:80'],
    ['a', 8080, '10.96.0.5:80'],
    ['headless', 80, '192.168.1.7:8123'],
    ['nas', 5000, '192.168.1.5:5000'],
    ['mapped', 'web', '192.168.1.5:8080'],
    ['own', 80, '10.96.0.5:80'],
    ['granted', 80, '10.96.0.8:80'],
    ...['gone', 'foreign', 'address', 'disguised', 'loopback', 'circle'].map(
      (name) => [name, 80, 'BackendNotFound'] as const,
    ),
  ] as const;
  for (const [name, port, wanted] of rows) {
    const { routes, problems } = planIngresses([ingress({ service: name, port })], cluster);
    t.same([...(routes[0]?.backends[0]?.servers ?? []), ...problems.map(({ reason }) => reason)], [wanted], name);
  }
  t.end();
});

void t.test("planIngresses() gives an editor nothing of another namespace's host, unless that shares it", (t) => {
  const outcome = (all: readonly Ingress[], before = {}): string[] => {
    const { routes, problems } = planIngresses(all, cluster, before);
    return [
      ...routes.map(({ owner }) => owner.name ?? ''),
      ...problems.map(({ owner, reason }) => `${owner.name} ${reason}`),
    ];
  };
  const holder = ingress({ name: 'holder', host: 'x.test', path: '/app' });
  const guest = (path: string, more = {}): Ingress =>
    ingress({ name: 'guest', namespace: 'other', host: 'x.test', path, ...more });
  t.same(outcome([holder, guest('/app/login', { pathType: 'Exact' })]), ['holder', 'guest RouteTaken']);
  t.same(outcome([holder, guest('/app/x', { annotations: { 'auth-type': 'digest' } })]), [
    'holder',
    'guest AnnotationNotSupported',
    'guest RouteTaken',
  ]);
  t.same(
    outcome([holder, guest('/(a|b)(pp.*)', { annotations: { 'use-regex': 'true' } })]),
    ['holder', 'guest'],
    'it gets what is left',
  );
  t.same(
    outcome([holder, guest('/app')], { 'x.test': 'other' }),
    ['guest', 'holder RouteTaken'],
    'an old Ingress cannot take a host by an edit',
  );
  const sharing = ingress({ name: 'holder', host: 'x.test', annotations: { 'bramble/share-with': 'other' } });
  t.same(outcome([sharing, guest('/oauth2')]), ['guest', 'holder']);
  const closing = guest('/else', { annotations: { 'server-snippet': 'deny all;' } });
  t.same(
    planIngresses([holder, closing], cluster).routes.map(({ filters }) => filters.isClosed),
    [undefined, true],
    'nor close it',
  );
  t.end();
});

void t.test('planLocalNames() leaves names to boards, the page and older Services', (t) => {
  const tv = {
    ...service('tv', { type: 'LoadBalancer' }),
    status: {
      loadBalancer: { ingress: [{ ip: '192.168.1.200' }] },
      conditions: [addressAssigned('192.168.1.200', '')],
    },
  };
  const owners = {
    services: [tv],
    nodes: [{ apiVersion: 'v1', kind: 'Node', metadata: { name: 'w2' } } as const],
    pageName: 'bramble.local',
  };
  const wanted = (since: string) =>
    ['tv.local', 'w2.local', 'bramble.local', 'tv.home.local', 'fine.local', 'x.test'].map((host) => ({
      host,
      owner: {},
      since,
    }));
  const newer = planLocalNames(wanted('2027'), undefined, owners);
  t.same([newer.names, newer.problems.length], [['fine.local'], 4]);
  t.same(planLocalNames(wanted('2025'), undefined, owners).names, ['fine.local', 'tv.local']);
  t.end();
});

void t.test('readHtpasswd() names the lines that it cannot use, without their content', (t) => {
  const { users, faults } = readHtpasswd(
    `slow:$2y$14$${'a'.repeat(53)}\nbare:hunter2\nhunter2\nada:{PLAIN}one\nada:{PLAIN}two`,
  );
  t.same(users, [{ name: 'ada', scheme: 'plain', hash: '6f6e65', salt: '' }]);
  t.same(faults, [
    'line 1 has bcrypt of cost 14: a board takes 12 at most',
    'line 2 has no hash that htpasswd makes',
    'line 3 is not NAME:HASH',
  ]);
  t.end();
});

void t.test('planIngresses() leaves out an Ingress beyond a limit, and closes its paths if it has a guard', (t) => {
  const outcome = (one: Ingress): unknown[] => {
    const { routes, problems } = planIngresses([one], cluster);
    return [
      ...routes.map(({ filters, match }) => `${filters.isClosed} ${match.path.slice(0, 8)}`),
      ...problems.map(({ reason }) => reason),
    ];
  };
  const path = `/admin/${'['.repeat(500_000)}`;
  t.same(outcome(ingress({ path, annotations: { 'use-regex': 'true' } })), ['RouteNotUsable']);
  t.same(outcome(ingress({ path, annotations: { 'use-regex': 'true', 'denylist-source-range': '10.0.0.1' } })), [
    'true /admin/',
    'RouteNotUsable',
  ]);
  const aliases = Array.from({ length: 1001 }, (_, i) => `${i}.test`).join();
  t.same(outcome(ingress({ annotations: { 'server-alias': aliases } })), ['RouteNotUsable']);
  t.same(outcome(ingress({ annotations: { canary: 'true' } })), ['RouteNotUsable']);
  t.end();
});
