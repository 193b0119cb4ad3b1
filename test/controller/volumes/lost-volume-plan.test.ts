import t from 'tap';
import type { Node, PersistentVolume } from '../../../src/api/objects.ts';
import { whereabouts } from '../../../src/controller/volumes/lost-volume-plan.ts';
import { volumeOf } from '../../fake/storage-objects.ts';

function on(...values: string[]): PersistentVolume {
  const term = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In' as const, values }] };
  return volumeOf({ name: 'v' }, { nodeAffinity: { required: { nodeSelectorTerms: [term] } } });
}

function node(status: string): Node {
  const ready = { type: 'Ready', status, lastTransitionTime: '2026-12-18T14:02:00Z' };
  return { apiVersion: 'v1', kind: 'Node', status: { conditions: [ready] } };
}

void t.test('whereabouts() says where the data is and since when its board is silent', (t) => {
  const say = (volume: PersistentVolume, home: Node | undefined): string | undefined =>
    whereabouts('home', [{ claim: 'photos', volume }], () => home);
  t.match(say(on('w2'), node('Unknown')), /claim "photos" is on w2, silent since 2026-12-18T14:02:00Z/);
  t.match(say(on('w2'), node('Unknown')), /bramble claim free photos --namespace home$/);
  t.match(say(on('w2'), undefined), /on w2, which the cluster does not have any more/);
  t.equal(say(on('w2'), node('True')), undefined);
  t.equal(say(on('w1', 'w2'), node('Unknown')), undefined, 'another board reaches it');
  t.end();
});
