import t from 'tap';
import type { Node, NodeCondition, Pod } from '../../../src/api/objects.ts';
import { parseMetrics } from '../../../src/shelf/status/metric-text.ts';
import { emptyShelf, type Shelf } from '../../../src/shelf/status/shelf.ts';
import { shelfStatus } from '../../../src/shelf/status/shelf-status.ts';

const NOW_MS = Date.parse('2026-05-01T12:00:00Z');
const AN_HOUR_AGO = '2026-05-01T11:00:00Z';

function node(name: string, conditions: readonly Partial<NodeCondition>[] = [], isControl = false): Node {
  const ready = { type: 'Ready', status: 'True' } as const;
  const own = conditions.some(({ type }) => type === 'Ready') ? conditions : [ready, ...conditions];
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels: isControl ? { 'node-role.kubernetes.io/control-plane': '' } : {} },
    status: {
      conditions: own as NodeCondition[],
      addresses: [{ type: 'InternalIP', address: '192.168.1.5' }],
      nodeInfo: { kubeletVersion: 'v1' } as never,
    },
  };
}

function pod(name: string, owner: string, reason: string): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'home',
      uid: name,
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: owner, uid: owner, controller: true }],
    },
    spec: { containers: [] },
    status: { phase: 'Pending', containerStatuses: [{ name: 'a', state: { waiting: { reason } } } as never] },
  };
}

const EMPTY = emptyShelf(NOW_MS);

function problems(shelf: Partial<Shelf>): string[] {
  return shelfStatus({ ...EMPTY, ...shelf }).problems.map(({ about, text }) => `${about}: ${text}`);
}

void t.test('a board shows what it says of itself, control boards first', (t) => {
  const text = [
    '# HELP node_thermal_zone_temp Zone temperature in Celsius',
    'node_thermal_zone_temp{zone="0"} 61.25',
    'bramble_disk_written_bytes_per_day{device="mmcblk0p2"} 1200000000',
    'etcd_server_has_leader 1',
    'etcd_server_is_leader 0',
    'etcd_server_is_learner 0',
  ].join('\n');
  const metrics = new Map([['c1', parseMetrics(text)]]);
  const { boards } = shelfStatus({ ...EMPTY, nodes: [node('a1'), node('c1', [], true)], metrics });
  t.match(boards, [
    { name: 'c1', role: 'control', temperatureCelsius: 61.25, writtenBytesPerDay: 1.2e9, store: 'follower' },
    { name: 'a1', role: 'worker', temperatureCelsius: null, store: null, isReady: true, address: '192.168.1.5' },
  ]);
  t.end();
});

void t.test('a silent board is one problem, whatever it said before', (t) => {
  const conditions = [
    { type: 'Ready', status: 'Unknown', lastTransitionTime: AN_HOUR_AGO },
    { type: 'UnderVoltage', status: 'True', message: 'the supply is weak: take another' },
  ] as const;
  t.same(problems({ nodes: [node('w1', conditions)] }), ['board w1: it is silent for 60 min']);
  t.end();
});

void t.test("a board's conditions are told with what to do", (t) => {
  const weak = { type: 'UnderVoltage', status: 'True', message: 'the 5 V supply fell: take a stronger one' } as const;
  const full = { type: 'DiskPressure', status: 'True', message: 'kubelet has disk pressure' } as const;
  const status = shelfStatus({ ...EMPTY, nodes: [node('w1', [weak, full])] });
  t.match(status.problems, [
    { about: 'board w1', text: 'the 5 V supply fell', next: 'take a stronger one' },
    { about: 'board w1', text: 'its card is nearly full', next: /delete/ },
  ]);
  t.end();
});

void t.test('a store that can lose no further member says so', (t) => {
  const nodes = ['c1', 'c2', 'c3'].map((name) => node(name, [], true));
  const leader = parseMetrics('etcd_server_has_leader 1\netcd_server_is_leader 1');
  const follower = parseMetrics('etcd_server_has_leader 1\netcd_server_is_leader 0');
  const metrics = new Map([
    ['c1', leader],
    ['c2', follower],
  ]);
  t.match(shelfStatus({ ...EMPTY, nodes, metrics }).problems, [{ about: 'store', next: /nothing can be changed/ }]);
  t.same(problems({ nodes, metrics: new Map([...metrics, ['c3', follower]]) }), []);
  t.end();
});

void t.test('pods of one owner that fail alike are one problem; a pod that starts is no problem', (t) => {
  const pods = [
    pod('web-1', 'web', 'ImagePullBackOff'),
    pod('web-2', 'web', 'ImagePullBackOff'),
    pod('db-1', 'db', 'ContainerCreating'),
    pod('new-1', 'new', 'ErrImagePull'),
  ];
  t.same(problems({ pods }), ['pod home/web-1 and 1 like it: ImagePullBackOff', 'pod home/new-1: ErrImagePull']);
  t.end();
});

void t.test('a kubeconfig that ends soon is told', (t) => {
  t.same(problems({ kubeconfigEndsMs: NOW_MS + 3 * 86_400_000 }), ['kubeconfig: it ends in 3 days']);
  t.same(problems({ kubeconfigEndsMs: NOW_MS + 300 * 86_400_000 }), []);
  t.end();
});
