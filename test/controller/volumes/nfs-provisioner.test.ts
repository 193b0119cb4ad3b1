import t from 'tap';
import type { Node } from '../../../src/api/objects.ts';
import { nodes, persistentVolumeClaims, persistentVolumes, storageClasses } from '../../../src/client/resources.ts';
import { createNfsProvisioner } from '../../../src/controller/volumes/nfs-provisioner.ts';
import { claimOf, classOf } from '../../fake/storage-objects.ts';
import { startCluster } from '../cluster.ts';

function node(name: string, status: 'True' | 'Unknown'): Node {
  return { apiVersion: 'v1', kind: 'Node', metadata: { name }, status: { conditions: [{ type: 'Ready', status }] } };
}

void t.test('a claim gets a folder of its own on the file server, which a board that is up looks after', async (t) => {
  const cluster = startCluster(t, [createNfsProvisioner]);
  const { client } = cluster;
  client.seed(nodes, node('w1', 'True'), node('w2', 'True'));
  const parameters = { server: 'nas.home', path: '/volume1/pods/' };
  client.seed(storageClasses, { ...classOf({ name: 'nfs' }, 'nfs.bramble'), parameters, mountOptions: ['vers=4.2'] });
  const annotations = { 'volume.kubernetes.io/storage-provisioner': 'nfs.bramble' };
  const spec = { storageClassName: 'nfs', accessModes: ['ReadWriteMany' as const] };
  client.seed(persistentVolumeClaims, claimOf({ namespace: 'home', name: 'films', uid: 'u', annotations }, spec));
  await cluster.settle();
  const volume = await client.get(persistentVolumes, '', 'pvc-u');
  t.same(volume.spec?.nfs, { server: 'nas.home', path: '/volume1/pods/home_films' });
  t.same(volume.spec?.mountOptions, ['vers=4.2']);
  t.equal(volume.metadata?.labels?.['bramble/node'], 'w1');

  const first = await client.get(nodes, '', 'w1');
  await client.update(nodes, { ...first, status: node('w1', 'Unknown').status }, { subresource: 'status' });
  await cluster.settle();
  t.equal((await client.get(persistentVolumes, '', 'pvc-u')).metadata?.labels?.['bramble/node'], 'w2');
});
