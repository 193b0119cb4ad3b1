import { Counter, Histogram, MetricRegistry } from '../../../process/metrics.ts';

/** How a question to a webhook ended. */
export interface Asked {
  readonly name: string;
  readonly isMutating: boolean;
  readonly operation: string;
  readonly ms: number;
  /** Its answer was no, or it failed and was needed. */
  readonly isRejected: boolean;
  /** The HTTP status of the answer; 0: none came. */
  readonly code: number;
  readonly outcome: 'answered' | 'failed';
}

const SECONDS = [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25];
/** Codes beyond are counted as one: a webhook may say any. */
const CODE_MAX = 600;
const ERRORS = { answered: 'no_error', failed: 'calling_webhook_error' } as const;

/** What is known of admission webhooks, under upstream's names (apiserver pkg/admission/metrics). */
export class WebhookMetrics {
  readonly registry = new MetricRegistry();
  readonly #durations = new Histogram({
    name: 'apiserver_admission_webhook_admission_duration_seconds',
    help: 'How long admission webhooks take, in seconds.',
    labelNames: ['name', 'type', 'operation', 'rejected'],
    buckets: SECONDS,
    registers: [this.registry],
  });
  readonly #requests = this.#counter('request_total', 'Questions to admission webhooks.', [
    'operation',
    'code',
    'rejected',
  ]);
  readonly #rejections = this.#counter('rejection_count', 'Requests that were refused because of a webhook.', [
    'operation',
    'error_type',
    'rejection_code',
  ]);
  readonly #failOpen = this.#counter('fail_open_count', 'Requests that went on although a webhook had failed.', []);

  observe({ name, isMutating, operation, ms, isRejected, code, outcome }: Asked): void {
    const [rejected, said] = [String(isRejected), String(Math.min(code, CODE_MAX))];
    const own = { name, type: isMutating ? 'admit' : 'validating' };
    this.#durations.observe({ ...own, operation, rejected }, ms / 1000);
    this.#requests.inc({ ...own, operation, code: said, rejected });
    if (isRejected) this.#rejections.inc({ ...own, operation, error_type: ERRORS[outcome], rejection_code: said });
    else if (outcome === 'failed') this.#failOpen.inc(own);
  }

  #counter(name: string, help: string, labels: readonly string[]): Counter {
    const labelNames = ['name', 'type', ...labels];
    return new Counter({ name: `apiserver_admission_webhook_${name}`, help, labelNames, registers: [this.registry] });
  }
}
