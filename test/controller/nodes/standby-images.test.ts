import t from 'tap';
import { standbyBoardsOf, standbyImagesOf } from '../../../src/api/standby-images.ts';
import { nodes, pods } from '../../../src/client/resources.ts';
import { createStandbyImagesController } from '../../../src/controller/nodes/standby-images.ts';
import { planStandbyImages } from '../../../src/controller/nodes/standby-plan.ts';
import { boardWithDisk, mirroredVolumeOf, mirrorRecord } from '../../fake/mirror-objects.ts';
import { startCluster } from '../cluster.ts';

const digestOf = (name: string): string => `docker.io/library/${name}@sha256:${'b'.repeat(64)}`;

void t.test('boards that a pod could move to are told its image, until the pod is gone', async (t) => {
  const { client, clock } = startCluster(t, [createStandbyImagesController]);
  for (const name of ['c1', 'w1', 'w2']) {
    const taints =
      name === 'c1' ? [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' as const }] : [];
    await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name }, spec: { taints } });
  }
  const add = async (name: string, { kind = 'ReplicaSet', imageID = digestOf(name), spec = {} } = {}) => {
    const metadata = {
      namespace: 'ns',
      name,
      ownerReferences: [{ apiVersion: 'v1', kind, name, uid: name, controller: true }],
    };
    const containers = [{ name: 'c', image: `${name}:1` }];
    const pod = await client.create(pods, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { nodeName: 'w1', containers, ...spec },
    });
    const containerStatuses = [{ name: 'c', image: name, imageID, ready: true, restartCount: 0 }];
    await client.update(pods, { ...pod, status: { phase: 'Running', containerStatuses } }, { subresource: 'status' });
  };
  await add('site');
  await add('job', { kind: 'Job' });
  await add('private', { spec: { imagePullSecrets: [{ name: 'key' }] } });
  await add('pinned', { spec: { nodeSelector: { stick: 'zigbee' } } });
  await add('imported', { imageID: `sha256:${'c'.repeat(64)}` });
  await add('misled', { imageID: digestOf('other') });
  const told = async () => (await client.list(nodes)).items.map((node) => [...standbyImagesOf(node)]);
  await clock.advance(100_000);
  t.same(await told(), [[], [], []], 'not for pods that have just begun');
  await clock.advance(100_000);
  t.same(await told(), [[], [], ['site', 'private'].map((name) => [`docker.io/library/${name}:1`, digestOf(name)])]);
  const readers = async () => (await client.list(nodes)).items.map((node) => [...standbyBoardsOf(node)]);
  t.same(
    await readers(),
    [[], [[digestOf('private'), ['w2']]], []],
    "the pod's board is told who may fetch a private image",
  );
  const calls = client.calls.length;
  await clock.advance(600_000);
  t.equal(client.calls.slice(calls).filter(({ verb }) => verb === 'patch').length, 0);
  for (const name of ['site', 'private'])
    await client.delete(pods, { namespace: 'ns', name }, { gracePeriodSeconds: 0 });
  await clock.advance(60_000);
  t.same(await told(), [[], [], []]);
  t.same(await readers(), [[], [], []]);
});

void t.test("the image of a pod with a mirrored claim goes to the board of the claim's other copy", (t) => {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }];
  const status = { name: 'c', image: 'db', imageID: digestOf('db'), ready: true, restartCount: 0 };
  const { images } = planStandbyImages({
    pods: [
      {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { creationTimestamp: new Date(0).toISOString(), ownerReferences },
        spec: { nodeName: 'w1', containers: [{ name: 'c', image: 'db:1' }] },
        status: { containerStatuses: [status] },
      },
    ],
    nodes: ['w1', 'w2', 'w3', 'w4'].map((name) => boardWithDisk(name)),
    volumesOf: () => [mirroredVolumeOf(mirrorRecord({ w1: 'fresh', w4: 'fresh' }, 'w1'))],
    nowMs: 600_000,
  });
  t.same([...images], [['w4', { 'docker.io/library/db:1': digestOf('db') }]]);
  t.end();
});
