import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { KeyReads } from '../../src/apiserver/storage/key-reads.ts';
import { EtcdClient } from '../../src/store/client/etcd-client.ts';
import { openTwinCluster, startStore } from '../cli/twin/twin-cluster.ts';
import { until } from '../store/store-cluster.ts';

const { signal } = new AbortController();

void t.test('KeyReads asks the store once for the reads of a turn, and anew for later ones', async (t) => {
  const cluster = await openTwinCluster();
  const client = new EtcdClient({ endpoints: [await startStore(cluster, 'bramble')] });
  t.teardown(async () => {
    client.close();
    await cluster.close();
  });
  const put = async (key: string) => client.put({ key: Buffer.from(key), value: Buffer.from(`of ${key}`) });
  await until('the store serves', async () => put('k0').then(Boolean, () => false), 120_000);
  const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
  await Promise.all(keys.map(put));
  const calls: number[] = [];
  const reads = new KeyReads({
    async range(request) {
      calls.push(1);
      return client.range(request);
    },
    async txn(request) {
      calls.push(request.success?.length ?? 0);
      return client.txn(request);
    },
  });
  const read = async (key: string, stop = signal) => (await reads.read(key, stop)).found?.value.toString();

  const leaving = new AbortController();
  const left = t.rejects(read('k1', leaving.signal), /gone/);
  const together = Promise.all(['missing', ...keys].map(async (key) => read(key)));
  leaving.abort(new Error('gone'));
  await nextTurn();
  t.equal(await read('k7'), 'of k7');
  t.same(await together, [undefined, ...keys.map((key) => `of ${key}`)]);
  t.same(calls, [16, 6, 1]);
  await left;
});
