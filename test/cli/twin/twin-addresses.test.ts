import { existsSync } from 'node:fs';
import t from 'tap';
import type { HttpApiClient } from '../../../src/client/http-api-client.ts';
import { serviceCidrs, services } from '../../../src/client/resources.ts';
import { isConditionTrue } from '../../../src/api/condition.ts';
import { until } from '../../controller/real-cluster.ts';
import { openTwinCluster, startApiServer, startControllers, startStore, twin } from './twin-cluster.ts';

const LONG = { timeout: 300_000 };
t.setTimeout(LONG.timeout);
const WITHIN_MS = 90_000;
const program = twin('kube-apiserver');
const skip = existsSync(program) ? false : `${program} is not there: see test/cli/twin/README.md`;

// 10.200.0.0/27 has 30 addresses for Services.
void t.test('API servers of two makers give each address of a ServiceCIDR once', { skip, ...LONG }, async (t) => {
  const cluster = await openTwinCluster();
  t.teardown(async () => cluster.close());
  const etcd = await startStore(cluster, 'bramble');
  const open = async (maker: 'bramble' | 'upstream'): Promise<HttpApiClient> => {
    const port = await startApiServer(cluster, maker, etcd, maker);
    const client = await cluster.client(port);
    const isReady = async (): Promise<boolean> =>
      client.request('GET', '/readyz').then(
        () => true,
        () => false,
      );
    await until(isReady, WITHIN_MS);
    if (maker === 'bramble') await startControllers(cluster, 'bramble', port);
    return client;
  };
  const both = [await open('bramble'), await open('upstream')] as const;
  const [ours, theirs] = both;
  await ours.create(serviceCidrs, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'ServiceCIDR',
    metadata: { name: 'small' },
    spec: { cidrs: ['10.200.0.0/27'] },
  });
  const isReady = async (name: string): Promise<boolean> =>
    isConditionTrue(await theirs.get(serviceCidrs, '', name), 'Ready');
  await until(async () => isReady('small'), WITHIN_MS);
  // The Service `kubernetes` keeps it: it stays, and gives no address any more.
  await theirs.delete(serviceCidrs, { namespace: '', name: 'kubernetes' });
  await until(async () => !(await isReady('kubernetes')), WITHIN_MS);

  const addressOf = async (client: HttpApiClient, name: string): Promise<string> => {
    const spec = { ports: [{ port: 80 }] };
    const made = await client.create(services, {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace: 'default', name },
      spec,
    });
    return made.spec?.clusterIP ?? '';
  };
  const given = await Promise.all(
    Array.from({ length: 30 }, (_, i) => addressOf(i % 2 === 0 ? ours : theirs, `s${i}`)),
  );
  t.equal(new Set(given).size, 30);
  t.ok(
    given.every((address) => address.startsWith('10.200.0.')),
    given.join(),
  );
  for (const client of both) await t.rejects(addressOf(client, 'more'), /range is full/);
});
