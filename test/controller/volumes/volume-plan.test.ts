import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../src/api/objects.ts';
import { claimOf, volumeOf } from '../../fake/storage-objects.ts';
import { planVolume, unboundVolume, undeletable } from '../../../src/controller/volumes/volume-plan.ts';

const REF = { namespace: 'a', name: 'data', uid: 'u1' };
const PROVISIONED = { 'pv.kubernetes.io/provisioned-by': 'local.bramble' };

function volume(spec: NonNullable<PersistentVolume['spec']>, annotations?: Record<string, string>): PersistentVolume {
  return volumeOf({ name: 'v', ...(annotations === undefined ? {} : { annotations }) }, spec);
}

function claim(volumeName: string): PersistentVolumeClaim {
  return claimOf(REF, volumeName === '' ? {} : { volumeName });
}

// pkg/controller/volume/persistentvolume, syncVolume
void t.test('planVolume() follows the claim that the volume names', (t) => {
  const table = [
    [volume({}), undefined, 'set-phase Available'],
    [volume({ claimRef: { namespace: 'a', name: 'data' } }), undefined, 'set-phase Available'],
    [volume({ claimRef: REF }), claim('v'), 'set-phase Bound'],
    [volume({ claimRef: REF }), undefined, 'reclaim'],
    [volume({ claimRef: REF }), claim(''), 'look-at-claim'],
    [volume({ claimRef: REF, volumeMode: 'Block' }), claim(''), 'tell-mode-mismatch'],
    [volume({ claimRef: REF }), claim('other'), 'unbind'],
    [volume({ claimRef: REF, persistentVolumeReclaimPolicy: 'Delete' }, PROVISIONED), claim('other'), 'reclaim'],
  ] as const;
  for (const [one, its, expected] of table) {
    const plan = planVolume(one, its);
    t.equal(plan.act === 'set-phase' ? `${plan.act} ${plan.phase}` : plan.act, expected);
  }
  t.end();
});

void t.test('unboundVolume() keeps what a person has chosen', (t) => {
  t.same(unboundVolume(volume({ claimRef: REF })).spec?.claimRef, { namespace: 'a', name: 'data' });
  const ours = unboundVolume(volume({ claimRef: REF }, { 'pv.kubernetes.io/bound-by-controller': 'yes' }));
  t.same([ours.spec, ours.metadata?.annotations], [{}, {}]);
  t.end();
});

void t.test('undeletable() leaves volumes to those who made them', (t) => {
  t.equal(undeletable(volume({}, PROVISIONED)), undefined);
  t.equal(undeletable(volume({ csi: { driver: 'x', volumeHandle: 'y' } })), undefined);
  t.match(undeletable(volume({ hostPath: { path: '/x' } })), /no deletable volume plugin matched/);
  t.end();
});
