import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import type { Pod, TokenRequest } from '../../src/api/objects.ts';
import { StatusError } from '../../src/api/status.ts';
import { Autonomy } from '../../src/autonomy/autonomy.ts';
import { NeighbourLink } from '../../src/autonomy/neighbour-link.ts';
import type { ApiClient } from '../../src/client/api-client.ts';
import { createInformer } from '../../src/client/informer.ts';
import {
  configMaps,
  endpointSlices,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
  serviceAccountTokens,
} from '../../src/client/resources.ts';
import { type Authority, createAuthority } from '../../src/pki/pki.ts';
import { type Clock, systemClock } from '../../src/process/clock.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { runTogether } from '../../src/process/run-together.ts';
import { createFakeApiClient, type FakeApiClient } from '../fake/api-client.ts';
import { cutClient } from '../fake/cut-client.ts';
import { freePort } from '../fake/free-port.ts';
import { nodeIdentity } from './node-identity.ts';

/** Agents with real files and real TLS on loopback, whose time runs twenty times as fast. */
const SPEED = 20;
const clock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now() * SPEED,
  sleepMs: async (ms, signal) => systemClock.sleepMs(ms / SPEED, signal),
};
const ADDRESSES: Readonly<Record<string, string>> = { w1: '127.0.0.1', w2: '127.0.0.2' };
const authority = await createAuthority('cluster', Date.now());
t.setTimeout(240_000);

async function until(check: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await check())) await sleep(10);
}

async function identity(folder: string, name: string, by: Authority = authority, group = 'system:nodes') {
  return nodeIdentity(folder, { name, address: ADDRESSES[name] ?? '127.0.0.1', trusted: authority, by, group });
}

function podOf(name: string, nodeName: string, spec: Partial<Pod['spec']> = {}): Pod {
  const metadata = { namespace: 'ns', name, uid: `uid-${name}` };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: { nodeName, containers: [{ name: 'c', image: 'i' }], ...spec },
  };
}

async function startShelf(t: Test) {
  const [root, port, api] = [
    await mkdtemp(join(tmpdir(), 'bramble-autonomy-')),
    await freePort(),
    createFakeApiClient(),
  ];
  const stops: (() => Promise<void>)[] = [];
  t.teardown(async () => {
    for (const stop of stops) await stop();
    await rm(root, { recursive: true, force: true });
  });
  for (const [name, address] of Object.entries(ADDRESSES)) {
    const status = { addresses: [{ type: 'InternalIP', address }], conditions: [{ type: 'Ready', status: 'True' }] };
    api.seed(nodes, {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name },
      spec: { podCIDR: `10.244.${name[1]}.0/24` },
      status,
    });
  }
  const start = async (name: string, { isAway = false, savesSecrets = true, boundTo = name } = {}) => {
    const state = { isAway };
    const cut = cutClient(api, () => state.isAway);
    const create = async (_: unknown, request: TokenRequest) => ({ ...request, status: { token: 'the-token' } });
    const dataDir = join(root, name);
    const files = await identity(dataDir, name);
    const own = { nodeName: name, address: ADDRESSES[name] ?? '', port, files, dataDir, boundTo, savesSecrets };
    const autonomy = new Autonomy({ ...own, client: { ...cut, create } as ApiClient, clock, log });
    const ownPods = createInformer(autonomy.client, pods, { fieldSelector: `spec.nodeName=${name}`, clock, log });
    const ending = new AbortController();
    // Stands in for the renewals of the Lease.
    const renewing = setInterval(() => void autonomy.client.list(pods).catch(() => undefined), 50);
    const running = runTogether([autonomy, autonomy.informers, ownPods], ending.signal);
    const stop = async (): Promise<void> => {
      clearInterval(renewing);
      ending.abort();
      await running;
    };
    stops.push(stop);
    const saved = async (group: string) =>
      (await readdir(join(dataDir, 'saved')).catch(() => [])).filter((file) => file.startsWith(group));
    const names = (): unknown[] => ownPods.lister.list().map(({ metadata }) => metadata?.name);
    const token = async (): Promise<unknown> => {
      const request = { spec: { audiences: [], boundObjectRef: { uid: 'uid-web' } } } as unknown as TokenRequest;
      return (await autonomy.client.create(serviceAccountTokens, request, { subresource: 'token' })).status?.token;
    };
    return { autonomy, client: autonomy.client, ownPods, state, stop, saved, names, token, signal: ending.signal };
  };
  return { root, port, api, start };
}

/** A pod with a Secret, a ConfigMap that is not there, a claim on its board and one that could be anywhere; and a Job's pod. */
function seedHousehold(api: FakeApiClient): void {
  const envFrom = [{ secretRef: { name: 'password' } }, { configMapRef: { name: 'none', optional: true } }];
  const volumes = ['here', 'anywhere'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  api.seed(pods, podOf('web', 'w1', { containers: [{ name: 'c', image: 'i', envFrom }], volumes }));
  api.seed(pods, podOf('job', 'w1', { restartPolicy: 'OnFailure' }));
  api.seed(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'ns', name: 'password' },
    data: { word: 'c2VzYW1l' },
  });
  const term = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In' as const, values: ['w1'] }] };
  for (const { name } of volumes) {
    const claim = { metadata: { namespace: 'ns', name }, spec: { volumeName: name } };
    api.seed(persistentVolumeClaims, { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim });
    const spec = name === 'here' ? { nodeAffinity: { required: { nodeSelectorTerms: [term] } } } : {};
    api.seed(persistentVolumes, { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec });
  }
}

void t.test('a board starts from its disk without the API, whose word counts when it is back', async (t) => {
  const { api, start, root } = await startShelf(t);
  seedHousehold(api);
  const first = await start('w1');
  await until(async () => (await first.saved('object')).length === 6);
  await first.token();
  await first.stop();
  for (const file of await first.saved('')) {
    t.equal((await stat(join(root, 'w1/saved', file))).mode & 0o777, 0o600);
    t.notMatch(await readFile(join(root, 'w1/saved', file), 'latin1'), /c2VzYW1l|password|the-token/);
  }

  const second = await start('w1', { isAway: true });
  await second.ownPods.synced(second.signal);
  t.same(second.names(), ['web'], "a Job's pod waits for the API");
  t.same((await second.client.get(secrets, 'ns', 'password')).data, { word: 'c2VzYW1l' });
  await t.rejects(second.client.get(configMaps, 'ns', 'none'), /not found/);
  t.equal((await second.client.get(persistentVolumes, '', 'here')).metadata?.name, 'here');
  await t.rejects(second.client.get(persistentVolumes, '', 'anywhere'), StatusError, 'it may be mounted elsewhere');
  t.equal(await second.token(), 'the-token');

  await api.delete(pods, { namespace: 'ns', name: 'web' }, { gracePeriodSeconds: 0 });
  second.state.isAway = false;
  await second.ownPods.synced(second.signal, { fromApi: true });
  t.same(second.names(), ['job']);
  await until(async () => [...(await second.saved('object')), ...(await second.saved('token'))].length === 0);
});

void t.test('nothing is written for a restart, a heartbeat or the status of a pod', async (t) => {
  const { api, start, root } = await startShelf(t);
  seedHousehold(api);
  const first = await start('w1');
  await until(async () => (await first.saved('object')).length === 6);
  await first.stop();
  const contents = async () =>
    Promise.all((await first.saved('')).map(async (file) => readFile(join(root, 'w1/saved', file), 'base64')));
  const before = await contents();
  const second = await start('w1');
  const status = { subresource: 'status' };
  const beat = {
    status: { conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime: '2026-01-01T00:00:00Z' }] },
  };
  await api.patch(nodes, { namespace: '', name: 'w1' }, { type: 'merge', body: beat }, status);
  await api.patch(
    pods,
    { namespace: 'ns', name: 'web' },
    { type: 'merge', body: { status: { phase: 'Running' } } },
    status,
  );
  await until(() => second.ownPods.lister.get('ns', 'web')?.status?.phase === 'Running');
  await second.client.get(secrets, 'ns', 'password');
  await second.stop();
  t.same(await contents(), before);
});

void t.test(
  'Secrets and tokens leave the disk when they are not to be saved; files of another key are not used',
  async (t) => {
    const { api, start } = await startShelf(t);
    seedHousehold(api);
    const first = await start('w1');
    await until(async () => (await first.saved('object')).length === 6);
    await first.token();
    await first.stop();
    const other = await start('w1', { isAway: true, boundTo: 'another chip' });
    await t.rejects(other.client.get(secrets, 'ns', 'password'), /no answer/);
    await other.stop();

    const second = await start('w1', { savesSecrets: false });
    await until(async () => (await second.saved('object')).length === 5);
    await second.token();
    await second.stop();
    t.same(await second.saved('token'), []);
    const third = await start('w1', { isAway: true, savesSecrets: false });
    await t.rejects(third.client.get(secrets, 'ns', 'password'), /no answer/);
    t.equal(await third.token(), '', 'pods that need no Secret start all the same');
  },
);

void t.test('without the API, boards tell each other where their pods are now, and vouch for each other', async (t) => {
  const { api, start } = await startShelf(t);
  const endpoints = ['moved', 'sick', 'liar'].map((name, i) => ({
    addresses: [`10.244.2.${i + 2}`],
    nodeName: 'w2',
    targetRef: { kind: 'Pod', uid: `uid-${name}` },
  }));
  const metadata = { namespace: 'ns', name: 'web' };
  api.seed(endpointSlices, {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata,
    addressType: 'IPv4',
    endpoints,
  });
  for (const name of ['w1', 'w2']) {
    const board = await start(name);
    await board.autonomy.informers.synced(board.signal);
    await board.stop();
  }
  const [w1, w2] = [await start('w1', { isAway: true }), await start('w2', { isAway: true })];
  const running = (name: string, podIP: string, status: string): Pod => ({
    ...podOf(name, 'w2'),
    status: { phase: 'Running', podIP, conditions: [{ type: 'Ready', status }] },
  });
  w2.autonomy.reportFrom(() => [
    running('moved', '10.244.2.9', 'True'),
    running('sick', '10.244.2.3', 'False'),
    running('liar', '10.244.1.7', 'True'),
  ]);
  const ready = (): string | undefined =>
    w1.autonomy.endpointSlices.lister
      .get('ns', 'web')
      ?.endpoints?.flatMap((one) => (one.conditions?.ready === false ? [] : one.addresses))
      .join();
  await until(() => ready() === '10.244.2.9');
  await w2.autonomy.informers.synced(w2.signal);
  t.same(await w1.autonomy.witnesses.ask('w2', ['a'], true), ['a']);
  for (const board of [w1, w2]) board.state.isAway = false;
  await until(() => ready() === '10.244.2.2,10.244.2.3,10.244.2.4');
});

void t.test('saved pods do not start while another board has the API', async (t) => {
  const { api, start } = await startShelf(t);
  seedHousehold(api);
  const [first, other] = [await start('w1'), await start('w2')];
  await Promise.all([first.ownPods.synced(first.signal), first.autonomy.informers.synced(first.signal)]);
  await first.stop();
  const second = await start('w1', { isAway: true });
  await second.autonomy.informers.synced(second.signal);
  t.same(second.names(), [], 'the cluster replaces them');
  other.state.isAway = true;
  await second.ownPods.synced(second.signal);
  t.same(second.names(), ['web']);
});

void t.test('only boards of the cluster are answered, and only the board that was meant is believed', async (t) => {
  const { start, root, port } = await startShelf(t);
  await start('w2');
  const w2 = { name: 'w2', address: '127.0.0.2' };
  const link = async (folder: string, by?: Authority, group?: string): Promise<NeighbourLink> =>
    new NeighbourLink({
      address: '127.0.0.1',
      port,
      files: await identity(join(root, folder), 'w1', by, group),
      clock,
      log,
    });
  const board = await link('board');
  await until(async () => (await board.ask(w2, {}).catch(() => undefined)) !== undefined);
  await t.rejects(board.ask({ ...w2, name: 'w3' }, {}), /w3 does not answer/);
  await t.rejects(board.ask(w2, null), /w2 does not answer/);
  await t.rejects((await link('user', authority, 'people')).ask(w2, {}), /w2 does not answer/);
  await t.rejects((await link('stranger', await createAuthority('other', Date.now()))).ask(w2, {}));
});
