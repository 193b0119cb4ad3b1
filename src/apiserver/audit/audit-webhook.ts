import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import { WebhookClient, type WebhookIdentity } from '../webhook/webhook-client.ts';

/** A server that collects events; the names are those of kube-apiserver's flags (--audit-webhook-…). */
export interface AuditWebhookOptions {
  /** Where it is; called for each batch, so that a renewed certificate is used at once. */
  readonly read: () => Promise<{ readonly url: string; readonly identity: WebhookIdentity }>;
  /** Events that are sent together at most. */
  readonly batchMaxSize: number;
  /** No event waits longer for others. */
  readonly batchMaxWaitMs: number;
  /** After a failure; then longer and longer. */
  readonly initialBackoffMs: number;
}

/** Most events and bytes that wait. Those beyond are lost: requests do not wait for the collector. */
const WAITING_EVENTS_MAX = 10_000;
const WAITING_CHARACTERS_MAX = 8 * 1024 * 1024;
const TIMEOUT_MS = 30_000;
/** Upstream's (apiserver pkg/util/webhook). */
const TRIES = 5;
const BACKOFF_FACTOR = 1.5;

/** Sends events in batches to another server, as lists of audit.k8s.io/v1. */
export class AuditWebhook {
  readonly #options: AuditWebhookOptions;
  readonly #client = new WebhookClient();
  #waiting: string[] = [];
  #waitingCharacters = 0;
  #lost = 0;
  #onFull: () => void = () => undefined;

  constructor(options: AuditWebhookOptions) {
    this.#options = options;
  }

  write(event: object): void {
    const text = JSON.stringify(event);
    const isFull = this.#waitingCharacters + text.length > WAITING_CHARACTERS_MAX;
    if (isFull || this.#waiting.length >= WAITING_EVENTS_MAX) {
      this.#lost += 1;
      return;
    }
    this.#waiting.push(text);
    this.#waitingCharacters += text.length;
    if (this.#waiting.length >= this.#options.batchMaxSize) this.#onFull();
  }

  /** Sends what comes until `signal` is aborted; then, once, the rest. */
  async run(clock: Clock, log: Log, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#untilFull(clock, signal);
      if (this.#lost > 0) log.warn('the collector of audit events is behind: events are lost', { lost: this.#lost });
      this.#lost = 0;
      await this.#sendBatch(clock, log, signal);
    }
    while (this.#waiting.length > 0 && (await this.#sendBatch(clock, log, signal)));
    this.#client.close();
  }

  async #untilFull(clock: Clock, signal: AbortSignal): Promise<void> {
    if (this.#waiting.length >= this.#options.batchMaxSize) return;
    const full = new AbortController();
    this.#onFull = () => full.abort();
    // Rejects only when aborted, by either.
    await pause(clock, this.#options.batchMaxWaitMs, AbortSignal.any([signal, full.signal]));
    this.#onFull = () => undefined;
  }

  /** @returns whether they have arrived */
  async #sendBatch(clock: Clock, log: Log, signal: AbortSignal): Promise<boolean> {
    const batch = this.#waiting.splice(0, this.#options.batchMaxSize);
    this.#waitingCharacters -= batch.reduce((sum, text) => sum + text.length, 0);
    if (batch.length === 0) return true;
    let pauseMs = this.#options.initialBackoffMs;
    for (let attempt = 1; ; attempt += 1) {
      try {
        await this.#post(batch);
        return true;
      } catch (error) {
        if (attempt === TRIES || signal.aborted) {
          log.warn('audit events did not reach their collector', { lost: batch.length, error });
          return false;
        }
      }
      await pause(clock, pauseMs, signal);
      pauseMs *= BACKOFF_FACTOR;
    }
  }

  async #post(batch: readonly string[]): Promise<void> {
    const { url, identity } = await this.#options.read();
    const items = batch.map((text) => JSON.parse(text) as object);
    const body = { kind: 'EventList', apiVersion: 'audit.k8s.io/v1', metadata: {}, items };
    await this.#client.tell({ config: { url }, identity, body, timeoutMs: TIMEOUT_MS }, new AbortController().signal);
  }
}
