import { mkdir, readdir, readlink, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { conditionOf } from '../../src/api/condition.ts';
import type { PodStatus } from '../../src/api/objects.ts';
import { StatusError } from '../../src/api/status.ts';
import { nodes, pods } from '../../src/client/resources.ts';
import { exec } from '../../src/host/exec.ts';
import { mountTmpfs, unmountBelow } from '../../src/host/mount.ts';
import type { Thresholds } from '../../src/kubelet/eviction/thresholds.ts';
import { startBoard } from './fake-board.ts';

void t.test(
  'a container that crashes is held back for 10, 20, 40 s, and forgiven after ten quiet minutes',
  async (t) => {
    const board = await startBoard(t);
    await board.create('web');
    const crash = async (count: number): Promise<void> => {
      await board.until(`start ${count}`, () => board.launched.length === count);
      await board.untilRunning('web');
      board.launched.at(-1)?.finish(1);
    };
    const waitsFor = async (delay: string): Promise<void> =>
      board.until(`held back for ${delay}`, async () => {
        const state = (await board.get('web'))?.status?.containerStatuses?.[0]?.state;
        return state?.waiting?.message?.startsWith(`back-off ${delay} `) === true;
      });
    await crash(1);
    await crash(2); // the first time it is started at once
    for (const [delay, count] of [
      ['10s', 3],
      ['20s', 4],
      ['40s', 5],
    ] as const) {
      await waitsFor(delay);
      const began = board.clock.nowMs();
      await board.passUntil(`start ${count}`, () => board.launched.length === count);
      const waitedS = (board.clock.nowMs() - began) / 1000;
      t.ok(waitedS >= parseInt(delay, 10) - 1, `${delay}: not before its time (${waitedS} s)`);
      if (count < 5) await crash(count);
    }
    await board.untilRunning('web');
    await board.clock.advance(600_000);
    await board.pass(1);
    board.launched.at(-1)?.finish(1);
    await board.until('start 6', () => board.launched.length === 6);
    t.match((await board.get('web'))?.status?.phase, 'Running');
  },
);

void t.test('a deleted pod gets SIGTERM, its grace, SIGKILL; then its object goes', async (t) => {
  const board = await startBoard(t);
  await board.create('web');
  await board.untilRunning('web');
  const [process] = board.launched;
  if (process === undefined) throw new Error('nothing was launched');
  process.isStubborn = true;
  await board.client.delete(pods, { namespace: 'default', name: 'web' });
  await board.until('it is being stopped', () => board.runtime.calls.some((call) => call.startsWith('stopContainer')));
  await board.pass(29);
  t.equal(board.runtime.running().length, 1, 'within its grace');
  await board.pass(2);
  await board.until('gone', async () => (await board.get('web')) === undefined);
  t.equal(board.runtime.running().length, 0);
  t.same(await board.runtime.listSandboxes(new AbortController().signal), []);
  await board.until('told', async () => (await board.eventsOf('web')).includes('Killing'));
});

void t.test('a pod that is deleted while it starts has no start error', async (t) => {
  const board = await startBoard(t);
  const deleted = Promise.withResolvers<void>();
  board.runtime.onCall = async (name) => (name === 'startContainer' ? deleted.promise : undefined);
  await board.create('web');
  await board.until('it starts', () => board.runtime.calls.some((call) => call.startsWith('startContainer')));
  const [started] = await board.runtime.listContainers({});
  await board.client.delete(pods, { namespace: 'default', name: 'web' });
  await board.pass(1);
  deleted.resolve();
  await board.until('it runs or is ended', async () => {
    const status = await board.runtime.containerStatus(started?.id ?? '');
    return status.state !== 'created';
  });
  t.notMatch(await board.runtime.containerStatus(started?.id ?? ''), { reason: 'StartError' });
  await board.until('gone', async () => (await board.get('web')) === undefined);
});

void t.test('the status of a pod that ends goes on until it is gone', async (t) => {
  const board = await startBoard(t);
  const containers = [
    { name: 'main', image: 'img:1' },
    { name: 'quick', image: 'img:1' },
  ];
  await board.create('web', { containers });
  await board.untilRunning('web');
  const main = board.launched.find(({ name }) => name === 'main');
  if (main === undefined) throw new Error('main was not launched');
  main.isStubborn = true;
  await board.client.delete(pods, { namespace: 'default', name: 'web' });
  const status = async (): Promise<PodStatus> => (await board.get('web'))?.status ?? {};
  const stateOf = async (container: string): Promise<object> =>
    (await status()).containerStatuses?.find(({ name }) => name === container)?.state ?? {};
  await board.until('the one that has ended is shown so', async () => 'terminated' in (await stateOf('quick')));
  t.match(await stateOf('main'), { running: Object });
  const ready = (await status()).conditions?.find(({ type }) => type === 'Ready');
  t.match(ready, { status: 'False', reason: 'ContainersNotReady' });
  t.ok((await status()).podIP, 'it still has its address');
  main.finish(0);
  await board.until('gone', async () => (await board.get('web')) === undefined);
});

void t.test('sidecars end after the containers they serve', async (t) => {
  const board = await startBoard(t);
  const sidecar = { name: 'side', image: 'img:1', restartPolicy: 'Always' };
  await board.create('web', { initContainers: [sidecar] });
  await board.untilRunning('web');
  const main = board.launched.find(({ name }) => name === 'main');
  const side = board.launched.find(({ name }) => name === 'side');
  if (main === undefined || side === undefined) throw new Error('not all were launched');
  main.isStubborn = true;
  let sideEnded = false;
  void side.ended.then(() => {
    sideEnded = true;
    return undefined;
  });
  await board.client.delete(pods, { namespace: 'default', name: 'web' });
  await board.until('main is being stopped', () =>
    board.runtime.calls.some((call) => call.startsWith('stopContainer')),
  );
  await sleep(50);
  t.notOk(sideEnded, 'main still runs');
  main.finish(0);
  await board.until('gone', async () => (await board.get('web')) === undefined);
  t.ok(sideEnded);
});

void t.test('a pod that takes over a name starts when the one before it has ended', async (t) => {
  const board = await startBoard(t);
  await board.create('web');
  await board.untilRunning('web');
  const [first] = board.launched;
  if (first === undefined) throw new Error('nothing was launched');
  first.isStubborn = true;
  await board.client.delete(pods, { namespace: 'default', name: 'web' }, { gracePeriodSeconds: 0 });
  await board.create('web');
  await board.until('the old one is being stopped', () =>
    board.runtime.calls.some((call) => call.startsWith('stopContainer')),
  );
  await sleep(50);
  t.equal(board.launched.length, 1, 'never two of one name');
  first.finish(0);
  await board.until('the new one', () => board.launched.length === 2);
  await board.untilRunning('web');
});

void t.test('a pod that cannot be ended does not hold its name for ever', async (t) => {
  const board = await startBoard(t);
  await board.create('web');
  await board.untilRunning('web');
  board.runtime.stopContainer = async () => Promise.reject(new Error('its process hangs in the kernel'));
  await board.client.delete(pods, { namespace: 'default', name: 'web' }, { gracePeriodSeconds: 0 });
  await board.create('web');
  await board.pass(85);
  t.equal(board.launched.length, 1, 'within its grace and a minute');
  await board.passUntil('the new one', () => board.launched.length === 2);
  await board.untilRunning('web');
});

void t.test('a sandbox name that a pulled plug left reserved is freed', async (t) => {
  const board = await startBoard(t);
  let refusals = 1;
  board.runtime.onCall = (name) => {
    if (name !== 'runSandbox' || refusals === 0) return;
    refusals -= 1;
    const text =
      'rpc error: code = Unknown desc = failed to reserve sandbox name "x": name "x" is reserved for "0badc0de"';
    throw new StatusError('AlreadyExists', text);
  };
  await board.create('web');
  await board.untilRunning('web');
  t.ok(board.runtime.calls.includes('stopSandbox 0badc0de'));
});

void t.test('after a crash of everything below it the same pods run again', async (t) => {
  const board = await startBoard(t);
  await board.create('web');
  await board.untilRunning('web');
  await board.stop();
  await board.runtime.crash();
  await board.pass(1);
  board.start();
  await board.until('started again', () => board.launched.length === 2);
  await board.untilRunning('web');
  const [status] = (await board.get('web'))?.status?.containerStatuses ?? [];
  t.match(status, { restartCount: 1, lastState: { terminated: { exitCode: 137 } } });
  await board.until('told', async () => (await board.eventsOf('web')).includes('SandboxChanged'));
});

void t.test('a deadline ends a pod; a board without a network starts none', async (t) => {
  const board = await startBoard(t);
  await board.create('limited', { activeDeadlineSeconds: 5 });
  await board.untilRunning('limited');
  await board.passUntil('failed', async () => (await board.get('limited'))?.status?.phase === 'Failed');
  t.match((await board.get('limited'))?.status, {
    reason: 'DeadlineExceeded',
    message: 'Pod was active on the node longer than the specified deadline',
  });
  await board.until('stopped', () => board.runtime.running().length === 0);

  const why = { reason: 'NetworkPluginNotReady', message: 'cni plugin not initialized' };
  board.runtime.conditionsNow = [
    { type: 'RuntimeReady', status: true, reason: '', message: '' },
    { type: 'NetworkReady', status: false, ...why },
  ];
  await board.pass(6);
  const ready = async (): Promise<{ status?: string; message?: string } | undefined> =>
    (await board.client.get(nodes, '', 'w1')).status?.conditions?.find(({ type }) => type === 'Ready');
  await board.until('not ready', async () => (await ready())?.status === 'False');
  t.equal(
    (await ready())?.message,
    'container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:cni plugin not initialized',
  );
  await board.create('late');
  await board.until('told', async () => (await board.eventsOf('late')).includes('NetworkNotReady'));
});

void t.test('static pods run from files, with a mirror in the API', async (t) => {
  const board = await startBoard(t);
  const manifest = `apiVersion: v1
kind: Pod
metadata: { name: fixed, namespace: default }
spec:
  containers: [{ name: main, image: 'img:1' }]
`;
  const path = join(board.manifests, 'fixed.yaml');
  await writeFile(path, manifest);
  await board.until('it runs', () => board.launched.length === 1);
  await board.pass(8);
  await board.untilRunning('fixed-w1');
  const mirror = await board.get('fixed-w1');
  t.match(mirror?.metadata?.ownerReferences, [{ kind: 'Node', name: 'w1' }]);
  t.ok(mirror?.metadata?.annotations?.['kubernetes.io/config.mirror']);
  await rm(path);
  await board.until('stopped', () => board.runtime.running().length === 0);
  await board.pass(8);
  await board.until('its mirror is gone', async () => (await board.get('fixed-w1')) === undefined);
});

void t.test('static pods start while no API server answers', async (t) => {
  const board = await startBoard(t);
  await board.stop();
  board.client.onCall = () => {
    throw new StatusError('ServiceUnavailable', 'no API server answers');
  };
  const containers = [{ name: 'main', image: 'img:1' }];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'fixed' }, spec: { containers } };
  await writeFile(join(board.manifests, 'fixed.yaml'), JSON.stringify(pod));
  board.start();
  await board.until('it runs', () => board.runtime.running().length === 1);
  t.equal(board.launched.length, 1);
});

void t.test('static pods that run are no orphans before their files have been read', async (t) => {
  const board = await startBoard(t);
  const containers = [{ name: 'main', image: 'img:1' }];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'fixed' }, spec: { containers } };
  await writeFile(join(board.manifests, 'fixed.yaml'), JSON.stringify(pod));
  await board.until('it runs', () => board.runtime.running().length === 1);
  await board.stop();
  const slow = join(board.manifests, 'a-slow.yaml');
  await exec(['mkfifo', slow]); // whoever reads it waits until somebody writes
  board.start();
  await board.pass(20);
  t.equal(board.runtime.running().length, 1);
  await writeFile(slow, '');
  await rm(slow);
});

void t.test('what cannot be removed of one pod that is gone does not keep that of others', async (t) => {
  const board = await startBoard(t);
  const folder = dirname(board.manifests);
  const [stuck, other] = [join(folder, 'kubelet/pods/stuck/busy'), join(folder, 'logs/default_web_other')];
  await mkdir(stuck, { recursive: true });
  await mountTmpfs(stuck);
  t.teardown(async () => unmountBelow(folder));
  await mkdir(other, { recursive: true });
  await board.passUntil('removed', async () => (await stat(other).catch(() => undefined)) === undefined);
  t.ok(await stat(stuck));
});

void t.test('the link to a log stays while its container runs, though the log is away to be rotated', async (t) => {
  const board = await startBoard(t);
  await board.create('web');
  await board.untilRunning('web');
  const folder = join(dirname(board.manifests), 'containers');
  const links = async (): Promise<number> => (await readdir(folder)).length;
  await board.until('linked', async () => (await links()) === 1);
  await rm(await readlink(join(folder, (await readdir(folder))[0] ?? '')), { force: true });
  await board.pass(70);
  t.equal(await links(), 1);
  await board.client.delete(pods, { namespace: 'default', name: 'web' }, { gracePeriodSeconds: 1 });
  await board.passUntil('gone with its pod', async () => (await links()) === 0);
});

void t.test('a pod that does not fit fails and never starts', async (t) => {
  const board = await startBoard(t);
  const resources = { requests: { cpu: '4000' } };
  await board.create('huge', { containers: [{ name: 'main', image: 'img:1', resources }] });
  await board.until('failed', async () => (await board.get('huge'))?.status?.phase === 'Failed');
  t.match((await board.get('huge'))?.status, {
    reason: 'OutOfcpu',
    message: /^Pod was rejected: Node didn't have enough resource: cpu, requested: 4000000/,
  });
  await board.pass(2);
  t.notOk((await board.get('huge'))?.status?.containerStatuses, 'kubectl would show ContainerCreating');
  t.equal(board.launched.length, 0);
});

void t.test(
  'a label that the Node was given just before the pod counts; one that it lacks fails the pod',
  async (t) => {
    const board = await startBoard(t);
    await board.create('first');
    await board.untilRunning('first');
    const body = { metadata: { labels: { disk: 'ssd' } } };
    await board.client.patch(nodes, { namespace: '', name: 'w1' }, { type: 'merge', body });
    await board.create('fitting', { nodeSelector: { disk: 'ssd' } });
    await board.untilRunning('fitting');
    await board.create('strange', { nodeSelector: { disk: 'hdd' } });
    await board.until('failed', async () => (await board.get('strange'))?.status?.phase === 'Failed');
    t.match((await board.get('strange'))?.status, {
      reason: 'NodeAffinity',
      message: "Pod was rejected: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
    });
    t.equal(board.launched.length, 2);
  },
);

void t.test('a pod past its deadline is Failed when its containers have ended, not before', async (t) => {
  const board = await startBoard(t);
  await board.create('late', { activeDeadlineSeconds: 5 });
  await board.untilRunning('late');
  const [process] = board.launched;
  if (process === undefined) throw new Error('nothing was launched');
  process.isStubborn = true;
  const phase = async (): Promise<string | undefined> => (await board.get('late'))?.status?.phase;
  await board.passUntil('it is being stopped', () => board.runtime.calls.some((call) => call.startsWith('stop')));
  await board.pass(5);
  t.equal(await phase(), 'Running', 'a container still runs');
  const ready = (await board.get('late'))?.status?.conditions?.find(({ type }) => type === 'Ready');
  t.match(ready, { status: 'False', reason: 'PodFailed' }, 'but it is to get no more traffic');
  await board.passUntil('Failed', async () => (await phase()) === 'Failed');
  t.match((await board.get('late'))?.status, { reason: 'DeadlineExceeded' });
  t.equal(board.runtime.running().length, 0);
  t.ok((await board.eventsOf('late')).includes('DeadlineExceeded'));
});

void t.test('a pod that wants user namespaces or unsafe sysctls does not run without or with them', async (t) => {
  const board = await startBoard(t);
  await board.create('mapped', { hostUsers: false });
  await board.until('told of', async () => (await board.eventsOf('mapped')).includes('FailedCreatePodSandBox'));
  await board.create('unsafe', { securityContext: { sysctls: [{ name: 'net.core.somaxconn', value: '1' }] } });
  await board.until('refused', async () => (await board.get('unsafe'))?.status?.phase === 'Failed');
  t.match((await board.get('unsafe'))?.status, {
    reason: 'SysctlForbidden',
    message: 'Pod was rejected: forbidden sysctl: "net.core.somaxconn" not allowlisted',
  });
  t.equal(board.launched.length, 0);
});

void t.test('when the runtime is back, what it kept from starting starts at once', async (t) => {
  const board = await startBoard(t);
  await board.pass(1);
  const list = board.runtime.listSandboxes.bind(board.runtime);
  board.runtime.listSandboxes = async () => Promise.reject(new StatusError('ServiceUnavailable', 'no runtime'));
  await board.create('web');
  await board.pass(20); // tried after 1, 3, 7 and 15 s; the next time would be after 25
  t.equal(board.launched.length, 0);
  board.runtime.listSandboxes = list;
  await board.pass(2);
  await board.until('started', () => board.launched.length === 1);
});

void t.test('a readiness gate that its owner opens stays open, and lets the pod be ready', async (t) => {
  const board = await startBoard(t);
  const gate = 'example.com/gate';
  await board.create('web', { readinessGates: [{ conditionType: gate }] });
  await board.untilRunning('web');
  const statusOf = async (type: string): Promise<string | undefined> =>
    (await board.get('web'))?.status?.conditions?.find((one) => one.type === type)?.status;
  for (const status of ['False', 'True', 'False', 'True']) {
    const body = { status: { conditions: [{ type: gate, status }] } };
    const key = { namespace: 'default', name: 'web' };
    await board.client.patch(pods, key, { type: 'strategic', body }, { subresource: 'status' });
    await board.until(`ready: ${status}`, async () => (await statusOf('Ready')) === status);
    t.equal(await statusOf(gate), status);
  }
});

void t.test('images are tidied up only where their file system is watched', async (t) => {
  const looks = async (evictionHard: Thresholds): Promise<number> => {
    let count = 0;
    const board = await startBoard(t, evictionHard);
    board.images.filesystems = async () => {
      count += 1;
      return [{ mountpoint: '/', usedBytes: 0, usedInodes: 0 }];
    };
    // The eviction manager asks once, after it has read files, which takes real time.
    await board.passUntil('the file system of images is known', () => count > 0);
    const before = count;
    await board.clock.advance(300_000);
    return count - before;
  };
  t.equal(await looks({ 'nodefs.available': '0%' }), 0);
  t.ok((await looks({ 'imagefs.available': '0%' })) > 0);
});

void t.test('at a shutdown containers stop in order, and their pods stay for the next boot', async (t) => {
  const board = await startBoard(t);
  const container = (name: string) => ({ name, image: 'img:1' });
  await board.create('vital', { priority: 2_000_000_000, containers: [container('vital')] });
  await board.create('web', { initContainers: [{ ...container('side'), restartPolicy: 'Always' }] });
  await board.passUntil('all run', () => board.launched.length === 3);
  await board.untilRunning('web');
  const ended: string[] = [];
  for (const one of board.launched) void one.ended.then(() => ended.push(one.name));
  await board.stop();
  t.same(ended, [], 'a restart of the agent alone stops nothing');

  board.start();
  const main = board.launched.find(({ name }) => name === 'main');
  if (main !== undefined) main.isStubborn = true;
  await board.create('marker', { containers: [container('marker')] });
  await board.untilRunning('marker');
  board.isShuttingDown = true;
  const stopping = board.stop();
  const ready = async () => conditionOf(await board.client.get(nodes, '', 'w1'), 'Ready');
  await board.until('the Node says so', async () => (await ready())?.message === 'node is shutting down');
  t.same(ended, []);
  await board.passUntil('all have ended', () => ended.length === 3);
  await stopping;
  t.same([ended[0] === 'vital', ended.at(-1)], [false, 'vital']);

  board.isShuttingDown = false;
  board.start();
  await board.passUntil('all run again', () => board.launched.length === 8);
  t.equal((await board.get('web'))?.status?.reason, undefined);
});

void t.test('with a cloud controller, a new Node waits for it and keeps the addresses that it writes', async (t) => {
  const board = await startBoard(t);
  const key = { namespace: '', name: 'w1' };
  const node = async () => board.client.get(nodes, '', 'w1').catch(() => undefined);
  await board.until('registered', async () => (await node()) !== undefined);
  await board.stop();
  await board.client.delete(nodes, key);
  board.start({ hasCloudController: true, providerId: 'shelf://w1', statusReportMs: 0 });
  await board.until('registered anew', async () => (await node()) !== undefined);
  const taint = { key: 'node.cloudprovider.kubernetes.io/uninitialized', value: 'true', effect: 'NoSchedule' };
  t.same((await node())?.spec, { providerID: 'shelf://w1', taints: [taint] });
  t.equal((await node())?.metadata?.annotations?.['alpha.kubernetes.io/provided-node-ip'], '192.0.2.7');
  const addresses = [{ type: 'ExternalIP', address: '198.51.100.7' }];
  await board.client.patch(nodes, key, { type: 'merge', body: { status: { addresses } } }, { subresource: 'status' });
  const written = (await node())?.metadata?.resourceVersion;
  await board.passUntil('the next report', async () => (await node())?.metadata?.resourceVersion !== written);
  t.same((await node())?.status?.addresses, addresses);
});
