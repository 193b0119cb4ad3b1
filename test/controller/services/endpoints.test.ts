import t from 'tap';
import { StatusError } from '../../../src/api/status.ts';
import { endpoints, endpointSlices, services } from '../../../src/client/resources.ts';
import { createEndpointSliceController } from '../../../src/controller/services/endpoint-slice.ts';
import { createEndpointsController } from '../../../src/controller/services/endpoints.ts';
import { startCluster } from '../cluster.ts';

void t.test('Endpoints that a person wrote may come before their Service, and go with it', async (t) => {
  const cluster = startCluster(t, [createEndpointsController]);
  const { client } = cluster;
  const metadata = { namespace: 'ns', name: 'outside' };
  const subsets = [{ addresses: [{ ip: '192.0.2.7' }], ports: [{ port: 5432 }] }];
  const count = async (): Promise<number> => (await client.list(endpoints)).items.length;
  await client.create(endpoints, { apiVersion: 'v1', kind: 'Endpoints', metadata, subsets });
  await cluster.settle();
  t.equal(await count(), 1);
  await client.create(services, { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 5432 }] } });
  await cluster.settle();
  t.same((await client.get(endpoints, 'ns', 'outside')).subsets, subsets);
  await client.delete(services, metadata);
  await cluster.settle();
  t.equal(await count(), 0);
});

void t.test('a Service whose namespace is going is left without endpoints, and not tried again', async (t) => {
  const { client, clock } = startCluster(t, [createEndpointsController, createEndpointSliceController]);
  const causes = [{ reason: 'NamespaceTerminating', message: 'namespace ns is being terminated' }];
  client.onCall = ({ verb }) => {
    if (verb === 'create') throw new StatusError('Forbidden', 'it is being terminated', { details: { causes } });
  };
  const spec = { selector: { app: 'web' }, ports: [{ port: 80 }] };
  client.seed(services, { apiVersion: 'v1', kind: 'Service', metadata: { namespace: 'ns', name: 'web' }, spec });
  await clock.advance(10_000);
  const created = client.calls.filter(({ verb }) => verb === 'create').map(({ plural }) => plural);
  t.same(created.toSorted(), [endpoints.plural, endpointSlices.plural]);
});
