import t from 'tap';
import type { Node } from '../../../src/api/objects.ts';
import { planRemoval } from '../../../src/shelf/lifecycle/removal-plan.ts';
import { claimOf, volumeOf } from '../../fake/storage-objects.ts';

const NOTHING = { board: 'c1', isReplaced: false, members: [], pods: [], claims: [], volumes: [], nodes: [] };

void t.test('planRemoval() refuses when the other members would be no majority', (t) => {
  // A capital letter is a member that answers.
  const plan = (states: string): string => {
    const members = states
      .split('')
      .map((state, i) => ({ name: `c${i + 1}`, isLearner: false, isAlive: state === 'U' }));
    return planRemoval({ ...NOTHING, members }).lines.join('\n');
  };
  t.match(plan('dUU'), /then has 2 members and can lose none of them/);
  t.match(plan('UUUUU'), /then has 4 members\./);
  t.throws(() => plan('UUd'), /no majority: bring back or remove c3 first/);
  t.throws(() => plan('UUUdd'), /no majority/);
  t.end();
});

void t.test('planRemoval() says what becomes of each claim', (t) => {
  const term = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In' as const, values: ['c1'] }] };
  const spec = { local: { path: '/srv/bramble/a' }, nodeAffinity: { required: { nodeSelectorTerms: [term] } } };
  const volumes = ['copied', 'bare'].map((name) => volumeOf({ name, labels: { 'bramble/node': 'c1' } }, spec));
  const claims = ['copied', 'bare'].map((name) => claimOf({ namespace: 'home', name }, { volumeName: name }));
  const fates = (status: string, isReplaced: boolean): string[] => {
    const metadata = { name: 'c1', annotations: { 'bramble/copied': '{"home_copied":"2026-05-01T03:00:00Z"}' } };
    const node: Node = {
      apiVersion: 'v1',
      kind: 'Node',
      metadata,
      status: { conditions: [{ type: 'Ready', status }] },
    };
    return planRemoval({ ...NOTHING, isReplaced, volumes, claims, nodes: [node] }).claims.map(({ fate }) => fate);
  };
  t.same(fates('True', false), ['move', 'move']);
  t.same(fates('True', true), ['copy', 'copy']);
  t.same(fates('Unknown', false), ['from-copy', 'stay']);
  t.end();
});

void t.test('planRemoval() keeps the board that has the only fresh copy of a mirrored claim', (t) => {
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const nodes = ['c1', 'w2'].map((name): Node => ({ apiVersion: 'v1', kind: 'Node', metadata: { name }, status }));
  const plan = (other: string): string => {
    const copies = Object.entries({ c1: 'fresh', w2: other }).map(([board, state]) => ({
      board,
      disk: 'd',
      path: '/d',
      state,
    }));
    const annotations = {
      'bramble/mirror': JSON.stringify({ epoch: 1, bytes: 1, wanted: 2, content: 'clean', copies }),
    };
    const spec = {
      csi: { driver: 'mirrored.bramble', volumeHandle: 'v' },
      claimRef: { namespace: 'home', name: 'db' },
    };
    return planRemoval({ ...NOTHING, nodes, volumes: [volumeOf({ name: 'v', annotations }, spec)] }).lines.join('\n');
  };
  t.match(plan('fresh'), /home\/db goes on with its copy on w2/);
  t.throws(() => plan('stale'), /the only fresh copy of mirrored claim home\/db/);
  t.end();
});
