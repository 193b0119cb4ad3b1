import t from 'tap';
import type { Pod } from '../../../src/api/objects.ts';
import { StatusError } from '../../../src/api/status.ts';
import { pods } from '../../../src/client/resources.ts';
import { drainBoard } from '../../../src/shelf/lifecycle/drain-board.ts';
import { FakeApiClient } from '../../fake/api-client.ts';
import { createFakeClock } from '../../fake/clock.ts';

function pod(name: string, kind: string | undefined, nodeName = 'w1'): Pod {
  const owner = { apiVersion: 'apps/v1', kind: kind ?? '', name: 'o', uid: 'o', controller: true };
  const ownerReferences = kind === undefined ? [] : [owner];
  const metadata = { namespace: 'default', name, ownerReferences };
  const spec = { nodeName, terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'i' }] };
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec };
}

void t.test('drainBoard() evicts what comes again elsewhere, and waits for budgets', async (t) => {
  const clock = createFakeClock();
  const client = new FakeApiClient(() => new Date(clock.nowMs()));
  const all = [
    pod('web', 'ReplicaSet'),
    pod('agent', 'DaemonSet'),
    pod('bare', undefined),
    pod('far', 'ReplicaSet', 'w2'),
  ];
  for (const one of all) await client.create(pods, one);
  const left = async (): Promise<string[]> =>
    (await client.list(pods)).items.map(({ metadata }) => metadata?.name ?? '');
  const refusal = "Cannot evict pod as it would violate the pod's disruption budget.";
  client.onCall = ({ subresource }) => {
    if (subresource === 'eviction') throw new StatusError('TooManyRequests', refusal);
  };

  const late = drainBoard(client, 'w1', { timeoutMs: 10_000, clock });
  void late.catch(() => undefined);
  await clock.advance(12_000);
  await t.rejects(late, { message: `still on w1: default/web. ${refusal}` });
  t.equal((await left()).length, 4);

  client.onCall = () => undefined;
  const drained = drainBoard(client, 'w1', { timeoutMs: 10_000, clock });
  await clock.advance(4_000);
  await drained;
  t.same(await left(), ['agent', 'bare', 'far']);
});
