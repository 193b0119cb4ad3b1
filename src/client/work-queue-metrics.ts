import { Counter, Gauge, Histogram, type MetricRegistry } from '../process/metrics.ts';
import type { WorkQueueObserver } from './work-queue.ts';

/** 10 ns to 10 s by powers of ten, as component-base's workqueue metrics. */
const BUCKETS = Array.from({ length: 10 }, (_, index) => Number((1e-8 * 10 ** index).toPrecision(1)));

/** Registers what queues count, under upstream's names; gives the observer of the queue of a name, which starts empty. */
export function createWorkQueueMetrics(registry: MetricRegistry): (name: string) => WorkQueueObserver {
  const options = { labelNames: ['name'], registers: [registry] };
  const counter = (name: string, help: string): Counter => new Counter({ ...options, name, help });
  const seconds = (name: string, help: string): Histogram =>
    new Histogram({ ...options, name, help, buckets: BUCKETS });
  const adds = counter('workqueue_adds_total', 'Keys added to the queue.');
  const retries = counter('workqueue_retries_total', 'Keys that came back because their reconcile failed.');
  const depth = new Gauge({ ...options, name: 'workqueue_depth', help: 'Keys that wait in the queue.' });
  const waits = seconds('workqueue_queue_duration_seconds', 'How long a key waits before it is worked on.');
  const works = seconds('workqueue_work_duration_seconds', 'How long it takes to work on a key.');
  return (name) => {
    depth.set({ name }, 0);
    return {
      added() {
        adds.inc({ name });
        depth.inc({ name });
      },
      started(_key, waitedMs) {
        depth.dec({ name });
        waits.observe({ name }, waitedMs / 1000);
      },
      finished(_key, tookMs, failed) {
        works.observe({ name }, tookMs / 1000);
        if (failed) retries.inc({ name });
      },
    };
  };
}
