import t from 'tap';
import { type CopyState, MIRROR_PROVISIONER, withRecord } from '../../../src/api/mirror-record.ts';
import type { KubeObject, Lease, Node } from '../../../src/api/objects.ts';
import { SOLE_PODS_END_WITHIN } from '../../../src/api/sole-pod.ts';
import { forecastText } from '../../../src/cli/status-text.ts';
import { appsOf } from '../../../src/shelf/status/apps.ts';
import { type Forecast, ifLost } from '../../../src/shelf/status/if-lost.ts';
import { shelfStatus } from '../../../src/shelf/status/shelf-status.ts';
import { app, type AppPlan, board, BOARDS, shelfOf, unreachableFor } from '../../dashboard/household.ts';

const FENCING: Lease = {
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { annotations: { [SOLE_PODS_END_WITHIN]: '200' } },
};

function forecast(lost: string, objects: readonly KubeObject[], lease?: Lease): Forecast {
  const shelf = shelfOf(objects);
  return ifLost(lost, { shelf, status: shelfStatus(shelf), apps: appsOf(shelf), lease });
}

/** The fate of one app on w1, among five boards that run. */
function fateOf(plan: Partial<AppPlan>, lease?: Lease): string {
  const objects = [...BOARDS.map((name) => board(name)), ...app({ name: 'a', on: ['w1'], ...plan })];
  return forecast('w1', objects, lease)
    .apps.map(({ fate, text }) => `${fate}: ${text}`)
    .join();
}

function silent(name: string): Node {
  return { ...board(name), status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } };
}

void t.test("an app moves when its pod's toleration ends, and goes on with a replica elsewhere", (t) => {
  t.equal(fateOf({}), 'moves: it is back on another board in about 10 s');
  t.match(fateOf({ on: ['w1', 'w1'] }), /^moves/, 'two replicas on one board are no help');
  t.match(fateOf({ on: ['w1', 'w2'] }), /^goes on: .* replaced in about 10 s/);
  t.equal(fateOf({ on: ['w2'] }), '');
  const patient = { tolerations: [unreachableFor(300)] };
  t.equal(fateOf({ kind: 'Job', spec: patient }), 'moves: it begins anew on another board in about 5 min');
  t.match(
    fateOf({ spec: { ...patient, volumes: [{ name: 'a', hostPath: { path: '/a' } }] } }),
    /5 min, without the files/,
  );
  t.end();
});

void t.test('a StatefulSet waits until its board has fenced itself', (t) => {
  t.equal(fateOf({ kind: 'StatefulSet' }, FENCING), 'moves: it is back on another board in about 4 min');
  t.match(fateOf({ kind: 'StatefulSet' }), /^stops: it must never run twice/);
  t.end();
});

void t.test('an app with a mirrored claim moves without fencing, and only to a fresh copy', (t) => {
  const fate = (state: CopyState, other: Node = board('w2')): string => {
    const copy = { disk: 'a', path: '/a' };
    const copies = [
      { ...copy, board: 'w1', state: 'fresh' },
      { ...copy, board: 'w2', state },
    ] as const;
    const spec = { csi: { driver: MIRROR_PROVISIONER, volumeHandle: 'db' } };
    const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'db' }, spec } as const;
    const mirrored = withRecord(volume, { epoch: 1, content: 'clean', bytes: 1, wanted: 2, copies });
    const db = app({
      name: 'db',
      kind: 'StatefulSet',
      on: ['w1'],
      size: '1Gi',
      spec: { tolerations: [unreachableFor(8)] },
    });
    const objects = [board('w1'), other, board('w3'), mirrored, ...db.filter(({ kind }) => kind !== volume.kind)];
    return forecast('w1', objects, FENCING).apps[0]?.text ?? '';
  };
  t.equal(fate('fresh'), 'it is back on another board in about 15 s');
  t.equal(fate('stale'), 'no other running board has a fresh copy of its data');
  t.equal(
    fate('fresh', { ...board('w2'), spec: { taints: [{ key: 'a', effect: 'NoSchedule' }] } }),
    'no other board may run it',
  );
  t.end();
});

void t.test('an app stops for the reason that holds it to its board', (t) => {
  t.equal(fateOf({ size: '1Gi' }), 'stops: its data is only on w1');
  t.equal(fateOf({ kind: 'Pod' }), 'stops: nothing replaces a pod without an owner');
  t.equal(fateOf({ kind: 'DaemonSet' }), 'stops: it belongs to w1');
  t.equal(fateOf({ spec: { nodeSelector: { 'kubernetes.io/hostname': 'w1' } } }), 'stops: no other board may run it');
  t.match(fateOf({ spec: { tolerations: [unreachableFor(undefined)] } }), /^stops: it tolerates/);
  t.end();
});

void t.test('apps that move use up room and ports; taints keep them off a board', (t) => {
  const fates = (container: object, other: Node = board('w2')): string[] => {
    const spec = { containers: [{ name: 'a', ...container }] };
    const apps = ['a', 'b'].flatMap((name) => app({ name, on: ['w1'], spec }));
    return forecast('w1', [board('w1'), other, ...apps]).apps.map(({ fate, text }) => (fate === 'stops' ? text : fate));
  };
  t.same(fates({ resources: { requests: { memory: '2Gi' } } }), ['moves', 'moves']);
  t.same(fates({ resources: { requests: { memory: '3Gi' } } }), ['no other board has room for it', 'moves']);
  t.same(fates({ ports: [{ hostPort: 53 }] }), ['each other board has a pod that it must keep away from', 'moves']);
  const tainted: Node = { ...board('w2'), spec: { taints: [{ key: 'a', effect: 'NoSchedule' }] } };
  t.same(fates({}, tainted), ['no other board may run it', 'no other board may run it']);
  t.end();
});

void t.test('nothing moves without a majority, nor while most boards are away', (t) => {
  const rest = [board('c1'), board('c2'), silent('c3'), board('w1')];
  const apps = [...app({ name: 'a', on: ['c1'] }), ...app({ name: 'b', on: ['c1', 'w1'] })];
  t.same(forecastText(forecast('c1', [...rest, ...apps])).split('\n'), [
    'The cluster would lose its majority. 1 app would stop, 1 would go on.',
    'Until c1 is back, nothing can be changed and the page is away; apps on other boards run on. Bring the other control boards back first.',
    '',
    '- home/a stops: nothing moves without a majority of control boards',
    '- home/b goes on: its replica on another board serves; this one is not replaced, since nothing moves without a majority of control boards',
  ]);
  const few = [board('c1'), board('w1'), silent('w2'), silent('w3'), ...app({ name: 'a', on: ['w1', 'w2'] })];
  t.same(
    forecast('w1', few).apps.map(({ text }) => text),
    ['nothing moves while most boards are away'],
  );
  t.end();
});
