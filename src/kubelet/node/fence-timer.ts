import { StatusError } from '../../api/status.ts';
import type { RestartTimer } from '../../host/restart-timer.ts';
import type { Clock } from '../../process/clock.ts';

/** Age at which a timer restarts the board: from then on, nothing that it was set for runs. */
export const TIMER_SECONDS = 65;

/** Gets the word that lets a new timer replace the old ones. @throws when aborted before */
export type Permit = (signal: AbortSignal) => Promise<void>;

/** The timer that restarts this board unless it is replaced in time. Its caller makes one call at a time. */
export class FenceTimer {
  readonly #timer: RestartTimer;
  readonly #clock: Clock;
  /** When the timer in force was set, at the earliest; undefined while there is none. */
  #setMs: number | undefined;

  constructor(timer: RestartTimer, clock: Clock) {
    this.#timer = timer;
    this.#clock = clock;
  }

  get isSet(): boolean {
    return this.#setMs !== undefined;
  }

  /** Infinite while there is no timer. */
  get ageMs(): number {
    return this.#clock.monotonicMs() - (this.#setMs ?? Number.NEGATIVE_INFINITY);
  }

  /** Takes over the timers of an earlier process, whose age nobody knows, as of this age. False when there are none. */
  async inherit(ageMs: number): Promise<boolean> {
    if ((await this.#timer.armed()).length === 0) return false;
    this.#setMs = this.#clock.monotonicMs() - ageMs;
    return true;
  }

  /** Sets a new timer, then asks for the permit, and only then takes the older ones away. @throws without a permit in time */
  async renew(permit: Permit, limitMs: number, signal: AbortSignal): Promise<void> {
    const setMs = this.#clock.monotonicMs();
    const name = await this.#timer.arm(TIMER_SECONDS);
    const limit = new AbortController();
    const either = AbortSignal.any([signal, limit.signal]);
    const late = this.#clock.sleepMs(limitMs, either).then(
      () => limit.abort(new StatusError('ServiceUnavailable', 'neither the API nor enough other boards answer')),
      () => undefined,
    );
    try {
      await permit(either);
    } catch (error) {
      await this.#timer.disarm([name]);
      throw error;
    } finally {
      limit.abort();
      await late;
    }
    this.#setMs = setMs;
    await this.#timer.disarm((await this.#timer.armed()).filter((one) => one !== name));
  }

  async disarm(): Promise<void> {
    this.#setMs = undefined;
    await this.#timer.disarm(await this.#timer.armed());
  }
}
