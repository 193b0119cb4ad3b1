import t from 'tap';
import type { ServiceCIDR } from '../../../src/api/objects.ts';
import { ipAddresses, serviceCidrs } from '../../../src/client/resources.ts';
import { createServiceRangeController } from '../../../src/controller/services/service-range.ts';
import { startCluster } from '../cluster.ts';

const range = (name: string, cidr: string): ServiceCIDR => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'ServiceCIDR',
  metadata: { name },
  spec: { cidrs: [cidr] },
});

// pkg/controller/servicecidrs, canDeleteCIDR.
void t.test('a deleted ServiceCIDR stays while a Service has an address that no other range holds', async (t) => {
  const cluster = startCluster(t, [createServiceRangeController]);
  const { client, clock } = cluster;
  const names = async (): Promise<readonly string[]> =>
    (await client.list(serviceCidrs)).items.map(({ metadata }) => metadata?.name ?? '');
  await client.create(serviceCidrs, range('kubernetes', '10.96.0.0/16'));
  await client.create(serviceCidrs, range('more', '10.99.0.0/24'));
  await client.create(ipAddresses, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IPAddress',
    metadata: { name: '10.99.0.7' },
    spec: { parentRef: { resource: 'services', namespace: 'home', name: 'photos' } },
  });
  await cluster.settle();
  t.match(await client.get(serviceCidrs, '', 'more'), { status: { conditions: [{ type: 'Ready', status: 'True' }] } });

  await client.delete(serviceCidrs, { namespace: '', name: 'more' });
  await clock.advance(30_000);
  await cluster.settle();
  const held = { status: { conditions: [{ status: 'False', reason: 'Terminating' }] } };
  t.match(await client.get(serviceCidrs, '', 'more'), held);

  await client.create(serviceCidrs, range('wider', '10.99.0.0/16'));
  await clock.advance(10_000);
  await cluster.settle();
  t.same(await names(), ['kubernetes', 'wider'], 'another range holds the address');

  await client.delete(serviceCidrs, { namespace: '', name: 'kubernetes' });
  await cluster.settle();
  t.same(await names(), ['kubernetes', 'wider'], 'API servers may not have heard of the deletion yet');
  await clock.advance(10_000);
  await cluster.settle();
  t.same(await names(), ['wider']);
});
