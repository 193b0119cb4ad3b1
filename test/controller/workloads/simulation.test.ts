import t from 'tap';
import type { Deployment, Pod } from '../../../src/api/objects.ts';
import { isPodActive, isPodReady } from '../../../src/api/pod-facts.ts';
import { ignoring } from '../../../src/api/status.ts';
import { deployments, pods, replicaSets } from '../../../src/client/resources.ts';
import { createDeploymentController } from '../../../src/controller/workloads/deployment.ts';
import { createReplicaSetController } from '../../../src/controller/workloads/replica-set.ts';
import type { FakeApiClient } from '../../fake/api-client.ts';
import { Random } from '../../sim/raft/random.ts';
import { type FakeCluster, startCluster } from '../cluster.ts';
import { Faults } from '../faults.ts';

/**
 * Rollouts under one seed: templates change at any moment, pods get ready and end in their time, caches of single kinds
 * stand still, watches break and history is lost, requests fail with and without effect. Never may fewer pods be ready, or
 * more be asked for, than the Deployment allows; once the faults stop, its last template is what runs.
 */
const SEEDS = 8;
const STEPS = 150;
const REPLICAS = 6;
const SURGE = 2;
const UNAVAILABLE = 1;
const KEY = { namespace: 'ns', name: 'web' };

t.setTimeout(120_000);

function template(image: string) {
  return { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'c', image }] } };
}

const WEB: Deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: KEY,
  spec: {
    replicas: REPLICAS,
    progressDeadlineSeconds: 600,
    revisionHistoryLimit: 2,
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: SURGE, maxUnavailable: UNAVAILABLE } },
    selector: { matchLabels: { app: 'web' } },
    template: template('i0'),
  },
};

/** Scheduler and kubelet: binds and starts a pod, or ends one that was deleted. */
async function serve(client: FakeApiClient, pod: Pod, nowMs: number): Promise<void> {
  const key = { namespace: 'ns', name: pod.metadata?.name ?? '' };
  if (pod.metadata?.deletionTimestamp !== undefined) await client.delete(pods, key, { gracePeriodSeconds: 0 });
  else if (!isPodReady(pod)) {
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: new Date(nowMs).toISOString() }];
    const status: Pod['status'] = { phase: 'Running', conditions };
    const bound = await client.update(pods, { ...pod, spec: { containers: [], ...pod.spec, nodeName: 'w1' } });
    await client.update(pods, { ...bound, status }, { subresource: 'status' });
  }
}

/** Does so with all pods, or with some. */
async function serveAll({ client, clock }: FakeCluster, isNext: () => boolean = () => true): Promise<void> {
  for (const pod of (await client.list(pods)).items)
    if (isNext()) await serve(client, pod, clock.nowMs()).catch(ignoring('NotFound', 'Conflict')); // it has changed since
}

for (let seed = 1; seed <= SEEDS; seed += 1)
  void t.test(`seed ${seed}: rollouts keep to their bounds, and come to their end`, async (t) => {
    const cluster = startCluster(t, [createDeploymentController, createReplicaSetController]);
    const { client, clock } = cluster;
    const random = new Random(seed);
    const faults = new Faults(client, random);
    const untilDone = async (rounds: number): Promise<void> => {
      for (let i = 0; i < rounds; i += 1) {
        await clock.advance(5_000);
        await serveAll(cluster);
      }
    };
    await client.create(deployments, WEB);
    await untilDone(5);

    let [image, fewest, most] = ['i0', REPLICAS, 0];
    faults.isOn = true;
    for (let step = 0; step < STEPS; step += 1) {
      const dice = random.below(100);
      if (dice < 10) {
        image = `i${random.below(4)}`;
        const body = { spec: { template: template(image) } };
        await faults.without(async () => client.patch(deployments, KEY, { type: 'merge', body }));
      } else if (dice < 50) await faults.without(async () => serveAll(cluster, () => random.oneIn(3)));
      else if (dice < 60) {
        faults.hold(random.pick([pods, replicaSets, deployments])?.plural ?? '');
        client.endWatches();
      } else if (dice < 75) faults.release();
      else if (dice < 80) {
        client.endWatches();
        client.compact();
      }
      await clock.advance(random.below(700));
      const [all, sets] = await faults.without(async () => Promise.all([client.list(pods), client.list(replicaSets)]));
      fewest = Math.min(fewest, all.items.filter((pod) => isPodActive(pod) && isPodReady(pod)).length);
      const asked = sets.items.reduce((sum, { spec }) => sum + (spec?.replicas ?? 0), 0);
      most = Math.max(most, asked);
    }
    t.ok(fewest >= REPLICAS - UNAVAILABLE, `seed ${seed}: ${fewest} pods were ready at some time`);
    t.ok(most <= REPLICAS + SURGE, `seed ${seed}: ${most} pods were asked for at some time`);

    faults.isOn = false;
    faults.release();
    await untilDone(60);
    const images = (await client.list(pods)).items.filter(isPodActive).map(({ spec }) => spec?.containers[0]?.image);
    t.same(
      images,
      Array.from({ length: REPLICAS }, () => image),
      `seed ${seed}`,
    );
    t.ok((await client.list(replicaSets)).items.length <= 3, `seed ${seed}: the history is kept short`);
  });
