import { unlessAborted } from './until-aborted.ts';

/** Lets a few jobs run at once, in the order in which they came. */
export class Slots {
  readonly #holdMsMax: number;
  readonly #waiting = new Set<() => void>();
  #free: number;

  /** @param holdMsMax a job that takes longer runs on without its slot: one that hangs must not stop all others */
  constructor(count: number, holdMsMax: number) {
    this.#free = count;
    this.#holdMsMax = holdMsMax;
  }

  /** Does `work` once a slot is free. @throws the signal's reason while it waits */
  async run<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T> {
    await this.#take(signal);
    let isHeld = true;
    const release = (): void => {
      if (isHeld) this.#give();
      isHeld = false;
    };
    const timer = setTimeout(release, this.#holdMsMax);
    try {
      return await work();
    } finally {
      clearTimeout(timer);
      release();
    }
  }

  async #take(signal: AbortSignal): Promise<void> {
    if (this.#free > 0) {
      this.#free -= 1;
      return;
    }
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.add(resolve);
    await unlessAborted(promise, signal).catch((error: unknown) => {
      // Its slot may have come in the same turn.
      if (!this.#waiting.delete(resolve)) this.#give();
      throw error;
    });
  }

  #give(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#free += 1;
    else if (this.#waiting.delete(next)) next();
  }
}
