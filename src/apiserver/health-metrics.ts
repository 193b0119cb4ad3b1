import { Counter, Gauge, MetricRegistry } from '../process/metrics.ts';

const LABELS = ['name', 'type'];

/** How checks of health came out, as /metrics/slis tells it (component-base/metrics/prometheus/slis). */
export class HealthMetrics {
  readonly #registry = new MetricRegistry();
  readonly #last = new Gauge({
    name: 'kubernetes_healthcheck',
    help: '[STABLE] This metric records the result of a single healthcheck.',
    labelNames: LABELS,
    registers: [this.#registry],
  });
  readonly #results = new Counter({
    name: 'kubernetes_healthchecks_total',
    help: '[STABLE] This metric records the results of all healthcheck.',
    labelNames: [...LABELS, 'status'],
    registers: [this.#registry],
  });

  /** @param type `healthz`, `livez` or `readyz` */
  observe(name: string, type: string, isWell: boolean): void {
    this.#last.set({ name, type }, isWell ? 1 : 0);
    this.#results.inc({ name, type, status: isWell ? 'success' : 'error' });
  }

  async text(): Promise<string> {
    return this.#registry.metrics();
  }
}
