import t, { type Test } from 'tap';
import type { Node } from '../../../src/api/objects.ts';
import { StatusError } from '../../../src/api/status.ts';
import { freeClaim } from '../../../src/shelf/claims/free-claim.ts';
import { listDeleted } from '../../../src/shelf/claims/deleted-claims.ts';
import { restoreClaim } from '../../../src/shelf/claims/restore-claim.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, storageClasses } from '../../../src/client/resources.ts';
import { createLocalProvisioner } from '../../../src/controller/volumes/local-provisioner.ts';
import { createClaimProtection } from '../../../src/controller/volumes/volume-protection.ts';
import { createVolumeBinder } from '../../../src/controller/volumes/volume-binder.ts';
import { startCluster, type FakeCluster } from '../../controller/cluster.ts';
import { claimOf, classOf, volumeOf } from '../../fake/storage-objects.ts';

const HOME = { namespace: 'home', name: 'photos' };

function node(name: string, status: 'True' | 'Unknown', annotations: Readonly<Record<string, string>> = {}): Node {
  const disk = JSON.stringify({ id: name, path: '/srv/bramble', bytes: 2 ** 40 });
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name,
      labels: { 'node-role.kubernetes.io/control-plane': '' },
      annotations: { 'bramble/volume-disk': disk, ...annotations },
    },
    status: { conditions: [{ type: 'Ready', status }] },
  };
}

/** The volume that the claim has in the end, once the controllers have done their part. */
async function bound(t: Test, cluster: FakeCluster): Promise<unknown> {
  await cluster.settle();
  const { client } = cluster;
  const claim = await client.get(persistentVolumeClaims, HOME.namespace, HOME.name);
  t.equal(claim.status?.phase, 'Bound');
  return client.get(persistentVolumes, '', claim.spec?.volumeName ?? '');
}

void t.test('restoreClaim() gives a claim the folder that an older release has put away', async (t) => {
  const cluster = startCluster(t, [createVolumeBinder, createLocalProvisioner]);
  const { client } = cluster;
  const folder = 'home_photos@2026-12-18T06:00:00.000Z';
  const deleted = JSON.stringify([{ folder, storage: '5Gi' }]);
  client.onRequest = async () => Promise.reject(new StatusError('NotFound', 'the board knows no calls'));
  client.seed(nodes, node('w1', 'True', { 'bramble/deleted-volumes': deleted }));
  client.seed(storageClasses, classOf({ name: 'local' }, 'local.bramble', 'WaitForFirstConsumer'));
  await cluster.settle();
  t.match(await restoreClaim(client, 'photos', HOME), /has its data of 2026-12-18T06:00:00.000Z again, on w1/);
  const volume = await bound(t, cluster);
  t.match(volume, {
    metadata: { annotations: { 'bramble/restored-from': folder } },
    spec: { capacity: { storage: '5Gi' } },
  });
  await t.rejects(restoreClaim(client, 'photos', HOME), /there is a claim photos already/);
});

void t.test('restoreClaim() undoes the delete of a claim whose class retains volumes', async (t) => {
  const cluster = startCluster(t, [createVolumeBinder, createClaimProtection]);
  const { client } = cluster;
  const spec = { storageClassName: 'nas', accessModes: ['ReadWriteMany' as const], capacity: { storage: '5Gi' } };
  const nfs = { server: 'nas', path: '/photos' };
  client.seed(
    persistentVolumes,
    volumeOf(
      { name: 'v' },
      { ...spec, nfs, claimRef: { ...HOME, uid: 'old' }, persistentVolumeReclaimPolicy: 'Retain' },
    ),
  );
  await cluster.settle();
  t.equal((await client.get(persistentVolumes, '', 'v')).status?.phase, 'Released');
  t.match(await listDeleted(client), [{ ...HOME, size: '5Gi' }]);
  t.match(await restoreClaim(client, 'photos', HOME), /claim photos has its volume v again/);
  t.match(await bound(t, cluster), { metadata: { name: 'v' }, status: { phase: 'Bound' } });
});

void t.test('freeClaim() brings the last copy to a board that is up, whoever makes the claim anew', async (t) => {
  const cluster = startCluster(t, [createVolumeBinder, createLocalProvisioner, createClaimProtection]);
  const { client } = cluster;
  client.seed(nodes, node('w1', 'Unknown'), node('w2', 'True'));
  client.seed(storageClasses, classOf({ name: 'local' }, 'local.bramble', 'WaitForFirstConsumer'));
  const wanted = { storageClassName: 'local', resources: { requests: { storage: '1Gi' } } };
  client.seed(persistentVolumeClaims, claimOf({ ...HOME, uid: 'old' }, { ...wanted, volumeName: 'v' }, 'Bound'));
  const term = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In' as const, values: ['w1'] }] };
  const nodeAffinity = { required: { nodeSelectorTerms: [term] } };
  const claimRef = { ...HOME, uid: 'old' };
  client.seed(
    persistentVolumes,
    volumeOf({ name: 'v' }, { nodeAffinity, claimRef, storageClassName: 'local' }, 'Bound'),
  );
  let copies: object[] = [];
  client.onRequest = () => ({ value: copies });
  await t.rejects(freeClaim(client, 'photos', { ...HOME, fromCopy: true }), /there is no copy .*nothing was changed/);
  copies = [{ id: '3f2a91bc00', time: '2026-12-18T03:00:00Z', place: 'board w2' }];
  // A StatefulSet makes its claim in the moment in which the old one goes.
  client.onCall = async ({ verb, plural }) => {
    if (verb !== 'create' || plural !== 'persistentvolumeclaims') return;
    client.onCall = () => undefined;
    await client.create(persistentVolumeClaims, claimOf(HOME, wanted));
  };
  t.match(await freeClaim(client, 'photos', { ...HOME, fromCopy: true }), /begins with its last copy, on w2/);
  const volume = await bound(t, cluster);
  t.match(volume, {
    metadata: { labels: { 'bramble/node': 'w2' }, annotations: { 'bramble/copy-from': 'photos@3f2a91bc' } },
  });
});
