import t from 'tap';
import type { HorizontalPodAutoscaler, Pod } from '../../../src/api/objects.ts';
import { horizontalPodAutoscalers, pods } from '../../../src/client/resources.ts';
import { createAutoscalerController } from '../../../src/controller/workloads/autoscaler.ts';
import { decideReplicas } from '../../../src/controller/workloads/autoscaler-plan.ts';
import { type FakeCluster, startCluster } from '../cluster.ts';

type Spec = HorizontalPodAutoscaler['spec'] & object;

function autoscaler(spec: Partial<Spec> = {}): HorizontalPodAutoscaler {
  return {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { namespace: 'ns', name: 'web' },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      minReplicas: 1,
      maxReplicas: 10,
      metrics: [
        { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } } },
      ],
      ...spec,
    },
  };
}

/** A Deployment's scale and the metrics of its pods, as the API serves them. */
function serveLoad({ client, clock }: FakeCluster, load: { replicas: number; cpuMilli: number | undefined }): void {
  client.onRequest = (method, path, body) => {
    if (path === '/apis/apps/v1')
      return {
        resources: ['deployments', 'deployments/scale'].map((name) => ({ name, kind: 'Deployment', namespaced: true })),
      };
    if (path.endsWith('/scale')) {
      if (method === 'PUT') load.replicas = (body as { spec: { replicas: number } }).spec.replicas;
      return { spec: { replicas: load.replicas }, status: { replicas: load.replicas, selector: 'app=web' } };
    }
    if (path.includes('external.metrics')) return { items: [{ value: `${load.cpuMilli}m` }] };
    if (load.cpuMilli === undefined) throw new Error('the server could not find the requested resource');
    const containers = [{ name: 'c', usage: { cpu: `${load.cpuMilli}m` } }];
    const timestamp = new Date(clock.nowMs()).toISOString();
    const items = ['a', 'b'].map((name) => ({ metadata: { name }, timestamp, window: '10s', containers }));
    return { items };
  };
}

function webPod(name: string): Pod {
  const long = '2020-01-01T00:00:00Z';
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'ns', name, labels: { app: 'web' } },
    spec: { containers: [{ name: 'c', image: 'i', resources: { requests: { cpu: '100m' } } }] },
    status: {
      phase: 'Running',
      startTime: long,
      conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: long }],
    },
  };
}

void t.test('a HorizontalPodAutoscaler follows the load up at once, and down after five minutes', async (t) => {
  const cluster = startCluster(t, [createAutoscalerController]);
  const { client, clock } = cluster;
  const load: { replicas: number; cpuMilli: number | undefined } = { replicas: 2, cpuMilli: 100 };
  serveLoad(cluster, load);
  client.seed(pods, webPod('a'), webPod('b'));
  await client.create(horizontalPodAutoscalers, autoscaler());
  await cluster.settle();
  t.equal(load.replicas, 4, 'twice the use that is wanted: twice the pods');
  const conditions = (await client.get(horizontalPodAutoscalers, 'ns', 'web')).status?.conditions;
  t.match(
    conditions?.find(({ type }) => type === 'ScalingActive'),
    { status: 'True', reason: 'ValidMetricFound' },
  );
  load.cpuMilli = undefined;
  await clock.advance(15_000);
  await cluster.settle();
  t.equal(load.replicas, 4, 'nothing is done while nobody measures');
  load.cpuMilli = 10;
  for (let second = 0; second < 240; second += 15) await clock.advance(15_000);
  t.equal(load.replicas, 4);
  for (let second = 0; second < 120; second += 15) await clock.advance(15_000);
  t.equal(load.replicas, 1);
});

// KEP-2021
void t.test('an autoscaler wakes the workload that it has scaled to zero, and no other', async (t) => {
  const cluster = startCluster(t, [createAutoscalerController]);
  const load = { replicas: 0, cpuMilli: 2000 };
  serveLoad(cluster, load);
  const external = { metric: { name: 'queue' }, target: { type: 'AverageValue', averageValue: '1' } } as const;
  await cluster.client.create(
    horizontalPodAutoscalers,
    autoscaler({ minReplicas: 0, metrics: [{ type: 'External', external }] }),
  );
  const after = async (change: Partial<typeof load>): Promise<number> => {
    Object.assign(load, change);
    for (let second = 0; second < 360; second += 15) await cluster.clock.advance(15_000);
    return load.replicas;
  };
  t.equal(await after({}), 0, 'its owner has stopped it');
  t.equal(await after({ replicas: 1 }), 2);
  t.equal(await after({ cpuMilli: 0 }), 0);
  t.equal(await after({ cpuMilli: 3000 }), 3);
});

// KEP-853: policies per period, the widest of which decides unless said otherwise.
void t.test('decideReplicas() keeps to the behaviour that is asked for', (t) => {
  const policies = [
    { type: 'Pods', value: 2, periodSeconds: 60 },
    { type: 'Percent', value: 10, periodSeconds: 60 },
  ];
  const decide = (scaleUp: object, recommended: number, changed = 0): number => {
    const behavior = { scaleUp: { stabilizationWindowSeconds: 0, policies, ...scaleUp }, scaleDown: {} };
    const changes = [{ value: changed, timeMs: 50_000 }];
    const question = {
      autoscaler: autoscaler({ maxReplicas: 50, behavior }),
      current: 10,
      recommended,
      nowMs: 100_000,
    };
    return decideReplicas({ ...question, memory: { recommendations: [], changes } }).replicas;
  };
  t.equal(decide({}, 30), 12);
  t.equal(decide({ selectPolicy: 'Min' }, 30), 11);
  t.equal(decide({ selectPolicy: 'Disabled' }, 30), 10);
  t.equal(decide({}, 30, 2), 10, 'two came within the last minute');
  t.equal(decide({}, 11), 11);
  t.end();
});
