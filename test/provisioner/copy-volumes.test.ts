import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { copySchedule } from '../../src/api/volume-copies.ts';
import { secrets } from '../../src/client/resources.ts';
import { Doorbell } from '../../src/process/doorbell.ts';
import { silentLog } from '../../src/process/log.ts';
import { type CopyOptions, copyTimes, fillFrom, runCopies } from '../../src/provisioner/copy-volumes.ts';
import { FakeApiClient } from '../fake/api-client.ts';
import { createFakeClock } from '../fake/clock.ts';
import { startS3Bucket } from '../fake/s3-server.ts';
import { volumeOf } from '../fake/storage-objects.ts';

// The real restic, against a bucket on loopback.
void t.test('a volume is copied to an S3 bucket when its night comes, and another begins with the copy', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-bucket-'));
  const bucket = await startS3Bucket('KEY');
  const stop = new AbortController();
  t.teardown(async () => {
    stop.abort();
    bucket.close();
    await rm(folder, { recursive: true, force: true });
  });
  const client = new FakeApiClient(() => new Date());
  const settings = {
    repository: bucket.url,
    password: 'secret',
    AWS_ACCESS_KEY_ID: 'KEY',
    AWS_SECRET_ACCESS_KEY: 'of the key',
  };
  await client.create(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'kube-system', name: 'bramble-copies' },
    data: Object.fromEntries(Object.entries(settings).map(([name, text]) => [name, btoa(text)])),
  });
  const path = join(folder, 'default_photos');
  await mkdir(path);
  await writeFile(join(path, 'letter'), 'dear');

  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  const nightMs = copySchedule('nightly', 'default_photos', timeZone).next(Date.now()) ?? 0;
  const clock = createFakeClock(nightMs - 45_000);
  const events: string[] = [];
  const claimRef = { namespace: 'default', name: 'photos' };
  const creationTimestamp = new Date(nightMs - 3_600_000).toISOString();
  const volume = volumeOf(
    { name: 'v', creationTimestamp, annotations: { 'bramble/copy': 'nightly' } },
    { local: { path }, claimRef },
  );
  const none = join(folder, 'none');
  const options: CopyOptions = {
    client,
    nodeName: 'w1',
    identity: { certFile: none, keyFile: none, caFile: none },
    runDir: folder,
    runtime: { listContainers: async () => [], execSync: async () => Promise.reject(new Error('no containers')) },
    clock,
    log: silentLog,
    recorder: {
      record: (_about, _type, reason, message) => void events.push(`${reason}: ${message}`),
      run: async () => undefined,
    },
    volumes: () => [volume],
    asked: new Doorbell(),
    onCopied: async () => undefined,
  };
  const running = runCopies(options, stop.signal);
  for (const secondsLeft of [45, 15]) {
    await clock.untilAsleep();
    t.same([events, bucket.objects.size], [[], 0], `not ${secondsLeft} s before its time`);
    await clock.advance(30_000);
  }
  while (events.length === 0) await new Promise((resolve) => setTimeout(resolve, 50));
  t.match(events[0], /^Copied: copied as photos@[0-9a-f]{8} to s3:.*, and checked$/);
  t.ok(bucket.objects.has('default_photos/config'));
  t.same(
    await copyTimes([volume]),
    { default_photos: new Date(nightMs + 15_000).toISOString() },
    'as old as its start',
  );
  stop.abort();
  await running;

  const { signal } = new AbortController();
  const begun = volumeOf({ name: 'w', annotations: { 'bramble/copy-from': 'photos' } }, { claimRef });
  const place = await fillFrom(options, begun, join(folder, 'back'), signal);
  t.equal(await readFile(join(place, 'letter'), 'utf8'), 'dear');
});
