import t from 'tap';
import type { Pod } from '../../../src/api/objects.ts';
import { defaultTolerationSeconds } from '../../../src/apiserver/admission/default-toleration-seconds.ts';
import { call } from '../http-client.ts';
import { startTestCluster } from '../test-cluster.ts';

void t.test('--default-unreachable-toleration-seconds reaches the pods that are made', async (t) => {
  const cluster = await startTestCluster({ defaultUnreachableTolerationSeconds: 77 });
  t.teardown(() => cluster.close());
  await cluster.kubectl(['wait', '--for=jsonpath={.status.phase}=Active', 'ns/default', '--timeout=10s']);
  await call(cluster, 'POST', '/api/v1/namespaces/default/serviceaccounts', {
    body: { metadata: { name: 'default' } },
  });
  const body = { metadata: { name: 'x' }, spec: { containers: [{ name: 'c', image: 'i' }] } };

  const { json } = await call(cluster, 'POST', '/api/v1/namespaces/default/pods', { body });

  t.same(
    (json as Pod | undefined)?.spec?.tolerations?.map(({ key, tolerationSeconds }) => [key, tolerationSeconds]),
    [
      ['node.kubernetes.io/not-ready', 300],
      ['node.kubernetes.io/unreachable', 77],
    ],
  );
});

void t.test('only a pod that is replaced without loss leaves a silent board after seconds', async (t) => {
  const plugin = defaultTolerationSeconds();
  const container = { name: 'c', image: 'i' };
  const claim = [{ name: 'd', persistentVolumeClaim: { claimName: 'd' } }];
  const of = (kind: string) => ({
    ownerReferences: [{ apiVersion: 'v1', kind, name: 's', uid: 'u', controller: true }],
  });
  const secondsOf = async (parts: Partial<Pod>): Promise<number | undefined> => {
    const pod: Pod = { apiVersion: 'v1', kind: 'Pod', ...parts };
    await plugin.mutate?.({ object: pod } as never, undefined as never, undefined as never);
    return pod.spec?.tolerations?.find(({ key }) => key === 'node.kubernetes.io/unreachable')?.tolerationSeconds;
  };
  const containers = [container];
  const replica = async (spec: object) => secondsOf({ metadata: of('ReplicaSet'), spec: { containers, ...spec } });
  const folder = (readOnly: boolean) => ({
    volumes: [{ name: 'h', hostPath: { path: '/srv' } }],
    containers: [{ ...container, volumeMounts: [{ name: 'h', mountPath: '/h', readOnly }] }],
  });
  t.equal(await replica({}), 2);
  t.equal(await replica({ volumes: claim }), 4);
  t.equal(await replica(folder(true)), 2);
  t.equal(await replica(folder(false)), 300);
  t.equal(await replica({ nodeName: 'w1' }), 300);
  t.equal(await replica({ nodeSelector: { 'kubernetes.io/hostname': 'w1' } }), 300);
  t.equal(await secondsOf({ metadata: of('StatefulSet'), spec: { containers } }), 60);
  t.equal(await secondsOf({ metadata: of('StatefulSet'), spec: { containers, volumes: claim } }), 4);
  t.equal(await secondsOf({ metadata: of('Job'), spec: { containers } }), 300);
  t.equal(await secondsOf({ spec: { containers } }), 300);
});
