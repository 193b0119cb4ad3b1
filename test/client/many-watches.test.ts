import t from 'tap';
import { createInformer } from '../../src/client/informer.ts';
import { configMaps } from '../../src/client/resources.ts';
import { silentLog as log } from '../../src/process/log.ts';
import { openTwinCluster, startApiServer, startStore } from '../cli/twin/twin-cluster.ts';
import { until } from '../controller/real-cluster.ts';

// The garbage collector watches every kind, and an API server lets a connection have 250 streams.
void t.test(
  'a client with more watches than a connection takes still writes, and all watches hear of it',
  async (t) => {
    const cluster = await openTwinCluster();
    const stop = new AbortController();
    t.teardown(async () => {
      stop.abort();
      await cluster.close();
    });
    const client = await cluster.client(await startApiServer(cluster, 'bramble', await startStore(cluster, 'bramble')));
    await until(async () => client.request('GET', '/readyz').then(Boolean, () => false), 200_000);
    const informers = Array.from({ length: 400 }, () =>
      createInformer(client, configMaps, { namespace: 'default', log }),
    );
    for (const informer of informers) void informer.run(stop.signal);
    await Promise.all(informers.map(async (informer) => informer.synced(stop.signal)));

    await client.create(configMaps, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace: 'default', name: 'news' },
    });
    await t.resolves(until(() => informers.every(({ lister }) => lister.get('default', 'news') !== undefined)));
  },
);
