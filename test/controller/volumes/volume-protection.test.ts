import t from 'tap';
import { persistentVolumeClaims, pods, volumeAttributesClasses } from '../../../src/client/resources.ts';
import {
  createAttributesClassProtection,
  createClaimProtection,
} from '../../../src/controller/volumes/volume-protection.ts';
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

void t.test('a bound claim says whether a pod uses it', async (t) => {
  const cluster = startCluster(t, [createClaimProtection]);
  const { client } = cluster;
  const key = { namespace: 'home', name: 'photos' };
  const unused = async (): Promise<unknown> => {
    await cluster.settle();
    return (await client.get(persistentVolumeClaims, 'home', 'photos')).status?.conditions
      ?.map(({ status }) => status)
      .join();
  };
  const phase = (is: string) => ({ type: 'merge', body: { status: { phase: is } } }) as const;
  await client.create(persistentVolumeClaims, claimOf(key, {}));
  t.equal(await unused(), undefined);
  await client.patch(persistentVolumeClaims, key, phase('Bound'), { subresource: 'status' });
  t.equal(await unused(), 'True');
  const volumes = [{ name: 'd', persistentVolumeClaim: { claimName: 'photos' } }];
  const containers = [{ name: 'main', image: 'app' }];
  await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata: key, spec: { containers, volumes } });
  t.equal(await unused(), 'False');
  await client.patch(pods, key, phase('Succeeded'), { subresource: 'status' });
  t.equal(await unused(), 'True');
});
