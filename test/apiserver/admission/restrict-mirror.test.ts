import t from 'tap';
import { type MirrorRecord, withRecord } from '../../../src/api/mirror-record.ts';
import type { PersistentVolume } from '../../../src/api/objects.ts';
import { whyNotMirrorChange } from '../../../src/apiserver/admission/restrict-mirror.ts';
import { mirroredVolumeOf, mirrorRecord } from '../../fake/mirror-objects.ts';

const RECORD = mirrorRecord({ w1: 'fresh', w2: 'fresh' });
const OLD = mirroredVolumeOf(RECORD);
const to = (record: MirrorRecord): PersistentVolume => withRecord(OLD, record);

void t.test('a node may change the record of a volume of which it has a copy, and nothing else', (t) => {
  const moved = RECORD.copies.map((copy) => ({ ...copy, path: '/etc' }));
  const cases: readonly [PersistentVolume, string, string | undefined][] = [
    [to(mirrorRecord({ w1: 'fresh', w2: 'stale' }, 'w1')), 'w1', undefined],
    [to(mirrorRecord({ w2: 'fresh' })), 'w1', undefined],
    [to(mirrorRecord({ w1: 'fresh', w2: 'stale' })), 'w3', 'can only update volumes of which it has a copy'],
    [to(mirrorRecord({ w1: 'fresh', w2: 'fresh' }, 'w2')), 'w1', 'can only name itself as the writer'],
    [to(mirrorRecord({ w1: 'fresh' })), 'w1', 'can only remove its own copy, and add none'],
    [to(mirrorRecord({ w1: 'fresh', w2: 'fresh', w3: 'partial' })), 'w1', 'can only remove its own copy, and add none'],
    [to({ ...RECORD, copies: moved }), 'w1', 'can only remove its own copy, and add none'],
    [to({ ...RECORD, bytes: 2 ** 30 + 2 ** 20 }), 'w1', undefined],
    [to({ ...RECORD, bytes: 2 ** 31 }), 'w1', 'cannot make the copies larger than the volume'],
    [to({ ...RECORD, epoch: 0 }), 'w1', 'cannot lower the epoch'],
    [
      { ...OLD, spec: { ...OLD.spec, capacity: { storage: '9Gi' } } },
      'w1',
      'can only update the record of a mirrored volume',
    ],
    [
      { ...OLD, metadata: { ...OLD.metadata, finalizers: [] } },
      'w1',
      'can only update the record of a mirrored volume',
    ],
    [{ ...OLD, metadata: { ...OLD.metadata, labels: {} } }, 'w1', 'can only update the record of a mirrored volume'],
  ];
  for (const [now, node, why] of cases) t.equal(whyNotMirrorChange(OLD, now, node), why);
  t.end();
});
