import t, { type Test } from 'tap';
import { type CopyState, leaving, type MirrorRecord, recordOf, withRecord } from '../../../src/api/mirror-record.ts';
import type { Node, PersistentVolumeClaim, Pod, Volume } from '../../../src/api/objects.ts';
import { defaultClassOf } from '../../../src/api/persistent-volume.ts';
import {
  configMaps,
  coreEvents,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  storageClasses,
} from '../../../src/client/resources.ts';
import { createDefaultClass } from '../../../src/controller/volumes/default-class.ts';
import { createLocalProvisioner } from '../../../src/controller/volumes/local-provisioner.ts';
import { createLocalStorage } from '../../../src/controller/volumes/local-storage.ts';
import { createMirrorFailover } from '../../../src/controller/volumes/mirror-failover.ts';
import { createMirrorProvisioner } from '../../../src/controller/volumes/mirror-provisioner.ts';
import { changeRecord } from '../../../src/shelf/claims/mirror-changes.ts';
import { boardWithDisk, mirroredVolumeOf, mirrorRecord } from '../../fake/mirror-objects.ts';
import { claimOf } from '../../fake/storage-objects.ts';
import { startCluster } from '../cluster.ts';

/** Both controllers over these boards. `lost` names those that have just fallen silent. */
async function shelfOf(t: Test, boards: readonly Node[], lost: readonly string[] = []) {
  const cluster = startCluster(t, [createMirrorProvisioner, createMirrorFailover, createLocalProvisioner]);
  const { client, clock } = cluster;
  const now = new Date(clock.nowMs()).toISOString();
  for (const node of [...boards, ...lost.map((name) => boardWithDisk(name, 10, now))]) client.seed(nodes, node);
  await cluster.settle();
  const record = async (name = 'v'): Promise<MirrorRecord | undefined> =>
    recordOf(await client.get(persistentVolumes, '', name));
  return {
    ...cluster,
    record,
    copies: async (name = 'v') => (await record(name))?.copies.map(({ board, state }) => `${board} ${state}`),
    events: async (reason: string) =>
      (await client.list(coreEvents)).items.filter((event) => event.reason === reason).map(({ message }) => message),
    bind(given: MirrorRecord, annotations = {}): void {
      client.seed(persistentVolumes, mirroredVolumeOf(given));
      const claim = claimOf(
        { namespace: 'home', name: 'data', uid: 'claim', annotations },
        { volumeName: 'v' },
        'Bound',
      );
      client.seed(persistentVolumeClaims, { ...claim, status: { phase: 'Bound', capacity: { storage: '1Gi' } } });
    },
  };
}

function newClaim(name: string, storage: string): PersistentVolumeClaim {
  const annotations = {
    'volume.kubernetes.io/storage-provisioner': 'mirrored.bramble',
    'volume.kubernetes.io/selected-node': 'w1',
  };
  return claimOf(
    { namespace: 'home', name, uid: name, annotations },
    { storageClassName: 'mirrored', resources: { requests: { storage } } },
  );
}

function podOf(
  claims: readonly string[],
  more: { nodeName?: string; isDeleting?: boolean; volume?: Volume } = {},
): Pod {
  const volumes = [
    ...claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
    ...(more.volume ? [more.volume] : []),
  ];
  const deleting = more.isDeleting === true ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {};
  const metadata = { namespace: 'home', name: 'db-0', uid: 'pod', ...deleting };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: { containers: [], volumes, ...(more.nodeName ? { nodeName: more.nodeName } : {}) },
  };
}

void t.test("a pod's claims get their copies on the same two boards, the chosen one first", async (t) => {
  const shelf = await shelfOf(t, [boardWithDisk('w1', 9), boardWithDisk('w2', 10), boardWithDisk('w3', 11)]);
  shelf.client.seed(pods, podOf(['one', 'two']));
  for (const name of ['one', 'two']) shelf.client.seed(persistentVolumeClaims, newClaim(name, '4Gi'));
  await shelf.settle();
  for (const name of ['pvc-one', 'pvc-two']) t.same(await shelf.copies(name), ['w1 partial', 'w3 partial']);
  t.equal((await shelf.client.get(persistentVolumes, '', 'pvc-one')).spec?.nodeAffinity, undefined);
});

void t.test('a claim without a second board waits, says why, and gets its volume when one comes', async (t) => {
  const shelf = await shelfOf(t, [boardWithDisk('w1')]);
  shelf.client.seed(persistentVolumeClaims, newClaim('one', '4Gi'));
  for (const next of [boardWithDisk('w2', 3), boardWithDisk('w3')]) {
    await shelf.settle();
    shelf.client.seed(nodes, next);
    await shelf.settle();
    await shelf.clock.advance(30_000);
  }
  await shelf.settle();
  t.same(
    (await shelf.events('ProvisioningFailed')).map((message) => message?.split(': ')[1]),
    [
      '2 copies take 2 boards, and this shelf has 1; add a board, or make the claim anew with the class local',
      '2 running boards must have 4Gi free, and only w1 can',
    ],
  );
  t.same(await shelf.copies('pvc-one'), ['w1 partial', 'w3 partial']);
});

void t.test("a lost writer's pod is released only once it is evicted, fenced, and shares nothing else", async (t) => {
  const nfs = { name: 'nas', nfs: { server: 'nas', path: '/' } };
  const cases: readonly [string, CopyState, Parameters<typeof podOf>[1], string | undefined, number][] = [
    ['evicted', 'fresh', { isDeleting: true }, undefined, 0],
    ['tolerates the loss', 'fresh', {}, 'w1', 1],
    ['the other copy is stale', 'stale', { isDeleting: true }, 'w1', 1],
    ['has a folder on a file server too', 'fresh', { isDeleting: true, volume: nfs }, undefined, 1],
  ];
  for (const [what, w2, more, writer, podsLeft] of cases) {
    const shelf = await shelfOf(t, [boardWithDisk('w2')], ['w1']);
    shelf.client.seed(pods, podOf(['data'], { nodeName: 'w1', ...more }));
    await shelf.settle();
    shelf.bind(mirrorRecord({ w1: 'fresh', w2 }, 'w1'));
    await shelf.settle();
    const { writer: now, content } = (await shelf.record()) ?? {};
    t.same([now?.board, content, (await shelf.client.list(pods)).items.length], [writer, 'unclean', podsLeft], what);
  }
});

void t.test('with only a stale copy left, claim and pod are told its age and the command', async (t) => {
  const shelf = await shelfOf(t, [boardWithDisk('w2')], ['w1']);
  shelf.client.seed(pods, podOf(['data']));
  await shelf.settle();
  shelf.bind(mirrorRecord({ w1: 'fresh', w2: 'stale' }));
  await shelf.settle();
  const said = await shelf.events('NoFreshCopy');
  t.equal(said.length, 2);
  t.match(said[0], /w2 stale since 2026-01-01T00:00:00Z.*bramble claim accept-loss data -n home --board w2$/);
});

void t.test("a mirrored volume repeats its claim's wish for backups, since boards may not read claims", async (t) => {
  const shelf = await shelfOf(t, [boardWithDisk('w1'), boardWithDisk('w2')]);
  await shelf.settle();
  shelf.bind(mirrorRecord({ w1: 'fresh', w2: 'fresh' }), { 'bramble/copy': 'nightly' });
  await shelf.settle();
  t.equal((await shelf.client.get(persistentVolumes, '', 'v')).metadata?.annotations?.['bramble/copy'], 'nightly');
  t.same(await shelf.events('NeverCopied'), []);
});

void t.test('a copy that is to leave gets a successor, and goes only when that is fresh', async (t) => {
  const shelf = await shelfOf(
    t,
    ['w1', 'w2', 'w3'].map((name) => boardWithDisk(name)),
  );
  shelf.bind(leaving(mirrorRecord({ w1: 'fresh', w2: 'fresh' }), 'w1'));
  await shelf.settle();
  t.same(await shelf.copies(), ['w1 fresh', 'w2 fresh', 'w3 partial']);
  await changeRecord(shelf.client, 'v', () => leaving(mirrorRecord({ w1: 'fresh', w2: 'fresh', w3: 'fresh' }), 'w1'));
  await shelf.settle();
  t.same(await shelf.copies(), ['w1 retired', 'w2 fresh', 'w3 fresh']);
});

void t.test('a copy whose board stays away is replaced, and retired only when its successor is fresh', async (t) => {
  const shelf = await shelfOf(t, [boardWithDisk('w1'), boardWithDisk('w3')], ['w2']);
  shelf.bind(mirrorRecord({ w1: 'fresh', w2: 'fresh' }, 'w1'));
  const minutes = async (count: number): Promise<void> => {
    for (let minute = 0; minute < count; minute += 1)
      await shelf.settle().then(async () => shelf.clock.advance(60_000));
    await shelf.settle();
  };
  await minutes(8);
  t.same(await shelf.copies(), ['w1 fresh', 'w2 fresh']);
  await minutes(3);
  t.same(await shelf.copies(), ['w1 fresh', 'w2 fresh', 'w3 partial']);
  const filled = mirrorRecord({ w1: 'fresh', w2: 'fresh', w3: 'fresh' }, 'w1');
  await shelf.client.update(persistentVolumes, withRecord(await shelf.client.get(persistentVolumes, '', 'v'), filled));
  await shelf.settle();
  t.same(await shelf.copies(), ['w1 fresh', 'w2 retired', 'w3 fresh']);
});

const tainted = (name: string, key: string, unschedulable = false): Node => ({
  ...boardWithDisk(name, name.startsWith('c') ? 20 : 10),
  spec: { taints: [{ key, effect: 'NoSchedule' }], unschedulable },
});
const CONTROL = tainted('c1', 'node-role.kubernetes.io/control-plane');
const CORDONED = tainted('w2', 'node.kubernetes.io/unschedulable', true);

void t.test('a new copy goes to a cordoned worker rather than to a board where the pod can never run', async (t) => {
  const shelf = await shelfOf(t, [CONTROL, boardWithDisk('w1'), CORDONED]);
  shelf.client.seed(pods, podOf(['one']));
  shelf.client.seed(persistentVolumeClaims, newClaim('one', '4Gi'));
  await shelf.settle();
  t.same(await shelf.copies('pvc-one'), ['w1 partial', 'w2 partial']);
});

void t.test(
  'a copy on a board where the pod cannot run moves to a worker, unless the owner has put it there',
  async (t) => {
    const record = mirrorRecord({ w1: 'fresh', c1: 'fresh' }, 'w1');
    const chosen = { ...record, copies: record.copies.map((copy) => ({ ...copy, isChosen: true as const })) };
    const cases: readonly [string, MirrorRecord, Node, string][] = [
      ['an open worker', record, boardWithDisk('w2'), 'w1 fresh,c1 fresh,w2 partial'],
      ['a cordoned worker', record, CORDONED, 'w1 fresh,c1 fresh'],
      ["the owner's choice", chosen, boardWithDisk('w2'), 'w1 fresh,c1 fresh'],
      [
        'a copy beside which it can run',
        mirrorRecord({ w1: 'fresh', w2: 'fresh' }, 'w1'),
        CORDONED,
        'w1 fresh,w2 fresh',
      ],
    ];
    for (const [what, given, worker, expected] of cases) {
      const shelf = await shelfOf(t, [CONTROL, boardWithDisk('w1'), worker]);
      shelf.client.seed(pods, podOf(['data'], { nodeName: 'w1' }));
      await shelf.settle();
      shelf.bind(given);
      await shelf.settle();
      t.equal((await shelf.copies())?.join(), expected, what);
    }
  },
);

void t.test('a pod that waits on a board without a copy is replaced', async (t) => {
  const shelf = await shelfOf(
    t,
    ['w1', 'w2', 'w3'].map((name) => boardWithDisk(name)),
  );
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true };
  for (const nodeName of ['w2', 'w3']) {
    const pod = podOf(['data'], { nodeName });
    const metadata = {
      namespace: 'home',
      name: nodeName,
      creationTimestamp: '2020-01-01T00:00:00Z',
      ownerReferences: [owner],
    };
    shelf.client.seed(pods, { ...pod, metadata: { ...metadata, uid: nodeName }, status: { phase: 'Pending' } });
  }
  shelf.bind(mirrorRecord({ w1: 'fresh', w2: 'fresh' }));
  await shelf.settle();
  const left = (await shelf.client.list(pods)).items.filter(
    ({ metadata }) => metadata?.deletionTimestamp === undefined,
  );
  t.same(
    left.map(({ metadata }) => metadata?.name),
    ['w2'],
  );
});

void t.test('a record from a restored store is left alone', async (t) => {
  const shelf = await shelfOf(t, [boardWithDisk('w2'), boardWithDisk('w3')]);
  const old = { ...mirrorRecord({ w1: 'fresh', w2: 'fresh' }, 'w1'), epoch: -1_000_000_000 };
  shelf.bind(old);
  await shelf.settle();
  t.same(await shelf.record(), old);
});

void t.test('a claim grows where both boards have room, and says so once its file system has', async (t) => {
  const shelf = await shelfOf(t, [boardWithDisk('w1'), boardWithDisk('w2', 3)]);
  const record = mirrorRecord({ w1: 'fresh', w2: 'fresh' });
  shelf.bind(record);
  const claim = async (): Promise<PersistentVolumeClaim> => shelf.client.get(persistentVolumeClaims, 'home', 'data');
  for (const storage of ['4Gi', '2Gi']) {
    const found = await claim();
    await shelf.client.update(persistentVolumeClaims, {
      ...found,
      spec: { ...found.spec, resources: { requests: { storage } } },
    });
    await shelf.settle();
  }
  t.same(await shelf.events('VolumeResizeFailed'), ['node "w2" has not enough free storage']);
  const status = async (): Promise<unknown> => {
    const { capacity, conditions = [] } = (await claim()).status ?? {};
    return [capacity?.['storage'], ...conditions.map(({ type }) => type)];
  };
  t.same(await status(), ['1Gi', 'FileSystemResizePending']);
  t.same((await claim()).status?.allocatedResources, { storage: '2Gi' });
  const volume = await shelf.client.get(persistentVolumes, '', 'v');
  await shelf.client.update(persistentVolumes, withRecord(volume, { ...record, bytes: 2 ** 31 }));
  await shelf.settle();
  t.same(await status(), ['2Gi']);
});

void t.test('the default class is local, and mirrored for as long as the setting says so', async (t) => {
  const cluster = startCluster(t, [createLocalStorage, createMirrorProvisioner, createDefaultClass]);
  const { client } = cluster;
  const chosen = async (): Promise<string | undefined> => {
    await cluster.settle();
    return defaultClassOf((await client.list(storageClasses)).items)?.metadata?.name;
  };
  t.equal(await chosen(), 'local');
  const metadata = { namespace: 'kube-system', name: 'bramble-network' };
  await client.create(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata,
    data: { defaultClass: 'mirrored' },
  });
  t.equal(await chosen(), 'mirrored');
  await client.delete(configMaps, metadata);
  t.equal(await chosen(), 'local');
});
