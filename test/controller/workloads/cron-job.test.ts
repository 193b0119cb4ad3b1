import t from 'tap';
import type { CronJob } from '../../../src/api/objects.ts';
import { cronJobs, jobs } from '../../../src/client/resources.ts';
import { createCronJobController } from '../../../src/controller/workloads/cron-job.ts';
import { planRun } from '../../../src/controller/workloads/cron-job-plan.ts';
import { type FakeCluster, startCluster } from '../cluster.ts';

const KEY = { namespace: 'ns', name: 'tick' };
const HOUR_MS = 3_600_000;

function cronJob(spec: Partial<CronJob['spec'] & object> = {}): CronJob {
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: KEY,
    spec: {
      schedule: '0 * * * *',
      concurrencyPolicy: 'Allow',
      successfulJobsHistoryLimit: 1,
      jobTemplate: {
        spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] } } },
      },
      ...spec,
    },
  };
}

/** Lets an hour pass, a minute at a time. */
async function anHour({ clock }: FakeCluster): Promise<void> {
  for (let minute = 0; minute < 60; minute += 1) await clock.advance(60_000);
}

async function finish({ client, clock }: FakeCluster): Promise<void> {
  for (const job of (await client.list(jobs)).items) {
    const now = new Date(clock.nowMs()).toISOString();
    const conditions = [{ type: 'Complete', status: 'True', lastTransitionTime: now }];
    if (job.status?.conditions === undefined)
      await client.update(
        jobs,
        { ...job, status: { conditions, completionTime: now, startTime: now } },
        { subresource: 'status' },
      );
  }
}

void t.test('a CronJob makes a Job each time, and keeps its history short', async (t) => {
  const cluster = startCluster(t, [createCronJobController]);
  const { client } = cluster;
  await client.create(cronJobs, cronJob());
  for (let hour = 0; hour < 3; hour += 1) {
    await anHour(cluster);
    const { status } = await client.get(cronJobs, 'ns', 'tick');
    t.equal(status?.active?.length, 1);
    await finish(cluster);
    await cluster.settle();
  }
  t.equal((await client.list(jobs)).items.length, 1);
  t.match((await client.get(cronJobs, 'ns', 'tick')).status, { active: undefined, lastSuccessfulTime: String });
});

for (const [policy, count] of [
  ['Allow', 2],
  ['Forbid', 1],
  ['Replace', 1],
] as const)
  void t.test(`a CronJob whose Job takes long: ${policy}`, async (t) => {
    const cluster = startCluster(t, [createCronJobController]);
    await cluster.client.create(cronJobs, cronJob({ concurrencyPolicy: policy }));
    await anHour(cluster);
    const [first] = (await cluster.client.list(jobs)).items;
    await anHour(cluster);
    const { items } = await cluster.client.list(jobs);
    t.equal(items.length, count);
    t.equal(
      items.some(({ metadata }) => metadata?.uid === first?.metadata?.uid),
      policy !== 'Replace',
    );
  });

void t.test('planRun() after a long sleep, or a clock that jumps, makes the last run only', (t) => {
  const createdMs = Date.parse('2026-01-01T00:30:00Z');
  const metadata = { ...KEY, creationTimestamp: '2026-01-01T00:30:00Z' };
  const planAfter = (hours: number, spec: Partial<CronJob['spec'] & object> = {}) =>
    planRun({ ...cronJob(spec), metadata }, [], createdMs + hours * HOUR_MS);
  const hourOf = (dueMs: number | undefined) =>
    dueMs === undefined ? undefined : new Date(dueMs).toISOString().slice(0, 13);
  t.equal(planAfter(0.25).dueMs, undefined);
  t.equal(hourOf(planAfter(5).dueMs), '2026-01-01T05');
  t.same(planAfter(5).notes, []);
  t.match(planAfter(2400).notes, [{ reason: 'TooManyMissedTimes' }]);
  t.equal(planAfter(5, { startingDeadlineSeconds: 600 }).dueMs, undefined, 'half an hour late is too late');
  // The minutes of one hour a year: between them, nearly no time matches.
  t.equal(hourOf(planAfter(2400, { schedule: '* 3 2 1 *' }).dueMs), '2026-01-02T03');
  t.equal(planAfter(-24 * 365).dueMs, undefined, 'a clock that is behind');
  t.match(planAfter(5, { timeZone: 'Mars/Olympus' }).notes, [{ reason: 'UnknownTimeZone' }]);
  t.end();
});
