import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import type { PersistentVolume } from '../../src/api/objects.ts';
import { copySchedule } from '../../src/api/volume-copies.ts';
import { pods } from '../../src/client/resources.ts';
import type { ExecSyncResult, RuntimeContainer } from '../../src/host/cri/cri.ts';
import { Doorbell } from '../../src/process/doorbell.ts';
import { silentLog } from '../../src/process/log.ts';
import { CopyReports, copyTimes, markCopied } from '../../src/provisioner/copy-marks.ts';
import { type CopyOptions, runCopies } from '../../src/provisioner/copy-volumes.ts';
import { MirroredVolumes } from '../../src/provisioner/mirrored-volumes.ts';
import { CopyError } from '../../src/provisioner/restic.ts';
import { FakeApiClient } from '../fake/api-client.ts';
import { createFakeClock } from '../fake/clock.ts';
import { volumeOf } from '../fake/storage-objects.ts';
import { until } from './loopback-shelf.ts';

const HOUR_MS = 3_600_000;
const NIGHT_MS = copySchedule('nightly', 'home_data', 'Local').next(Date.now()) ?? 0;

/** A volume of the claim `data` with its folder, made an hour before its first night. */
async function makeVolume(t: Test, namespace: string, annotations: Record<string, string>): Promise<PersistentVolume> {
  const root = await mkdtemp(join(tmpdir(), 'bramble-due-'));
  t.teardown(async () => rm(root, { recursive: true }));
  for (const folder of [`${namespace}_data`, '.owners']) await mkdir(join(root, folder));
  await writeFile(join(root, '.owners', `${namespace}_data`), namespace);
  const creationTimestamp = new Date(NIGHT_MS - HOUR_MS).toISOString();
  const spec = { local: { path: join(root, `${namespace}_data`) }, claimRef: { namespace, name: 'data' } };
  return volumeOf({ name: namespace, creationTimestamp, annotations }, spec);
}

/** Copies from 45 s before the night on. No place takes them, so that a try costs no restic. */
function startCopies(t: Test, volumes: readonly PersistentVolume[], more: Partial<CopyOptions> = {}) {
  const clock = createFakeClock(NIGHT_MS - 45_000);
  const events: string[] = [];
  const reports = new CopyReports();
  const stop = new AbortController();
  const running = runCopies(
    {
      client: new FakeApiClient(() => new Date()),
      nodeName: 'w1',
      runtime: { listContainers: async () => [], execSync: async () => Promise.reject(new Error('no containers')) },
      clock,
      log: silentLog,
      recorder: {
        record: ({ namespace }, _type, reason, message) => void events.push(`${namespace} ${reason}: ${message}`),
        run: async () => undefined,
      },
      volumes: () => volumes,
      reports,
      mirrored: new MirroredVolumes({ client: new FakeApiClient(() => new Date()), nodeName: 'w1', clock }),
      open: async () => Promise.reject(new CopyError('no place')),
      asked: new Doorbell(),
      onReport: async () => undefined,
      ...more,
    },
    stop.signal,
  );
  t.teardown(async () => {
    stop.abort();
    await running;
  });
  const pass = async (ms: number): Promise<void> => {
    await clock.untilAsleep();
    await clock.advance(ms);
    await clock.untilAsleep();
  };
  const passUntil = async (count: number, ms: number): Promise<unknown> =>
    until(async () => (events.length >= count ? true : pass(ms).then(() => undefined)));
  return { events, reports, clock, pass, passUntil };
}

void t.test('runCopies() tries when the night comes, reports a failure, and tries again after an hour', async (t) => {
  const volume = await makeVolume(t, 'home', { 'bramble/copy': 'nightly' });
  const { events, reports, clock, pass, passUntil } = startCopies(t, [volume]);
  await pass(30_000);
  t.same(events, [], 'not 15 s before its time');
  await passUntil(1, 30_000);
  t.same(events, ['home CopyFailed: no place']);
  await until(async () => (await new CopyReports().read(volume)).failure);
  t.equal((await reports.read(volume)).failure, 'no place', 'in memory, and on the disk for the next start');
  await passUntil(2, 10 * 60_000);
  t.ok(clock.nowMs() >= NIGHT_MS + HOUR_MS);
});

void t.test('runCopies() answers a request once, whatever the clock of the asker said', async (t) => {
  const volume = await makeVolume(t, 'home', { 'bramble/copy-asked': '2999-01-01T00:00:00Z' });
  const reports = new CopyReports();
  await reports.write(volume, { asked: '2999-01-01T00:00:00Z', id: '3f2a' });
  const late = await makeVolume(t, 'late', { 'bramble/copy-asked': '2001-01-01T00:00:00Z' });
  await reports.write(late, { asked: '2000-01-01T00:00:00Z', id: '3f2a' });
  await markCopied(late, '3f2a', NIGHT_MS - 60_000);
  const { events, pass, passUntil } = startCopies(t, [volume, late], { reports });
  await passUntil(1, 30_000);
  for (let look = 0; look < 3; look += 1) await pass(30_000);
  t.same(events, ['late CopyFailed: no place']);
});

void t.test('copyTimes() takes no mark of an earlier claim of the same name', async (t) => {
  const volume = await makeVolume(t, 'home', {});
  await markCopied(volume, '3f2a', NIGHT_MS - 2 * HOUR_MS);
  t.same(await copyTimes([volume], NIGHT_MS), {});
  await markCopied(volume, '3f2a', NIGHT_MS);
  t.same(await copyTimes([volume], NIGHT_MS), { home_data: new Date(NIGHT_MS).toISOString() });
});

void t.test('runCopies() goes on with other namespaces while the command of a pod hangs', async (t) => {
  const asked = { 'bramble/copy-asked': 'now' };
  const volumes = [await makeVolume(t, 'slow', asked), await makeVolume(t, 'home', asked)];
  const client = new FakeApiClient(() => new Date());
  const metadata = { namespace: 'slow', name: 'db', annotations: { 'bramble/copy-before': 'sleep 9999' } };
  const spec = {
    nodeName: 'w1',
    containers: [{ name: 'a' }],
    volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }],
  };
  client.seed(pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec });
  const hanging = Promise.withResolvers<ExecSyncResult>();
  const runtime = {
    listContainers: async () => [{ id: 'a', name: 'a', state: 'running' } as RuntimeContainer],
    execSync: async () => hanging.promise,
  };
  const open: CopyOptions['open'] = async (volume) =>
    volume === 'slow'
      ? [{ url: '', password: '', environment: {}, flags: [] }]
      : Promise.reject(new CopyError('no place'));
  const { events, passUntil } = startCopies(t, volumes, { client, runtime, open });
  await passUntil(1, 30_000);
  t.same(events, ['home CopyFailed: no place']);
  hanging.resolve({ exitCode: 1, stdout: Buffer.alloc(0), stderr: Buffer.from('wrong password') });
  await passUntil(2, 0);
  t.match(events[1], /^slow CopyFailed: bramble\/copy-before .*wrong password/);
});
