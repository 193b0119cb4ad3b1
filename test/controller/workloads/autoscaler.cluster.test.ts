import t from 'tap';
import { startRealCluster, until } from '../real-cluster.ts';

/** tap gives a test 30 s unless told otherwise. */
const LONG = { timeout: 120_000 };
t.setTimeout(LONG.timeout);

void t.test('an autoscaler without metrics says so, and leaves its target as it is', LONG, async (t) => {
  const { apply, kubectl } = await startRealCluster(t, { boards: ['w1'] });
  const labels = { app: 'web' };
  const container = { name: 'c', image: 'web', resources: { requests: { cpu: '100m' } } };
  const template = { metadata: { labels }, spec: { containers: [container] } };
  const metadata = { name: 'web' };
  await apply({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { replicas: 2, selector: { matchLabels: labels }, template },
  });
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=30s');
  await kubectl('autoscale', 'deployment', 'web', '--min=1', '--max=5', '--cpu-percent=50');

  const read = async (type: string): Promise<string> =>
    kubectl('get', 'hpa', 'web', '-o', `jsonpath={.status.conditions[?(@.type=="${type}")].reason}`);
  await until(async () => (await read('ScalingActive')) !== '');
  t.equal(await read('AbleToScale'), 'SucceededGetScale');
  t.equal(await read('ScalingActive'), 'FailedGetResourceMetric');
  t.equal(await kubectl('get', 'deployment', 'web', '-o', 'jsonpath={.spec.replicas}'), '2');
});
