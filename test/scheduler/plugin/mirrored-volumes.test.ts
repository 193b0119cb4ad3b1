import t from 'tap';
import type { MirrorRecord } from '../../../src/api/mirror-record.ts';
import type { Pod } from '../../../src/api/objects.ts';
import { createMirroredVolumes } from '../../../src/scheduler/plugin/mirrored-volumes.ts';
import { createVolumeBinding } from '../../../src/scheduler/plugin/volume-binding.ts';
import { boardWithDisk, mirroredVolumeOf, mirrorRecord } from '../../fake/mirror-objects.ts';
import { claimOf } from '../../fake/storage-objects.ts';
import { filterAll, handleFor } from '../try-plugin.ts';

const NODES = ['w1', 'w2', 'w3'].map((name) => boardWithDisk(name));
const annotations = { 'pv.kubernetes.io/bind-completed': 'yes' };
const CLAIM = claimOf({ namespace: 'home', name: 'data', annotations }, { volumeName: 'v' }, 'Bound');

function podOf(name: string, place: { nodeName?: string } = {}): Pod {
  const volumes = [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'home', name, uid: name },
    spec: { containers: [], volumes, ...place },
  };
}

/** The nodes that both plugins pass. */
function open(record: MirrorRecord, pods: readonly Pod[] = []): readonly string[] {
  const handle = handleFor(null, [], { claims: [CLAIM], volumes: [mirroredVolumeOf(record)] });
  const verdicts = [createVolumeBinding, createMirroredVolumes].map((create) =>
    filterAll(create({}, handle), podOf('new'), { nodes: NODES, pods }),
  );
  return ['w1', 'w2', 'w3'].filter((node) => verdicts.every((verdict) => !verdict[node]?.startsWith('!')));
}

void t.test('a pod with a mirrored claim goes to a fresh copy, and to the writer if there is one', (t) => {
  const both = { w1: 'fresh', w2: 'fresh' } as const;
  t.same(open(mirrorRecord(both)), ['w1', 'w2']);
  t.same(open(mirrorRecord({ w1: 'stale', w2: 'fresh', w3: 'partial' })), ['w2']);
  t.same(open(mirrorRecord(both, 'w2')), ['w2']);
  t.same(open(mirrorRecord(both), [podOf('old', { nodeName: 'w1' })]), ['w1'], 'beside a pod that is about to open it');
  t.same(open({ ...mirrorRecord({ w1: 'partial', w3: 'partial' }), content: 'blank' }), ['w1', 'w3']);
  t.end();
});
