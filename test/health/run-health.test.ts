import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { conditionOf } from '../../src/api/condition.ts';
import { createInformer } from '../../src/client/informer.ts';
import { coreEvents, nodes } from '../../src/client/resources.ts';
import { HealthMetrics } from '../../src/health/health-metrics.ts';
import { runHealth } from '../../src/health/run-health.ts';
import { silentLog } from '../../src/process/log.ts';
import { FakeApiClient } from '../fake/api-client.ts';
import { createFakeClock } from '../fake/clock.ts';

const MINUTE_MS = 60_000;

void t.test('a Node says that its supply is weak, by a condition and an Event, and writes nothing more', async (t) => {
  const root = t.testdir({});
  await mkdir(join(root, 'sys/class/hwmon/hwmon1'), { recursive: true });
  await mkdir(join(root, 'run/systemd'), { recursive: true });
  await writeFile(join(root, 'run/systemd/container'), 'test');
  await writeFile(join(root, 'sys/class/hwmon/hwmon1/name'), 'rpi_volt\n');
  const alarm = join(root, 'sys/class/hwmon/hwmon1/in0_lcrit_alarm');
  await writeFile(alarm, '0\n');

  const clock = createFakeClock();
  const client = new FakeApiClient(() => new Date(clock.nowMs()));
  const ready = { type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'by the kubelet' } as const;
  client.seed(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' }, status: { conditions: [ready] } });
  const informer = createInformer(client, nodes, { clock, log: silentLog });
  const stop = new AbortController();
  const caching = informer.run(stop.signal);
  await informer.synced(stop.signal);
  const options = {
    client,
    nodes: informer,
    nodeName: 'w1',
    metrics: new HealthMetrics(),
    root,
    clock,
    log: silentLog,
  };
  const running = runHealth(options, stop.signal);
  const until = async (type: string, status: string): Promise<void> => {
    for (;;) {
      const node = informer.lister.get('', 'w1');
      if (node !== undefined && conditionOf(node, type)?.status === status) return;
      await clock.advance(1000);
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
  };

  await until('UnderVoltage', 'False');
  await writeFile(alarm, '1\n');
  await until('UnderVoltage', 'True');
  await writeFile(alarm, '0\n');
  const patches = (): number =>
    client.calls.filter(({ verb, plural }) => verb === 'patch' && plural === 'nodes').length;
  const before = patches();
  await clock.advance(5 * MINUTE_MS);
  t.equal(patches(), before, 'nothing has changed');
  t.equal(conditionOf(await client.get(nodes, '', 'w1'), 'Ready')?.message, 'by the kubelet');
  const events = (await client.list(coreEvents)).items;
  t.match(events, [{ type: 'Warning', reason: 'SupplyTooWeak', involvedObject: { kind: 'Node', name: 'w1' } }]);
  stop.abort();
  await Promise.allSettled([running, caching]);
});
