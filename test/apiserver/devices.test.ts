import t from 'tap';
import { startTestCluster } from './test-cluster.ts';
import { Empty } from '../empty.ts';

const HEAD = { apiVersion: 'resource.k8s.io/v1' };

function claim(name: string, ...requests: readonly object[]): object {
  return { ...HEAD, kind: 'ResourceClaim', metadata: { name }, spec: { devices: { requests } } };
}

void t.test('claims of devices are filled in, checked, and stay what they ask for', async (t) => {
  const cluster = await startTestCluster();
  t.teardown(() => cluster.close());
  const create = async (object: object): Promise<string> =>
    cluster.kubectl(['create', '-o', 'json', '-f', '-'], JSON.stringify(object));
  const exactly = { deviceClassName: 'camera' };

  const created = JSON.parse(await create(claim('good', { name: 'one', exactly }))) as Record<string, unknown>;
  t.match(created, {
    spec: { devices: { requests: [{ exactly: { allocationMode: 'ExactCount', count: 1 } }] } },
    status: Empty,
  });
  const patch = ['patch', 'resourceclaim', 'good', '--type=json', '-p'];
  await t.rejects(
    cluster.kubectl([...patch, '[{"op":"replace","path":"/spec/devices/requests/0/exactly/count","value":2}]']),
    /spec: Invalid value: .*field is immutable/,
  );

  const selectors = [{ cel: { expression: 'device.speed > 3' } }];
  for (const [request, words] of [
    [{ name: 'one' }, /requests\[0\]: Required value: exactly one of `exactly` or `firstAvailable` is required/],
    [{ name: 'one', exactly: { ...exactly, selectors } }, /expression: Invalid value: .*compilation failed/s],
    [{ name: 'one', exactly: { ...exactly, allocationMode: 'Some' } }, /supported values: "All", "ExactCount"/],
    [{ name: 'one', exactly: { ...exactly, adminAccess: true } }, /Forbidden: admin access to devices requires the/],
  ] as const)
    await t.rejects(create(claim('bad', request)), words);

  await cluster.kubectl(['label', 'namespace', 'default', 'resource.kubernetes.io/admin-access=true']);
  t.match(await create(claim('guard', { name: 'one', exactly: { ...exactly, adminAccess: true } })), /guard/);
});
