import t from 'tap';
import { conditionOf } from '../../src/api/condition.ts';
import type { Pod } from '../../src/api/objects.ts';
import {
  deviceClasses,
  deviceTaintRules,
  nodes,
  pods,
  resourceClaims,
  resourceClaimTemplates,
  resourceSlices,
} from '../../src/client/resources.ts';
import { createDeviceTaintEviction } from '../../src/controller/devices/device-taint-eviction.ts';
import { createResourceClaimController } from '../../src/controller/devices/resource-claim.ts';
import { silentLog } from '../../src/process/log.ts';
import { runScheduler } from '../../src/scheduler/run-scheduler.ts';
import { startCluster } from '../controller/cluster.ts';
import { node, pod } from './arrange.ts';

const APART = { apiVersion: 'resource.k8s.io/v1' } as const;

function podWithClaim(name: string): Pod {
  return pod(name, { spec: { resourceClaims: [{ name: 'camera', resourceClaimTemplateName: 'camera' }] } });
}

// KEP-4381: a claim is made from the pod's template, gets its devices with the pod's node, and gives them back after the pod.
void t.test('the one camera goes from pod to pod, with its node', async (t) => {
  const cluster = startCluster(t, [createResourceClaimController, createDeviceTaintEviction]);
  const { client, clock } = cluster;
  client.onRequest = () => ({ resources: [{ name: 'devicetaintrules' }] });
  const stop = new AbortController();
  const scheduling = runScheduler(
    { client, clock, log: silentLog, random: () => 0, hasStatefulSets: false },
    stop.signal,
  );
  t.teardown(async () => {
    stop.abort();
    await scheduling;
  });
  const devices = { requests: [{ name: 'one', exactly: { deviceClassName: 'camera' } }] };
  for (const name of ['n1', 'n2']) await client.create(nodes, node(name));
  await client.create(deviceClasses, { ...APART, kind: 'DeviceClass', metadata: { name: 'camera' }, spec: {} });
  await client.create(resourceSlices, {
    ...APART,
    kind: 'ResourceSlice',
    metadata: { name: 'n2' },
    spec: {
      driver: 'cameras.example.com',
      nodeName: 'n2',
      pool: { name: 'n2', generation: 1, resourceSliceCount: 1 },
      devices: [{ name: 'csi0' }],
    },
  });
  await client.create(resourceClaimTemplates, {
    ...APART,
    kind: 'ResourceClaimTemplate',
    metadata: { namespace: 'ns', name: 'camera' },
    spec: { spec: { devices } },
  });
  const nodeOf = async (name: string): Promise<string> => (await client.get(pods, 'ns', name)).spec?.nodeName ?? '';

  await client.create(pods, podWithClaim('first'));
  await cluster.settle();
  t.equal(await nodeOf('first'), 'n2');
  const [claim] = (await client.list(resourceClaims)).items;
  t.match(claim?.status?.allocation?.devices?.results, [{ device: 'csi0', pool: 'n2', request: 'one' }]);
  t.match(claim?.status?.reservedFor, [{ resource: 'pods', name: 'first' }]);

  await client.create(pods, podWithClaim('second'));
  await cluster.settle();
  const waiting = await client.get(pods, 'ns', 'second');
  t.match(waiting.status?.conditions?.[0]?.message, /0\/2 nodes are available: 2 cannot allocate all claims\./);

  const first = await client.get(pods, 'ns', 'first');
  await client.update(pods, { ...first, status: { ...first.status, phase: 'Succeeded' } }, { subresource: 'status' });
  await cluster.settle();
  await clock.advance(10_000);
  await cluster.settle();
  t.equal(await nodeOf('second'), 'n2');
  const left = (await client.list(resourceClaims)).items.map(({ status }) => status?.reservedFor?.[0]?.name);
  t.same(left, ['second'], 'the claim of the pod that has ended is deleted');

  // KEP-5055: a rule taints the camera, which drives its pod away and keeps others off until the rule is deleted.
  const taint = { key: 'example.com/broken', effect: 'NoSchedule' } as const;
  const spec = { deviceSelector: { device: 'csi0' }, taint };
  const rule = { namespace: '', name: 'broken' };
  await client.create(deviceTaintRules, { ...APART, kind: 'DeviceTaintRule', metadata: { name: rule.name }, spec });
  await cluster.settle();
  t.equal((await client.get(pods, 'ns', 'second')).metadata?.deletionTimestamp, undefined);
  await client.patch(deviceTaintRules, rule, { type: 'merge', body: { spec: { taint: { effect: 'NoExecute' } } } });
  await cluster.settle();
  const evicted = await client.get(pods, 'ns', 'second');
  t.equal(conditionOf(evicted, 'DisruptionTarget')?.reason, 'DeletionByDeviceTaintManager');
  t.ok(evicted.metadata?.deletionTimestamp);
  t.equal(conditionOf(await client.get(deviceTaintRules, '', rule.name), 'EvictionInProgress')?.reason, 'Completed');
  await client.delete(pods, { namespace: 'ns', name: 'second' }, { gracePeriodSeconds: 0 });
  await client.create(pods, podWithClaim('third'));
  const afterBackoff = async (): Promise<string> => {
    await cluster.settle();
    await clock.advance(10_000);
    await cluster.settle();
    return nodeOf('third');
  };
  t.equal(await afterBackoff(), '');
  await client.delete(deviceTaintRules, rule);
  t.equal(await afterBackoff(), 'n2');
});
