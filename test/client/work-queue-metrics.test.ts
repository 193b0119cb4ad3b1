import t from 'tap';
import { createWorkQueue } from '../../src/client/work-queue.ts';
import { createWorkQueueMetrics } from '../../src/client/work-queue-metrics.ts';
import { silentLog } from '../../src/process/log.ts';
import { MetricRegistry } from '../../src/process/metrics.ts';
import { createFakeClock, settle } from '../fake/clock.ts';

// component-base/metrics/prometheus/workqueue: names and the label `name`.
void t.test('createWorkQueueMetrics() counts keys added, waiting, worked on and come back, by queue', async (t) => {
  const registry = new MetricRegistry();
  const observer = createWorkQueueMetrics(registry)('deployment');
  const clock = createFakeClock();
  const queue = createWorkQueue({ name: 'deployment', clock, log: silentLog, observer });
  const stop = new AbortController();
  queue.add('a');
  queue.add('a');
  queue.add('b');
  const text = async (): Promise<string> => registry.metrics();
  t.match(await text(), /^workqueue_depth\{name="deployment"\} 2$/m);
  await clock.advance(500);
  let failures = 0;
  const reconcile = async (key: string): Promise<void> => {
    if (key !== 'b' || failures > 0) return;
    failures += 1;
    throw new Error('once');
  };
  const running = queue.run(1, reconcile, stop.signal);
  await settle();
  await clock.advance(10);
  t.match(await text(), /^workqueue_adds_total\{name="deployment"\} 3$/m, 'a, b, and b again');
  t.match(await text(), /^workqueue_retries_total\{name="deployment"\} 1$/m);
  t.match(await text(), /^workqueue_depth\{name="deployment"\} 0$/m);
  t.match(await text(), /^workqueue_queue_duration_seconds_bucket\{le="0.1",name="deployment"\} 1$/m);
  t.match(await text(), /^workqueue_queue_duration_seconds_count\{name="deployment"\} 3$/m);
  t.match(await text(), /^workqueue_work_duration_seconds_count\{name="deployment"\} 3$/m);
  stop.abort();
  await running;
});
