import { isNamespaceTerminating } from '../api/namespace-terminating.ts';
import type { CoreEvent, KubeObject, ObjectReference } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import { rfc3339 } from '../api/time.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import type { ApiClient } from './api-client.ts';
import { EventCorrelator, type EventPlan, type Occurrence } from './event-correlator.ts';
import { coreEvents } from './resources.ts';

/** Tells people what happened to an object, as core/v1 Events. Never blocks and never fails: an Event may be lost. */
export interface EventRecorder {
  /** @param reason a word in CamelCase. @param message a sentence for people */
  record(about: ObjectReference, type: 'Normal' | 'Warning', reason: string, message: string): void;
  /** Writes them until aborted; what is still queued then is tried once. */
  run(signal: AbortSignal): Promise<void>;
}

/** What a recorder is made from. */
export interface EventRecorderOptions {
  readonly client: ApiClient;
  /** The part that reports, as `kubelet`, `deployment-controller`. */
  readonly component: string;
  /** On which node, if on one. */
  readonly host?: string;
  /** Events on their way at once while many wait; 1 unless set. Those about one object keep their order. */
  readonly writersMax?: number;
  readonly clock: Clock;
  readonly log: Log;
}

/** Events waiting to be written, unless it takes more to start all writers; further ones are dropped. */
const QUEUE_MAX = 1000;
/** One more is written at once for so many that wait: a small burst leaves the API server to the part's real work. */
const WAITING_PER_WRITER = 150;
/** How often an Event is tried when no API server answers, and how long between. */
const TRIES_MAX = 3;
const RETRY_MS = 2000;
/** How long the last Events may take when the part ends. */
const FAREWELL_MS = 1000;

/** A recorder that writes in the background while it runs; record() never waits and never fails. */
export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  return new QueuedRecorder(options);
}

/** The reference by which Events name an object; lists leave apiVersion and kind out, so the caller says them. */
export function referenceTo(object: KubeObject, apiVersion: string, kind: string, fieldPath?: string): ObjectReference {
  const { namespace, name, uid, resourceVersion } = object.metadata ?? {};
  return {
    apiVersion,
    kind,
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined ? {} : { name }),
    ...(uid === undefined ? {} : { uid }),
    ...(resourceVersion === undefined ? {} : { resourceVersion }),
    ...(fieldPath === undefined ? {} : { fieldPath }),
  };
}

class QueuedRecorder implements EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #correlator = new EventCorrelator();
  readonly #queue: Occurrence[] = [];
  /** By the name of the object that they are about. */
  readonly #writing = new Map<string | undefined, Promise<void>>();
  #dropped = 0;
  #serial = 0;
  #wake: () => void = () => undefined;

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  record(about: ObjectReference, type: 'Normal' | 'Warning', reason: string, message: string): void {
    if (this.#queue.length >= Math.max(QUEUE_MAX, (this.#options.writersMax ?? 1) * WAITING_PER_WRITER)) {
      this.#dropped += 1;
      return;
    }
    this.#queue.push({ about, type, reason, message, atMs: this.#options.clock.nowMs(), serial: this.#serial });
    this.#serial = (this.#serial + 1) % 1_000_000;
    this.#wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    const onAbort = (): void => this.#wake();
    signal.addEventListener('abort', onAbort, { once: true });
    while (!signal.aborted) {
      const next = this.#take();
      if (next === undefined) await new Promise<void>((resolve) => (this.#wake = resolve));
      else this.#start(next, signal);
    }
    await Promise.all(this.#writing.values());
    signal.removeEventListener('abort', onAbort);
    const farewell = AbortSignal.timeout(FAREWELL_MS);
    for (let next = this.#queue.shift(); next !== undefined && !farewell.aborted; next = this.#queue.shift())
      await this.#write(next, 1, farewell);
  }

  /** The oldest that may be written now. */
  #take(): Occurrence | undefined {
    const writers = Math.min(this.#options.writersMax ?? 1, this.#queue.length / WAITING_PER_WRITER);
    if (this.#writing.size >= writers) return undefined;
    const at = this.#queue.findIndex(({ about }) => !this.#writing.has(about.name));
    return at < 0 ? undefined : this.#queue.splice(at, 1)[0];
  }

  #start(occurrence: Occurrence, signal: AbortSignal): void {
    const { name } = occurrence.about;
    const written = this.#write(occurrence, TRIES_MAX, signal).finally(() => {
      this.#writing.delete(name);
      this.#wake();
    });
    this.#writing.set(name, written);
  }

  async #write(occurrence: Occurrence, triesMax: number, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const plan = this.#correlator.plan(occurrence);
    if (plan === undefined) return;
    for (let tries = 1; !signal.aborted; tries += 1) {
      try {
        await this.#send(occurrence, plan, signal);
        this.#reportDropped();
        return;
      } catch (error) {
        // An answer is final; without one, another server may do.
        const mayPass = isReason(error, 'ServiceUnavailable') || isReason(error, 'Timeout');
        if (!mayPass || tries >= triesMax) {
          if (!signal.aborted && !isNamespaceTerminating(error))
            log.warn('could not write an event', { reason: occurrence.reason, error });
          return;
        }
      }
      await pause(clock, RETRY_MS, signal);
    }
  }

  async #send(occurrence: Occurrence, plan: EventPlan, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    const namespace = occurrence.about.namespace ?? 'default';
    if (plan.first !== undefined) {
      const body = { count: plan.count, lastTimestamp: rfc3339(occurrence.atMs), message: plan.message };
      const key = { namespace, name: plan.first.name };
      try {
        await client.patch(coreEvents, key, { type: 'strategic', body }, { signal });
        return;
      } catch (error) {
        if (!isReason(error, 'NotFound')) throw error; // it has lived its hour: write a new one
      }
    }
    const event = this.#eventOf(occurrence, plan, namespace);
    await client.create(coreEvents, event, { signal }).catch((error: unknown) => {
      if (!isReason(error, 'AlreadyExists')) throw error; // an earlier try got through
    });
    this.#correlator.written(plan.key, event.metadata.name ?? '', occurrence.atMs);
  }

  #eventOf({ about, type, reason, atMs, serial }: Occurrence, plan: EventPlan, namespace: string): CoreEvent {
    const { component, host } = this.#options;
    // Upstream's names: the object and the time in nanoseconds, in hexadecimal.
    const moment = (BigInt(Math.trunc(atMs)) * 1_000_000n + BigInt(serial)).toString(16);
    return {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { namespace, name: `${about.name ?? 'unknown'}.${moment}` },
      involvedObject: about,
      reason,
      message: plan.message,
      type,
      count: 1,
      firstTimestamp: rfc3339(atMs),
      lastTimestamp: rfc3339(atMs),
      source: { component, ...(host === undefined ? {} : { host }) },
      reportingComponent: component,
      reportingInstance: host ?? '',
    };
  }

  #reportDropped(): void {
    if (this.#dropped === 0) return;
    this.#options.log.warn('events dropped', { count: this.#dropped });
    this.#dropped = 0;
  }
}
