import t from 'tap';
import type { Node } from '../../../src/api/objects.ts';
import {
  coreEvents,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
} from '../../../src/client/resources.ts';
import { createLocalProvisioner } from '../../../src/controller/volumes/local-provisioner.ts';
import { roomiest } from '../../../src/api/local-volume-plan.ts';
import { claimOf, classOf, volumeOf } from '../../fake/storage-objects.ts';
import { startCluster } from '../cluster.ts';

const GIB = 2 ** 30;
const NODE: Node = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name: 'w1',
    annotations: { 'bramble/volume-disk': JSON.stringify({ id: 'd', path: '/srv/bramble', bytes: 10 * GIB }) },
  },
};

void t.test(
  'a volume grows with its claim as far as its disk has room, and takes its wish for copies along',
  async (t) => {
    const cluster = startCluster(t, [createLocalProvisioner]);
    const { client } = cluster;
    await client.create(nodes, NODE);
    const volume = volumeOf(
      {
        name: 'v',
        labels: { 'bramble/node': 'w1' },
        annotations: { 'pv.kubernetes.io/provisioned-by': 'local.bramble' },
      },
      { capacity: { storage: '1Gi' }, claimRef: { namespace: 'home', name: 'photos' } },
      'Bound',
    );
    client.seed(persistentVolumes, volume);
    const ask = async (storage: string): Promise<void> => {
      const found = await client.get(persistentVolumeClaims, 'home', 'photos');
      const metadata = { ...found.metadata, annotations: { 'bramble/copy': 'nightly' } };
      const spec = { ...found.spec, resources: { requests: { storage } } };
      await client.update(persistentVolumeClaims, { ...found, metadata, spec });
      await cluster.settle();
    };
    client.seed(persistentVolumeClaims, claimOf({ namespace: 'home', name: 'photos' }, { volumeName: 'v' }, 'Bound'));

    await ask('4Gi');
    const grown = await client.get(persistentVolumes, '', 'v');
    t.equal(grown.spec?.capacity?.['storage'], '4Gi');
    t.equal(grown.metadata?.annotations?.['bramble/copy'], 'nightly');
    t.equal((await client.get(persistentVolumeClaims, 'home', 'photos')).status?.capacity?.['storage'], '4Gi');
    await ask('40Gi');
    t.equal((await client.get(persistentVolumes, '', 'v')).spec?.capacity?.['storage'], '4Gi', 'no disk is that large');
  },
);

void t.test('a claim that a board has no room for waits for another board, and its Event says why', async (t) => {
  const cluster = startCluster(t, [createLocalProvisioner]);
  const { client } = cluster;
  await client.create(nodes, NODE);
  client.seed(storageClasses, classOf({ name: 'local' }, 'local.bramble', 'WaitForFirstConsumer'));
  client.seed(storageClasses, classOf({ name: 'hasty' }, 'local.bramble'));
  await cluster.settle();
  const asked = { 'volume.kubernetes.io/storage-provisioner': 'local.bramble' };
  const chosen = { ...asked, 'volume.kubernetes.io/selected-node': 'w1' };
  const resources = { requests: { storage: '40Gi' } };
  const photos = { namespace: 'home', name: 'photos', annotations: chosen };
  client.seed(persistentVolumeClaims, claimOf(photos, { storageClassName: 'local', resources }));
  const films = { namespace: 'home', name: 'films', annotations: asked };
  client.seed(persistentVolumeClaims, claimOf(films, { storageClassName: 'hasty', resources }));
  await cluster.settle();

  const { metadata } = await client.get(persistentVolumeClaims, 'home', 'photos');
  t.strictSame(metadata?.annotations, asked, 'the scheduler may choose again');
  const { items } = await client.list(coreEvents);
  const said = (name: string): unknown[] =>
    items.filter(({ involvedObject }) => involvedObject.name === name).map(({ message }) => message);
  t.strictSame(said('photos'), [
    'failed to provision volume with StorageClass "local": node "w1" has not enough free storage',
  ]);
  t.match(said('films'), [/its volumeBindingMode must be WaitForFirstConsumer/]);
});

void t.test('roomiest() finds the board for a copy, closed ones last', (t) => {
  const node = (name: string, gib: number, status: 'True' | 'Unknown', taints: string[] = []): Node => ({
    ...NODE,
    metadata: {
      name,
      annotations: { 'bramble/volume-disk': JSON.stringify({ id: name, path: '/srv/bramble', bytes: gib * GIB }) },
    },
    spec: { taints: taints.map((effect) => ({ key: 'k', effect: effect as 'NoSchedule' })) },
    status: { conditions: [{ type: 'Ready', status }] },
  });
  const all = [
    node('c1', 90, 'True', ['NoSchedule']),
    node('w1', 9, 'True'),
    node('w2', 10, 'True'),
    node('w3', 50, 'Unknown'),
  ];
  const taken = volumeOf(
    { name: 'v', labels: { 'bramble/node': 'w2' } },
    { capacity: { storage: '5Gi' }, local: { path: '/srv/bramble/v' } },
  );
  const find = (gib: number): string | undefined => roomiest(all, [taken], gib * GIB)?.metadata?.name;
  t.equal(find(1), 'w1', 'w2 has promised half of its disk');
  t.equal(find(20), 'c1');
  t.equal(find(95), undefined);
  t.end();
});
