import t from 'tap';
import type { Pod, ReplicaSet } from '../../../src/api/objects.ts';
import { createInformerSet } from '../../../src/client/informer-set.ts';
import { pods, replicaSets } from '../../../src/client/resources.ts';
import { selectorOf } from '../../../src/api/selector.ts';
import { OwnedPods } from '../../../src/controller/workloads/owned-pods.ts';
import { managePods } from '../../../src/controller/workloads/replica-set-pods.ts';
import { silentLog } from '../../../src/process/log.ts';
import { createFakeApiClient } from '../../fake/api-client.ts';
import { createFakeClock } from '../../fake/clock.ts';

void t.test('managePods() tells people of no failure when it is only stopped', async (t) => {
  const [client, clock] = [createFakeApiClient(), createFakeClock()];
  const told: string[] = [];
  const recorder = {
    record: (_about: unknown, _type: string, reason: string) => void told.push(reason),
    run: async () => undefined,
  };
  const informers = createInformerSet(client, { clock, log: silentLog });
  informers.of(pods);
  const context = { client, reader: client, clock, log: silentLog, informers, recorder: () => recorder };
  const set = (replicas: number): ReplicaSet => ({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { namespace: 'ns', name: 'web', uid: 'u' },
    spec: { replicas, selector: { matchLabels: {} } },
  });
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'ns', name: 'old' },
    spec: { containers: [{ name: 'c', image: 'i' }] },
  };
  for (const [replicas, owned] of [
    [2, []],
    [0, [pod]],
  ] as const) {
    const stop = new AbortController();
    client.onCall = () => {
      stop.abort();
      stop.signal.throwIfAborted();
    };
    const kind = { resource: replicaSets, selectorOf: (one: ReplicaSet) => selectorOf(one.spec?.selector) };
    const parts = { context, owned: new OwnedPods(context, recorder, kind), owner: set(replicas) };
    await t.rejects(managePods(parts, set(replicas), owned, stop.signal), { name: 'AbortError' });
  }
  t.same(told, []);
});
