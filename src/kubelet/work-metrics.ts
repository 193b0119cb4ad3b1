import type { Pod, PodStatus } from '../api/objects.ts';
import type { Clock } from '../process/clock.ts';
import { Histogram, type MetricRegistry } from '../process/metrics.ts';

/** Upstream's for the start of pods, thinned out: each bucket is memory on every board. */
const START_BUCKETS = [0.5, 1, 2, 3, 5, 10, 20, 30, 60, 120, 300, 600, 1800];
const WORK_BUCKETS = [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 120];

/** The kubelet's work by the start of its metric's name: what is timed, and the label that tells its kinds apart. */
const WORK = {
  kubelet_pod_worker: ['to sync a single pod', 'operation_type'],
  kubelet_pleg_relist: ['for relisting pods in PLEG', undefined],
  kubelet_cgroup_manager: ['for cgroup manager operations', 'operation_type'],
  storage_operation: ['of storage operations', 'operation_name'],
} as const;

/** How long the kubelet's own work takes, under the names that kubelet dashboards ask for. */
export class WorkMetrics {
  readonly #clock: Clock;
  readonly #work = new Map<string, Histogram>();
  readonly #starts: Histogram;

  constructor(registry: MetricRegistry, clock: Clock) {
    this.#clock = clock;
    const registers = [registry];
    for (const [name, [what, label]] of Object.entries(WORK)) {
      const labelNames = label === undefined ? [] : [label];
      const about = { name: `${name}_duration_seconds`, help: `[ALPHA] Duration in seconds ${what}.` };
      this.#work.set(name, new Histogram({ ...about, labelNames, buckets: WORK_BUCKETS, registers }));
    }
    this.#starts = new Histogram({
      name: 'kubelet_pod_start_duration_seconds',
      help: '[ALPHA] Duration in seconds from kubelet seeing a pod for the first time to the pod starting to run',
      buckets: START_BUCKETS,
      registers,
    });
  }

  /** Times one piece of work, whether it fails or not. */
  async time<T>(work: keyof typeof WORK, kind: string, act: () => Promise<T>): Promise<T> {
    const startMs = this.#clock.monotonicMs();
    try {
      return await act();
    } finally {
      const [, label] = WORK[work];
      const seconds = (this.#clock.monotonicMs() - startMs) / 1000;
      this.#work.get(work)?.observe(label === undefined ? {} : { [label]: kind }, seconds);
    }
  }

  /** Notes the start of a pod, if it lies between these two statuses. */
  compare(before: Pod['status'], { phase, startTime }: PodStatus): void {
    if (phase !== 'Running' || before?.phase !== 'Pending' || startTime === undefined) return;
    this.#starts.observe(Math.max(0, this.#clock.nowMs() - Date.parse(startTime)) / 1000);
  }
}
