import type { ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import type { HttpApiClient } from '../../../src/client/http-api-client.ts';
import { leases } from '../../../src/client/resources.ts';
import { runTogether } from '../../../src/process/run-together.ts';
import { fakeBoards, readyNode } from '../../controller/fake-boards.ts';
import { until } from '../../controller/real-cluster.ts';
import { SCENES } from './controller-scenes.ts';
import { finalObjects } from './final-objects.ts';
import { Scene } from './scene.ts';
import {
  type Maker,
  openTwinCluster,
  startApiServer,
  startControllers,
  startScheduler,
  startStore,
  twin,
} from './twin-cluster.ts';

/**
 * kube-controller-manager, then ours, play the same scenes before one API server with simulated boards. What stands there in the
 * end is the same, field by field, but for times and ids; and ours changes nothing in what its twin has left.
 */

const LONG = { timeout: 900_000 };
t.setTimeout(LONG.timeout);
/** Objects that have not changed for so long are final. */
const STILL_MS = 5_000;
const AS_THEIRS_MS = 60_000;
/** Scenes at a time: most of each is waiting. */
const LANES = 8;

const program = twin('kube-controller-manager');
const skip = existsSync(program) ? false : `${program} is not there: see test/cli/twin/README.md`;
/** BRAMBLE_SCENES=paused,quota plays these only. */
const wanted = process.env['BRAMBLE_SCENES']?.split(',') ?? Object.keys(SCENES);

void t.test('controllers leave the same objects as kube-controller-manager', { ...LONG, skip }, async (t) => {
  const cluster = await openTwinCluster();
  t.teardown(async () => cluster.close());
  const port = await startApiServer(cluster, 'bramble', await startStore(cluster, 'bramble'));
  const client = await cluster.client(port);
  const isReady = async (): Promise<boolean> =>
    client.request('GET', '/readyz').then(
      () => true,
      () => false,
    );
  await until(isReady, 240_000);
  await startScheduler(cluster, 'bramble', port);
  const stop = new AbortController();
  const boards = withBoards(client, stop.signal);
  t.teardown(async () => {
    stop.abort();
    await boards.catch(() => undefined); // the API server may be gone before
  });

  const theirs = await play(client, 'upstream', await startControllers(cluster, 'upstream', port));
  const ended = new Set<string>();
  const mine = await startControllers(cluster, 'bramble', port);
  await inLanes(wanted, async (name) => {
    const scene = await playScene(client, 'bramble', name);
    const expected = theirs.get(name) ?? [];
    const endMs = performance.now() + AS_THEIRS_MS;
    let found = await finalObjects(client, scene.namespace);
    while (String(found) !== String(expected) && performance.now() < endMs) {
      await sleep(1_000);
      found = await finalObjects(client, scene.namespace);
    }
    t.same(found.map(parse), expected.map(parse), name);
    ended.add(name);
  });
  t.equal(mine.exitCode, null, 'they still run');
  for (const name of ended)
    t.same(
      await finalObjects(client, `upstream-${name}`),
      theirs.get(name),
      `${name}: what the twin has left is as it was`,
    );
});

function parse(text: string): unknown {
  return JSON.parse(text) as unknown;
}

/** Plays all scenes, ends the controllers, and gives what they left. */
async function play(
  client: HttpApiClient,
  maker: Maker,
  controllers: ChildProcess,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const left = new Map<string, readonly string[]>();
  await inLanes(wanted, async (name) => {
    const scene = await playScene(client, maker, name);
    left.set(name, await stillObjects(client, scene.namespace));
  });
  controllers.kill('SIGKILL');
  return left;
}

async function playScene(client: HttpApiClient, maker: Maker, name: string): Promise<Scene> {
  const scene = new Scene(client, `${maker}-${name}`);
  await scene.open();
  await SCENES[name]?.(scene);
  return scene;
}

async function stillObjects(client: HttpApiClient, namespace: string): Promise<readonly string[]> {
  let before = await finalObjects(client, namespace);
  for (;;) {
    await sleep(STILL_MS);
    const now = await finalObjects(client, namespace);
    if (String(now) === String(before)) return now;
    before = now;
  }
}

async function inLanes(names: readonly string[], act: (name: string) => Promise<void>): Promise<void> {
  const waiting = names.values();
  const lane = async (): Promise<void> => {
    for (const name of waiting) await act(name);
  };
  await Promise.all(Array.from({ length: LANES }, lane));
}

/** Two boards that run what is bound to them, and say so every ten seconds. */
async function withBoards(client: HttpApiClient, signal: AbortSignal): Promise<void> {
  const resources = { cpu: '4', memory: '4Gi', pods: '250' };
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'kube-node-lease' } };
  await client.request('POST', '/api/v1/namespaces', namespace).catch(() => undefined); // the server has made it
  const names = ['w1', 'w2'];
  for (const name of names) {
    const { status, ...node } = readyNode(name);
    const labels = { 'kubernetes.io/hostname': name };
    await client.request('POST', '/api/v1/nodes', { ...node, metadata: { name, labels } });
    const path = `/api/v1/nodes/${name}/status`;
    await client.request('PUT', path, {
      ...node,
      metadata: { name, labels },
      status: { ...status, capacity: resources, allocatable: resources },
    });
    const metadata = { name, namespace: 'kube-node-lease' };
    const kind = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' } as const;
    await client.create(leases, { ...kind, metadata, spec: lifeSign(name) });
  }
  const renew = async (): Promise<void> => {
    while (!signal.aborted) {
      await sleep(10_000, undefined, { signal }).catch(() => undefined);
      for (const name of names) {
        const key = { namespace: 'kube-node-lease', name };
        const body = { spec: lifeSign(name) };
        await client.patch(leases, key, { type: 'merge', body }, { signal }).catch(() => undefined); // the next one counts
      }
    }
  };
  const boards = fakeBoards(client, []);
  boards.exitCodeOf = (pod) => {
    const code = /^ends-(\d+)/.exec(pod.spec?.containers[0]?.image ?? '')?.[1];
    return code === undefined ? undefined : Number(code);
  };
  await runTogether([boards, { run: renew }], signal);
}

function lifeSign(name: string): object {
  return { holderIdentity: name, leaseDurationSeconds: 40, renewTime: new Date().toISOString().replace('Z', '000Z') };
}
