import t from 'tap';
import { persistentVolumeClaims, volumeAttributesClasses } from '../../../src/client/resources.ts';
import { createAttributesClassProtection } from '../../../src/controller/volumes/volume-protection.ts';
import { claimOf } from '../../fake/storage-objects.ts';
import { startCluster } from '../cluster.ts';

void t.test('a deleted class of attributes stays until no claim has it', async (t) => {
  const cluster = startCluster(t, [createAttributesClassProtection]);
  const { client } = cluster;
  await client.create(volumeAttributesClasses, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttributesClass',
    metadata: { name: 'gold', finalizers: ['kubernetes.io/vac-protection'] },
    driverName: 'disks.example',
  });
  const claim = claimOf({ namespace: 'home', name: 'photos' }, { volumeAttributesClassName: 'gold' });
  await client.create(persistentVolumeClaims, claim);
  await cluster.settle();
  await client.delete(volumeAttributesClasses, { namespace: '', name: 'gold' });
  await cluster.settle();
  t.equal((await client.list(volumeAttributesClasses)).items.length, 1, 'in use');
  await client.delete(persistentVolumeClaims, { namespace: 'home', name: 'photos' });
  await cluster.settle();
  t.equal((await client.list(volumeAttributesClasses)).items.length, 0);
});
