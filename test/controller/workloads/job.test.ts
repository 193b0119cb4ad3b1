import t from 'tap';
import type { Job, Pod } from '../../../src/api/objects.ts';
import { jobs, pods } from '../../../src/client/resources.ts';
import { createJobController } from '../../../src/controller/workloads/job.ts';
import { createTtlAfterFinishedController } from '../../../src/controller/workloads/ttl-after-finished.ts';
import { type FakeCluster, startCluster } from '../cluster.ts';
import { Empty } from '../../empty.ts';

const KEY = { namespace: 'ns', name: 'sum' };

function job(spec: Partial<Job['spec'] & object> = {}): Job {
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: KEY,
    spec: {
      completions: 3,
      parallelism: 2,
      backoffLimit: 2,
      selector: { matchLabels: { app: 'sum' } },
      template: {
        metadata: { labels: { app: 'sum' } },
        spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'one' }] },
      },
      ...spec,
    },
  };
}

/** Ends all pods that are at work, as the function says. Gives how many there were. */
async function endPods(
  cluster: FakeCluster,
  phaseOf: (pod: Pod) => 'Failed' | 'Succeeded',
  exitCode = 1,
): Promise<number> {
  const { client, clock } = cluster;
  const { items } = await client.list(pods);
  const running = items.filter(({ status, metadata }) => status?.phase === 'Pending' && !metadata?.deletionTimestamp);
  for (const pod of running) {
    const phase = phaseOf(pod);
    const finishedAt = new Date(clock.nowMs()).toISOString();
    const state = { terminated: { exitCode: phase === 'Failed' ? exitCode : 0, finishedAt } };
    const containerStatuses = [{ name: 'c', state, image: '', imageID: '', ready: false, restartCount: 0 }];
    await client.update(pods, { ...pod, status: { phase, containerStatuses } }, { subresource: 'status' });
  }
  await cluster.settle();
  return running.length;
}

async function endOf({ client }: FakeCluster): Promise<readonly string[]> {
  const { status } = await client.get(jobs, 'ns', 'sum');
  return (status?.conditions ?? []).map(({ type, reason }) => `${type} ${reason}`);
}

void t.test('a Job runs so many pods at a time until enough have succeeded, and counts each once', async (t) => {
  const cluster = startCluster(t, [createJobController]);
  await cluster.client.create(jobs, job());
  await cluster.settle();
  t.equal(await endPods(cluster, () => 'Succeeded'), 2);
  t.match((await cluster.client.get(jobs, 'ns', 'sum')).status, {
    succeeded: 2,
    active: 1,
    uncountedTerminatedPods: Empty,
  });
  t.equal(await endPods(cluster, () => 'Succeeded'), 1);
  t.same(await endOf(cluster), ['SuccessCriteriaMet CompletionsReached', 'Complete CompletionsReached']);
  const { items } = await cluster.client.list(pods);
  t.same(
    items.flatMap(({ metadata }) => metadata?.finalizers ?? []),
    [],
    'its pods may be deleted',
  );
});

void t.test('a Job gives up after so many failures, each later than the one before', async (t) => {
  const cluster = startCluster(t, [createJobController]);
  await cluster.client.create(jobs, job({ completions: 1, parallelism: 1 }));
  await cluster.settle();
  for (const waitMs of [10_000, 20_000]) {
    t.equal(await endPods(cluster, () => 'Failed'), 1);
    t.equal(await endPods(cluster, () => 'Failed'), 0, 'none is made at once');
    await cluster.clock.advance(waitMs);
    await cluster.settle();
  }
  t.equal(await endPods(cluster, () => 'Failed'), 1);
  t.same(await endOf(cluster), ['FailureTarget BackoffLimitExceeded', 'Failed BackoffLimitExceeded']);
  t.match((await cluster.client.get(jobs, 'ns', 'sum')).status, { failed: 3 });
});

void t.test('an Indexed Job fails by index, and succeeds by its policy', async (t) => {
  const cluster = startCluster(t, [createJobController]);
  const spec = { completionMode: 'Indexed', completions: 5, parallelism: 4, backoffLimitPerIndex: 0 } as const;
  const successPolicy = { rules: [{ succeededIndexes: '0,2-3', succeededCount: 2 }] };
  await cluster.client.create(jobs, job({ ...spec, successPolicy }));
  await cluster.settle();
  const indexOf = ({ metadata }: Pod): string => metadata?.labels?.['batch.kubernetes.io/job-completion-index'] ?? '';
  await endPods(cluster, (pod) => (indexOf(pod) === '1' ? 'Failed' : 'Succeeded'));
  t.match((await cluster.client.get(jobs, 'ns', 'sum')).status, { completedIndexes: '0,2,3', failedIndexes: '1' });
  t.same(await endOf(cluster), ['SuccessCriteriaMet SuccessPolicy', 'Complete SuccessPolicy']);
});

void t.test("a Job's failure policy ends it, or does not count the failure", async (t) => {
  const cluster = startCluster(t, [createJobController]);
  const rules = [
    { action: 'Ignore', onExitCodes: { operator: 'In', values: [7] } },
    { action: 'FailJob', onExitCodes: { operator: 'In', values: [42] } },
  ] as const;
  const spec = {
    completions: 1,
    parallelism: 1,
    backoffLimit: 0,
    podFailurePolicy: { rules: structuredClone(rules) as never },
  };
  await cluster.client.create(jobs, job(spec));
  await cluster.settle();
  await endPods(cluster, () => 'Failed', 7);
  await cluster.clock.advance(10_000);
  await cluster.settle();
  t.equal(await endPods(cluster, () => 'Failed', 42), 1, 'the first was ignored');
  t.same(await endOf(cluster), ['FailureTarget PodFailurePolicy', 'Failed PodFailurePolicy']);
});

void t.test('a suspended Job has no pods; a finished one goes after its time', async (t) => {
  const cluster = startCluster(t, [createJobController, createTtlAfterFinishedController]);
  const { client } = cluster;
  await client.create(jobs, job({ completions: 1, ttlSecondsAfterFinished: 60 }));
  await cluster.settle();
  await client.patch(jobs, KEY, { type: 'merge', body: { spec: { suspend: true } } });
  await cluster.settle();
  t.equal((await client.list(pods)).items.length, 0);
  t.same(await endOf(cluster), ['Suspended JobSuspended']);
  await client.patch(jobs, KEY, { type: 'merge', body: { spec: { suspend: false } } });
  await cluster.settle();
  t.equal(await endPods(cluster, () => 'Succeeded'), 1);
  t.equal((await endOf(cluster)).at(-1), 'Complete CompletionsReached');
  await cluster.clock.advance(61_000);
  await cluster.settle();
  t.match((await client.get(jobs, 'ns', 'sum')).metadata, { finalizers: ['foregroundDeletion'] });
});

void t.test('pods whose Job is gone are let go', async (t) => {
  const cluster = startCluster(t, [createJobController]);
  await cluster.client.create(jobs, job());
  await cluster.settle();
  await cluster.client.delete(jobs, KEY);
  await cluster.settle();
  const { items } = await cluster.client.list(pods);
  t.same([items.length, ...items.flatMap(({ metadata }) => metadata?.finalizers ?? [])], [2]);
});
