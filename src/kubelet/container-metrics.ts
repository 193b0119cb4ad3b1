import type { PodStatus } from '../api/objects.ts';
import { Counter, type MetricRegistry } from '../process/metrics.ts';

/** Where a status has containers of a type, and what upstream's metrics call it. */
const TYPES = [
  ['initContainerStatuses', 'init_container'],
  ['containerStatuses', 'container'],
  ['ephemeralContainerStatuses', 'ephemeral_container'],
] as const;

/** How containers ended on this board: dashboards look there for what crashes. */
export class ContainerMetrics {
  readonly #ended: Counter<'container_type' | 'exit_code' | 'reason'>;

  constructor(registry: MetricRegistry) {
    this.#ended = new Counter({
      name: 'kubelet_terminated_containers_total',
      help: '[ALPHA] Cumulative number of container terminations.',
      labelNames: ['container_type', 'exit_code', 'reason'],
      registers: [registry],
    });
  }

  /** Counts each container that has ended from one status of a pod to the next (upstream updateStatusInternal). */
  compare(before: PodStatus, now: PodStatus): void {
    for (const [field, type] of TYPES) {
      for (const { name, state } of now[field] ?? []) {
        const ended = state?.terminated;
        if (ended === undefined || before[field]?.find((one) => one.name === name)?.state?.terminated !== undefined)
          continue;
        const labels = { container_type: type, exit_code: String(ended.exitCode), reason: ended.reason ?? '' };
        this.#ended.inc(labels);
      }
    }
  }
}
