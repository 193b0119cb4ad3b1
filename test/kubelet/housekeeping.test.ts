import { writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Pod } from '../../src/api/objects.ts';
import type { RuntimeContainer } from '../../src/host/cri/cri.ts';
import { silentLog } from '../../src/process/log.ts';
import { findGarbage, removeGarbage } from '../../src/kubelet/container/container-garbage.ts';
import { rotateIfLarge, runLogRotation } from '../../src/kubelet/container/container-logs.ts';
import { tailLog } from '../../src/kubelet/container/log-tail.ts';
import { planMirrors } from '../../src/kubelet/mirror-pods.ts';
import { mirrorOf } from '../../src/kubelet/pod-identity.ts';
import { staticPod } from '../../src/kubelet/static-pod.ts';
import { runStaticPods } from '../../src/kubelet/static-pods.ts';
import { createFakeClock } from '../fake/clock.ts';
import { FakeRuntime } from '../fake/cri.ts';
import { manualProcesses } from '../fake/cri-process.ts';
import { made, sandboxOf } from './runtime-state.ts';
import { Empty } from '../empty.ts';

const { signal } = new AbortController();

void t.test('findGarbage() keeps the newest of each name, and everything that is not dead', (t) => {
  const of = (
    name: string,
    state: 'running' | 'exited',
    attempt: number,
    uid = 'u1',
    sandboxId = 's0',
  ): RuntimeContainer => ({
    ...made(name, state, { attempt }),
    id: `${uid}/${name}-${attempt}`,
    labels: { 'io.kubernetes.pod.uid': uid },
    sandboxId,
  });
  const containers = [
    of('a', 'exited', 0),
    of('a', 'exited', 1),
    of('a', 'running', 2),
    of('b', 'exited', 0),
    of('x', 'exited', 0, 'gone', 's9'),
  ];
  const metadata = { name: 'web', namespace: 'ns1', uid: 'u1', attempt: 1 };
  const sandboxes = [
    sandboxOf({ id: 's0', state: 'notready' }),
    sandboxOf({ id: 's1', metadata }),
    sandboxOf({ id: 's2', state: 'notready', metadata: { ...metadata, uid: 'u2' } }),
    sandboxOf({ id: 's9', state: 'notready', metadata: { ...metadata, uid: 'gone' } }),
  ];
  const { containerIds, sandboxIds } = findGarbage(sandboxes, containers, (uid) => uid === 'gone');
  t.same(containerIds, ['u1/a-0', 'gone/x-0'], 'a-1 is what --previous shows');
  t.same(sandboxIds, ['s9'], 's0 still holds containers, s2 is the newest of its pod');
  t.end();
});

void t.test('removeGarbage() takes logs and last words along', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-garbage-'));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  const logPath = join(folder, '1.log');
  for (const name of ['1.log', '1.log.20260101-000000.gz', '10.log']) await writeFile(join(folder, name), 'x');
  await mkdir(join(folder, 'containers/main'), { recursive: true });
  const hostPath = join(folder, 'containers/main/0123abcd');
  await writeFile(hostPath, 'x');
  const runtime = new FakeRuntime(createFakeClock(), manualProcesses().launch);
  const annotations = { 'io.kubernetes.container.terminationMessagePath': '/dev/termination-log' };
  const mounts = [{ containerPath: '/dev/termination-log', hostPath }];
  runtime.containerStatus = async () => ({ ...made('main', 'exited'), logPath, annotations, mounts });
  t.equal(await removeGarbage(runtime, { containerIds: ['c1'], sandboxIds: [] }, signal), 0);
  t.same((await readdir(folder)).toSorted(), ['10.log', 'containers']);
  t.same(await readdir(join(folder, 'containers/main')), []);
});

void t.test('rotateIfLarge() puts a large log aside and keeps a bounded number', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-logs-'));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, '0.log');
  const clock = createFakeClock(Date.UTC(2026, 0, 1));
  const runtime = new FakeRuntime(clock, manualProcesses().launch);
  runtime.reopenContainerLog = async () => writeFile(path, '');
  const options = { runtime, clock, sizeMax: 10, filesMax: 3 };
  await writeFile(path, 'short');
  await rotateIfLarge(options, 'c', path, signal);
  t.same(await readdir(folder), ['0.log']);
  for (let i = 0; i < 4; i += 1) {
    await writeFile(path, `a long line ${i}`);
    await rotateIfLarge(options, 'c', path, signal);
    await clock.advance(1000);
  }
  t.same((await readdir(folder)).toSorted(), ['0.log', '0.log.20260101-000002.gz', '0.log.20260101-000003']);
  t.equal(await readFile(join(folder, '0.log.20260101-000003'), 'utf8'), 'a long line 3');
});

void t.test('runLogRotation() finds the logs of running containers without asking the runtime for each', async (t) => {
  const podLogsDir = await mkdtemp(join(tmpdir(), 'bramble-logs-'));
  t.teardown(() => rm(podLogsDir, { recursive: true, force: true }));
  const folder = join(podLogsDir, 'ns1_web_u1/main');
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, '2.log'), 'a long line');
  const clock = createFakeClock();
  const runtime = new FakeRuntime(clock, manualProcesses().launch);
  const labels = {
    'io.kubernetes.pod.name': 'web',
    'io.kubernetes.pod.namespace': 'ns1',
    'io.kubernetes.pod.uid': 'u1',
  };
  runtime.listContainers = async () => [{ ...made('main', 'running', { attempt: 2 }), labels, sandboxId: 's' }];
  runtime.reopenContainerLog = async () => writeFile(join(folder, '2.log'), '');
  const stop = new AbortController();
  const options = { runtime, clock, log: silentLog, podLogsDir, sizeMax: 10, filesMax: 3 };
  const running = runLogRotation(options, stop.signal);
  await clock.untilAsleep();
  await clock.advance(10_000);
  await clock.untilAsleep();
  t.same((await readdir(folder)).toSorted(), ['2.log', '2.log.20260101-000010']);
  stop.abort();
  await running;
});

void t.test('tailLog() gives the last lines without their prefix', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-logs-'));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, '0.log');
  const time = '2026-01-01T00:00:00.000000000Z';
  await writeFile(path, `${time} stdout F one\n${time} stderr P tw\n${time} stderr F o\n`);
  t.equal(await tailLog(path, 80, 2048), 'one\ntwo\n');
  t.equal(await tailLog(path, 80, 4), 'two\n');
  t.equal(await tailLog(join(folder, 'none'), 80, 2048), '');
});

void t.test('staticPod() names and marks the pod of a file; planMirrors() shows each once', (t) => {
  const text = 'kind: Pod\nmetadata: { name: web }\nspec: { containers: [{ name: a, image: b }] }\n';
  const pod = staticPod(text, '/m/web.yaml', 'w1');
  t.match(pod.metadata, {
    name: 'web-w1',
    namespace: 'default',
    annotations: { 'kubernetes.io/config.source': 'file' },
  });
  t.equal(staticPod(text, '/m/web.yaml', 'w1').metadata?.uid, pod.metadata?.uid, 'the same file, the same uid');
  t.not(staticPod(`${text}\n`, '/m/web.yaml', 'w1').metadata?.uid, pod.metadata?.uid);
  t.throws(() => staticPod('kind: Service', '/m/x', 'w1'), /"\/m\/x" holds no Pod/);
  const mirror = mirrorOf(pod);
  t.same(planMirrors([pod], [mirror]), { create: [], remove: [] });
  t.same(planMirrors([pod], []).create.length, 1);
  t.same(planMirrors([], [mirror]).remove.length, 1);
  const changed = staticPod(`${text}\n`, '/m/web.yaml', 'w1');
  t.match(planMirrors([changed], [mirror]), { create: Empty, remove: [Object] }, 'first the old one must go');
  t.end();
});

void t.test('staticPod() gives a pod what the API server gives others, and refuses what it refuses', (t) => {
  const manifest = (port: string): string =>
    `kind: Pod\nmetadata: { name: web }\nspec: { containers: [{ name: a, image: b, ports: [{ containerPort: ${port} }] }] }`;
  t.match(staticPod(manifest('8080'), '/m/web.yaml', 'w1').spec, {
    restartPolicy: 'Always',
    containers: [{ imagePullPolicy: 'Always', ports: [{ containerPort: 8080, protocol: 'TCP' }] }],
  });
  t.throws(() => staticPod(manifest('"8080"'), '/m/web.yaml', 'w1'), /containerPort of type int32/);
  t.throws(
    () => staticPod(manifest('99999'), '/m/web.yaml', 'w1'),
    /"\/m\/web.yaml" holds a Pod that is not valid: spec.containers\[0\].ports\[0\].containerPort: Invalid value: 99999/,
  );
  t.end();
});

// kubernetes#136962: two files of one pod made the API write a mirror pod for ever.
void t.test('runStaticPods() runs one pod of a name, the manifest and not its copies, and says so once', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-static-'));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  const manifest = (image: string): string =>
    `kind: Pod\nmetadata: { name: edge }\nspec: { containers: [{ name: a, image: ${image} }] }`;
  await writeFile(join(folder, 'edge-2026.yaml'), manifest('older:1'));
  await writeFile(join(folder, 'edge.bak'), manifest('old:1'));
  await writeFile(join(folder, 'edge.yaml'), Buffer.from(`\ufeff${manifest('new:1')}`, 'utf16le'));
  await writeFile(join(folder, 'umlaut.yaml'), Buffer.from('# gr\u00fcn\nkind: Pod', 'latin1'));
  const clock = createFakeClock();
  const stop = new AbortController();
  const found: (readonly Pod[])[] = [];
  const problems: unknown[] = [];
  const log = { ...silentLog, warn: (_: string, fields?: object) => problems.push(fields) };
  const onPods = (pods: readonly Pod[]): unknown => found.push(pods);
  const running = runStaticPods({ folder, nodeName: 'w1', clock, log, onPods }, stop.signal);
  await clock.untilAsleep();
  for (let looks = 0; looks < 3; looks += 1) {
    await clock.advance(20_000);
    await clock.untilAsleep();
  }
  stop.abort();
  await running;
  t.same(
    found.map((pods) => pods.map(({ spec }) => spec?.containers[0]?.image)),
    [['new:1']],
  );
  t.match(problems, [
    { problem: /umlaut.yaml" cannot be read: line 1 is not UTF-8: save the file as UTF-8/ },
    { problem: /edge-2026.yaml" holds the same pod as edge.yaml, which runs/ },
    { problem: /edge.bak" holds the same pod as edge.yaml/ },
  ]);
});

void t.test('runStaticPods() sees a file that comes while it reads the others', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-static-'));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  const stop = new AbortController();
  const seen: number[] = [];
  const onPods = (found: readonly unknown[]): void => {
    seen.push(found.length);
    const pod = 'kind: Pod\nmetadata: { name: web }\nspec: { containers: [{ name: a, image: b }] }\n';
    if (seen.length === 1) writeFileSync(join(folder, 'web.yaml'), pod);
    else stop.abort();
  };
  const running = runStaticPods(
    { folder, nodeName: 'w1', clock: createFakeClock(), log: silentLog, onPods },
    stop.signal,
  );
  const late = setTimeout(() => stop.abort(), 3000);
  await running;
  clearTimeout(late);
  t.same(seen, [0, 1], 'and does not wait for the next look');
});
