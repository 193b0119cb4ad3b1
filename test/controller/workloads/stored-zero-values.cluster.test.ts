import { readFileSync } from 'node:fs';
import t from 'tap';
import type { UnknownObject } from '../../../src/api/objects.ts';
import { textOrder } from '../../../src/api/text-order.ts';
import { controllerRevisions, deployments, pods, replicaSets } from '../../../src/client/resources.ts';
import { EtcdClient } from '../../../src/store/client/etcd-client.ts';
import { call } from '../../apiserver/http-client.ts';
import { startFakeEtcd } from '../../fake/etcd.ts';
import { startRealCluster, until } from '../real-cluster.ts';
import { inProtobuf } from '../../../src/apiserver/negotiation/in-protobuf.ts';

/**
 * By the store's keys: workloads, their sets, revisions and pods as release 1a0173e wrote them. They hold `hostNetwork: false`
 * and the like, and lack defaults of today. The Job's iSCSI volume has a name that is refused today.
 */
const STORED = JSON.parse(
  readFileSync(new URL('../../testdata/stored/zero-values.json', import.meta.url), 'utf8'),
) as Record<string, string>;
const OBJECTS = Object.values(STORED).map((text) => JSON.parse(text) as UnknownObject);
const LONG = { timeout: 180_000 };
t.setTimeout(LONG.timeout);

function pathOf({ apiVersion = '', kind = '', metadata }: UnknownObject): string {
  const root = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  return `${root}${metadata?.namespace ? '/namespaces/default' : ''}/${kind.toLowerCase()}s/${metadata?.name}`;
}

/** The object with one more label, as client-go sends it. */
function labelledByGo(object: UnknownObject): Buffer {
  const { resourceVersion: _any, ...rest } = object.metadata ?? {};
  return inProtobuf({ ...object, metadata: { ...rest, labels: { ...rest.labels, seen: 'yes' } } });
}

void t.test('objects that an earlier release stored with zero values do not seem changed', LONG, async (t) => {
  const etcd = await startFakeEtcd();
  const store = new EtcdClient({ endpoints: [etcd.url] });
  for (const [key, text] of Object.entries(STORED))
    await store.put({ key: Buffer.from(key), value: Buffer.from(text), lease: 0n });
  store.close();
  t.teardown(async () => etcd.close());
  const { api, admin } = await startRealCluster(t, { boards: ['w1'], server: { etcdServers: [etcd.url] } });
  const read = async (one: UnknownObject): Promise<UnknownObject> => (await call(api, 'GET', pathOf(one))).json ?? {};
  const headers = { 'content-type': 'application/vnd.kubernetes.protobuf' };

  for (const stored of OBJECTS) {
    const answer = await call(api, 'PUT', pathOf(stored), { headers, body: labelledByGo(await read(stored)) });
    t.equal(answer.code, 200, `${stored.kind} takes a label from a program in Go: ${answer.text.slice(0, 300)}`);
    const { metadata, spec } = await read(stored);
    t.equal(metadata?.generation, stored.metadata?.generation, 'its generation stays');
    t.strictSame(spec, stored['spec'], 'its spec keeps the stored form, which the earlier controllers compare');
  }

  // A change and its undoing leave the templates in today's form, unlike those of their sets and revisions.
  const workloads = OBJECTS.filter(({ kind = '' }) => ['Deployment', 'StatefulSet', 'DaemonSet'].includes(kind));
  const client = new EtcdClient({ endpoints: [etcd.url] });
  for (const stored of workloads) {
    const text = JSON.stringify({ ...stored, metadata: { ...stored.metadata, generation: 2 } });
    const key = `/registry/${stored.kind?.toLowerCase()}s/default/${stored.metadata?.name}`;
    const value = text.replaceAll('"hostNetwork":false,', '').replaceAll(',"value":""', '');
    await client.put({ key: Buffer.from(key), value: Buffer.from(value), lease: 0n });
  }
  client.close();
  for (const stored of workloads)
    await until(async () => JSON.stringify((await read(stored))['status']).includes('"observedGeneration":2'), 60_000);

  t.notMatch(JSON.stringify((await admin.get(deployments, 'default', 'web')).spec), 'hostNetwork');
  const now = [await admin.list(replicaSets), await admin.list(controllerRevisions), await admin.list(pods)];
  t.same(
    now
      .flatMap(({ items }) => items.map(({ metadata }) => metadata?.deletionTimestamp ?? metadata?.uid))
      .toSorted(textOrder),
    OBJECTS.filter(({ kind = '' }) => ['ReplicaSet', 'ControllerRevision', 'Pod'].includes(kind))
      .map(({ metadata }) => metadata?.uid)
      .toSorted(textOrder),
    'no set, revision or pod is new or going',
  );
});
