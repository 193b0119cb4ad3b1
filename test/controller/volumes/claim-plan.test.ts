import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim, StorageClass } from '../../../src/api/objects.ts';
import { claimOf, classOf, volumeOf } from '../../fake/storage-objects.ts';
import { boundClaim, boundClaimStatus, type ClaimPlan, planClaim } from '../../../src/controller/volumes/claim-plan.ts';

const CLAIM = claimOf(
  { namespace: 'a', name: 'data', uid: 'u1' },
  { storageClassName: 'local', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
);
const VOLUME = volumeOf(
  { name: 'v' },
  { storageClassName: 'local', accessModes: ['ReadWriteOnce'], capacity: { storage: '2Gi' } },
);

function local(mode: StorageClass['volumeBindingMode'], provisioner = 'local.bramble'): StorageClass {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  return classOf({ name: 'local', annotations }, provisioner, mode);
}

function summary(plan: ClaimPlan): string {
  if (plan.act === 'bind') return `bind ${plan.volume.metadata?.name}`;
  if (plan.act === 'set-class') return `class ${plan.className}`;
  if (plan.act === 'provision') return `provision by ${plan.provisioner}`;
  if (plan.act === 'select-node') return `select ${plan.node}`;
  return `${plan.act}${plan.told === undefined ? '' : ` ${plan.told.reason}`}`;
}

// pkg/controller/volume/persistentvolume, syncUnboundClaim and syncBoundClaim
void t.test('planClaim() takes each claim one step on', (t) => {
  const waits = local('WaitForFirstConsumer');
  const atOnce = local('Immediate');
  const byHand = local('Immediate', 'kubernetes.io/no-provisioner');
  const { storageClassName: _, ...classless } = CLAIM.spec ?? {};
  const annotated = (annotations: Record<string, string>): PersistentVolumeClaim => ({
    ...CLAIM,
    metadata: { ...CLAIM.metadata, annotations },
  });
  const done = annotated({ 'pv.kubernetes.io/bind-completed': 'yes' });
  const named: PersistentVolumeClaim = { ...CLAIM, spec: { ...CLAIM.spec, volumeName: 'v' } };
  const doneNamed = { ...done, spec: { ...CLAIM.spec, volumeName: 'v' } };
  const others: PersistentVolume = {
    ...VOLUME,
    spec: { ...VOLUME.spec, claimRef: { uid: 'u2', namespace: 'a', name: 'x' } },
  };
  const table: readonly (readonly [string, PersistentVolumeClaim, PersistentVolume[], StorageClass[], string[]])[] = [
    ['bind v', CLAIM, [VOLUME], [atOnce], []],
    ['wait WaitForFirstConsumer', CLAIM, [VOLUME], [waits], []],
    ['wait WaitForPodScheduled', CLAIM, [VOLUME], [waits], ['web']],
    ['provision by local.bramble', annotated({ 'volume.kubernetes.io/selected-node': 'w1' }), [], [waits], []],
    ['provision by local.bramble', CLAIM, [], [atOnce], []],
    ['wait ProvisioningFailed', CLAIM, [], [byHand], []],
    ['wait ProvisioningFailed', CLAIM, [], [], []],
    ['class local', { ...CLAIM, spec: classless }, [], [waits], []],
    ['wait FailedBinding', { ...CLAIM, spec: classless }, [], [], []],
    ['wait', named, [], [atOnce], []],
    ['bind v', named, [VOLUME], [waits], []],
    ['wait FailedBinding', named, [others], [atOnce], []],
    ['lose ClaimLost', done, [], [], []],
    ['lose ClaimLost', doneNamed, [], [], []],
    ['lose ClaimMisbound', doneNamed, [others], [], []],
    ['bind v', doneNamed, [VOLUME], [], []],
  ];
  for (const [expected, claim, volumes, classes, waitingPods] of table)
    t.equal(summary(planClaim({ claim, volumes, classes, waitingPods })), expected);
  const placed = { claim: CLAIM, volumes: [], classes: [waits], waitingPods: [], placedOn: 'w1' };
  t.equal(summary(planClaim(placed)), 'select w1', 'a pod with a nodeName of its own never meets the scheduler');
  t.end();
});

void t.test('a bound claim names its volume, and says its size once', (t) => {
  const bound = boundClaim(CLAIM, VOLUME);
  t.match(bound, {
    spec: { volumeName: 'v' },
    metadata: {
      annotations: { 'pv.kubernetes.io/bind-completed': 'yes', 'pv.kubernetes.io/bound-by-controller': 'yes' },
    },
  });
  t.equal(bound && boundClaim(bound, VOLUME), undefined);
  const status = boundClaimStatus(CLAIM, VOLUME);
  t.same(status, { phase: 'Bound', accessModes: ['ReadWriteOnce'], capacity: { storage: '2Gi' } });
  const grown = { ...VOLUME, spec: { ...VOLUME.spec, capacity: { storage: '9Gi' } } };
  t.same(boundClaimStatus({ ...CLAIM, status }, grown).capacity, { storage: '2Gi' }, 'then resizing is another’s');
  t.end();
});

void t.test('a claim that gets a half grown volume has the size of its file system', async (t) => {
  const noted = (size: string): PersistentVolume => ({
    ...VOLUME,
    metadata: { name: 'v', annotations: { 'volume.alpha.kubernetes.io/pre-resize-capacity': size } },
  });
  t.same(boundClaimStatus(CLAIM, noted('1Gi')).capacity, { storage: '1Gi' });
  t.same(boundClaimStatus(CLAIM, noted('lots')).capacity, { storage: '2Gi' });
});
