import t from 'tap';
import type { Namespace } from '../../../src/api/objects.ts';
import { ensureEssentials, runEssentials } from '../../../src/apiserver/duties/essentials.ts';
import { silentLog } from '../../../src/process/log.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { DecisionServer, messageOf } from '../decision-server.ts';

void t.test('what every cluster has comes back when somebody deletes it', async (t) => {
  const server = await DecisionServer.start();
  const { registry } = server;
  const service = { ranges: ['10.96.0.0/16'], clusterIp: '10.96.0.1', port: 6443 };
  await ensureEssentials(registry, service);
  const clock = createFakeClock();
  const stop = new AbortController();
  const running = runEssentials({ registry, service, clock, log: silentLog }, stop.signal);

  await server.delete('services', 'default', 'kubernetes');
  await server.delete('namespaces', '', 'kube-node-lease');
  const ending = await registry.get<Namespace>('namespaces', '', 'kube-node-lease');
  await server.update('namespaces', { ...ending, spec: { finalizers: [] } }, undefined, 'finalize');
  for (const [resource, namespace, name] of GONE) {
    t.match(await messageOf(registry.get(resource, namespace, name)), /^404/);
    await registry.list(resource, ''); // the cache knows it, too
  }
  for (let i = 0; i < 100 && (await missing(server)) > 0; i += 1) await clock.advance(10_000);

  t.match(await registry.get('services', 'default', 'kubernetes'), { spec: { clusterIP: '10.96.0.1' } });
  t.match(await registry.get('servicecidrs.networking.k8s.io', '', 'kubernetes'), {
    spec: { cidrs: ['10.96.0.0/16'] },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  });
  t.match(await registry.get('namespaces', '', 'kube-node-lease'), { status: { phase: 'Active' } });
  stop.abort();
  await running;
});

const GONE = [
  ['services', 'default', 'kubernetes'],
  ['namespaces', '', 'kube-node-lease'],
] as const;

async function missing({ registry }: DecisionServer): Promise<number> {
  const answers = await Promise.all(
    GONE.map(([resource, namespace, name]) => messageOf(registry.get(resource, namespace, name))),
  );
  return answers.filter((answer) => answer !== 'no error').length;
}
