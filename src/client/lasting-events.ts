import type { ObjectReference } from '../api/objects.ts';
import type { Clock } from '../process/clock.ts';
import type { EventRecorder } from './event-recorder.ts';

/** Something that is so for as long as it is said. */
export interface LastingFact {
  readonly about: ObjectReference;
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

/** Events live for an hour: `kubectl describe` is to show a fact for as long as it is one. */
const AGAIN_MS = 50 * 60_000;

/** Events about what lasts: written once, and again before they end. */
export class LastingEvents {
  readonly #recorder: Pick<EventRecorder, 'record'>;
  readonly #clock: Clock;
  readonly #said = new Map<string, ReadonlyMap<string, number>>();

  constructor(recorder: Pick<EventRecorder, 'record'>, clock: Clock) {
    this.#recorder = recorder;
    this.#clock = clock;
  }

  /** All that is so now about what `owner` stands for. To be called again within AGAIN_MS / 5, changed or not. */
  say(owner: string, facts: readonly LastingFact[]): void {
    const nowMs = this.#clock.monotonicMs();
    const before = this.#said.get(owner);
    const now = new Map<string, number>();
    for (const { about, type, reason, message } of facts) {
      const id = `${about.uid} ${reason} ${message}`;
      const saidMs = before?.get(id);
      const isFresh = saidMs !== undefined && nowMs - saidMs < AGAIN_MS;
      if (!isFresh && !now.has(id)) this.#recorder.record(about, type, reason, message);
      now.set(id, isFresh ? saidMs : nowMs);
    }
    if (now.size === 0) this.#said.delete(owner);
    else this.#said.set(owner, now);
  }
}
