import t from 'tap';
import { addressAssigned } from '../../../src/api/load-balancer.ts';
import type { EndpointSlice, Node, Service } from '../../../src/api/objects.ts';
import { candidates, namesOf, planHolders } from '../../../src/network/load-balancer/holder-plan.ts';

function service(name: string, ip: string, externalTrafficPolicy: 'Cluster' | 'Local' = 'Cluster'): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'home', name },
    spec: { type: 'LoadBalancer', externalTrafficPolicy },
    status: {
      loadBalancer: { ingress: [{ ip }] },
      conditions: [addressAssigned(ip, '')],
    },
  };
}

function slice(name: string, ...boards: readonly string[]): EndpointSlice {
  const endpoints = boards.map((nodeName) => ({ addresses: ['10.244.0.9'], nodeName, conditions: { ready: true } }));
  const metadata = { labels: { 'kubernetes.io/service-name': name } };
  return { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, addressType: 'IPv4', endpoints };
}

function node(name: string, address: string, labels: Record<string, string> = {}): Node {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels },
    status: { addresses: [{ type: 'InternalIP', address }] },
  };
}

const BOARDS = ['c1', 'w1', 'w2', 'w3'];

void t.test('planHolders() spreads addresses, and moves only those of a board that goes', (t) => {
  const services = Array.from({ length: 40 }, (_, index) => service(`web${index}`, `10.0.0.${index + 1}`));
  const before = planHolders(services, () => [], BOARDS);
  t.equal(new Set(before.map(({ boards }) => boards[0])).size, BOARDS.length, 'each board has some');
  const after = planHolders(services, () => [], ['c1', 'w1', 'w3']);
  for (const [index, { address, boards }] of before.entries())
    t.same(
      after[index]?.boards,
      boards.filter((board) => board !== 'w2'),
      address,
    );
  t.end();
});

void t.test('planHolders() keeps an address of policy Local on boards with a pod behind it', (t) => {
  const local = service('mail', '10.0.0.1', 'Local');
  t.same(planHolders([local], () => [slice('mail', 'w2'), slice('web', 'w1')], BOARDS)[0]?.boards, ['w2']);
  t.equal(planHolders([local], () => [], BOARDS)[0]?.boards.length, BOARDS.length, 'no pod at all: somebody answers');
  t.end();
});

void t.test('planHolders() leaves addresses alone that another load balancer wrote', (t) => {
  const other = { ...service('web', '10.0.0.1'), status: { loadBalancer: { ingress: [{ ip: '10.0.0.1' }] } } };
  t.same(
    planHolders([other], () => [], BOARDS),
    [],
  );
  t.end();
});

void t.test('candidates() are the boards of this network, without those that are excluded, unless all are', (t) => {
  const excluded = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' };
  const own = { address: '10.0.0.11', prefixLength: 24 };
  const [c1, w1, far] = [node('c1', '10.0.0.11', excluded), node('w1', '10.0.0.21'), node('far', '10.0.1.21')];
  t.same([...candidates([c1, w1, far], own).keys()], ['w1']);
  t.same([...candidates([c1, far], own)], [['c1', '10.0.0.11']]);
  t.end();
});

void t.test(
  'namesOf() gives held addresses the names of their Services; of two with one name the first has it',
  (t) => {
    const [web, mail, other] = [service('web', '10.0.0.1'), service('mail', '10.0.0.2'), service('x', '10.0.0.3')];
    mail.metadata = { ...mail.metadata, annotations: { 'bramble/local-names': 'Post.local, mail.local, a.b.local' } };
    other.metadata = { ...other.metadata, namespace: 'zoo', annotations: { 'bramble/local-names': 'web.local' } };
    const all = [other, mail, web];
    const held = planHolders(all, () => [], ['c1']);
    t.same(Object.fromEntries(namesOf(held, all, [])), {
      'web.local': '10.0.0.1',
      'post.local': '10.0.0.2',
      'mail.local': '10.0.0.2',
    });
    t.end();
  },
);

void t.test("namesOf() leaves a name to the older Service or to a route, and a board's name to nobody", (t) => {
  const named = (namespace: string, ip: string, year: number, names: string, labels = {}): Service => ({
    ...service('web', ip),
    metadata: {
      namespace,
      name: 'web',
      labels,
      creationTimestamp: `${year}-01-01T00:00:00Z`,
      annotations: { 'bramble/local-names': names },
    },
  });
  const engine = { 'app.kubernetes.io/name': 'bramble-ingress' };
  const all = [
    named('aa', '10.0.0.1', 2026, 'w2.local,list.local,tv.local,own.local', engine),
    named('zoo', '10.0.0.2', 2025, 'tv.local'),
    named('kube-system', '10.0.0.3', 2027, 'list.local', engine),
  ];
  const names = namesOf(
    planHolders(all, () => [], ['c1']),
    all,
    [node('w2', '10.0.0.22')],
  );
  t.same(Object.fromEntries(names), { 'own.local': '10.0.0.1', 'tv.local': '10.0.0.2', 'list.local': '10.0.0.3' });
  t.end();
});
