import { lookup } from 'node:dns/promises';
import type { Clock } from '../../process/clock.ts';
import { Doorbell } from '../../process/doorbell.ts';
import { pause } from '../../process/pause.ts';
import { unlessAborted } from '../../process/until-aborted.ts';

export interface OutsideNamesOptions {
  readonly clock: Clock;
  readonly onChange: () => void;
  /** The IPv4 addresses of a name; by the board's own resolver unless set. */
  readonly resolve?: ((name: string) => Promise<readonly string[]>) | undefined;
}

const AGAIN_MS = 60_000;
/** How long a plan waits for new names. A slower answer causes another plan. */
const PATIENCE_MS = 3000;
/** An address stays while the name had it this recently: a name that takes turns among many must not reload the engine each minute. */
const KEEP_MS = 5 * AGAIN_MS;

/**
 * Addresses of names outside the cluster. The engine gets addresses alone, so each can be checked first, and a name server that
 * is down does not keep the engine from starting. A name keeps its last address while it does not resolve.
 */
export class OutsideNames {
  readonly #options: OutsideNamesOptions;
  readonly #found = new Map<string, { readonly address: string; readonly seenMs: number }>();
  readonly #changed = new Doorbell();
  #names: ReadonlySet<string> = new Set();
  /** Settles when all of `#names` have been asked for once. */
  #asked = Promise.withResolvers<void>();

  constructor(options: OutsideNamesOptions) {
    this.#options = options;
  }

  addressOf(name: string): string | undefined {
    return this.#found.get(name)?.address;
  }

  /** Looks exactly these names up from now on. Settles soon after the new ones are known, with whether any was new. */
  async follow(names: ReadonlySet<string>, signal: AbortSignal): Promise<boolean> {
    const hasNew = [...names].some((name) => !this.#names.has(name));
    this.#names = names;
    for (const name of this.#found.keys()) if (!names.has(name)) this.#found.delete(name);
    if (!hasNew) return false;
    this.#asked = Promise.withResolvers();
    this.#changed.ring();
    const done = new AbortController();
    await Promise.race([
      this.#asked.promise,
      pause(this.#options.clock, PATIENCE_MS, AbortSignal.any([signal, done.signal])),
    ]);
    done.abort();
    return true;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const asked = this.#asked;
      // One at a time: a look-up holds one of the few threads that the API server shares.
      for (const name of this.#names) await unlessAborted(this.#ask(name), signal);
      asked.resolve();
      await this.#changed.wait({ ms: AGAIN_MS, settleMs: 0, clock: this.#options.clock }, signal);
    }
  }

  async #ask(name: string): Promise<void> {
    const { clock, onChange, resolve = byBoard } = this.#options;
    const addresses = await resolve(name).catch((): readonly string[] => []);
    const [before, seenMs, [first]] = [this.#found.get(name), clock.monotonicMs(), addresses.toSorted()];
    if (before !== undefined && addresses.includes(before.address)) this.#found.set(name, { ...before, seenMs });
    else if (
      first !== undefined &&
      (before === undefined || addresses.length === 1 || seenMs - before.seenMs > KEEP_MS)
    ) {
      this.#found.set(name, { address: first, seenMs });
      onChange();
    }
  }
}

async function byBoard(name: string): Promise<readonly string[]> {
  return (await lookup(name, { family: 4, all: true })).map(({ address }) => address);
}
