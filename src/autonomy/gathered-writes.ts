import type { Clock } from '../process/clock.ts';
import { Doorbell } from '../process/doorbell.ts';
import type { Log } from '../process/log.ts';
import type { SealedFolder } from './sealed-folder.ts';

/** The content of a file. Two values with the same mark are as good as each other, so the second is not written. */
export interface Marked<T = unknown> {
  readonly mark: string;
  readonly value: T;
}

interface FileState {
  /** Mark of the file on disk; undefined until it was read. */
  mark: string | undefined;
  /** Gives the content that waits to be written. */
  produce: (() => Marked) | undefined;
  /** The file's allowance is used up to this time. */
  spentUntilMs: number;
}

/** A burst of changes is written once. */
const GATHER_MS = 2_000;
/** A file that changes without end is written this often, after BURST writes in a row. */
const STEADY_MS = 30_000;
const BURST = 120;
const REST_MS = 2 ** 30;

/** Writes files of a SealedFolder only when they have changed, and no more often than a card should bear. */
export class GatheredWrites {
  readonly #folder: SealedFolder;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #files = new Map<string, FileState>();
  readonly #changed = new Doorbell();

  constructor(folder: SealedFolder, clock: Clock, log: Log) {
    this.#folder = folder;
    this.#clock = clock;
    this.#log = log;
  }

  /** The latest content, written or not; undefined when there is none. */
  async read<T>(name: string): Promise<Marked<T> | undefined> {
    return (this.#files.get(name)?.produce?.() ?? (await this.#folder.read(name))) as Marked<T> | undefined;
  }

  /** Has the file written soon, unless its mark is on disk already. */
  put(name: string, content: Marked): void {
    const file = this.#files.get(name);
    if (file?.produce !== undefined || file?.mark !== content.mark) this.putLazily(name, () => content);
  }

  /** As put(), for content that is costly to make: `produce` is called once the changes are gathered. */
  putLazily(name: string, produce: () => Marked): void {
    const file = this.#files.get(name) ?? { mark: undefined, produce, spentUntilMs: Number.NEGATIVE_INFINITY };
    this.#files.set(name, Object.assign(file, { produce }));
    this.#changed.ring();
  }

  /** Removes the files that are not wanted any more. */
  async prune(isWanted: (name: string) => boolean): Promise<void> {
    for (const name of new Set([...(await this.#folder.names()), ...this.#files.keys()])) {
      // A name with a dot in front is of a write under way, or of one that a pulled plug cut short: see run().
      if (name.startsWith('.') || isWanted(name)) continue;
      this.#files.delete(name);
      await this.#folder.remove(name);
    }
  }

  /** Writes until aborted, and then all that waits. */
  async run(signal: AbortSignal): Promise<void> {
    for (const name of await this.#folder.names())
      if (name.startsWith('.')) await this.#folder.remove(name).catch(() => undefined);
    do {
      const ms = this.#isWaiting() ? GATHER_MS : REST_MS;
      await this.#changed.wait({ ms, settleMs: GATHER_MS, clock: this.#clock }, signal);
      for (const [name, file] of this.#files) await this.#write(name, file, signal.aborted);
    } while (!signal.aborted);
  }

  #isWaiting(): boolean {
    return this.#files.values().some(({ produce }) => produce !== undefined);
  }

  async #write(name: string, file: FileState, isLast: boolean): Promise<void> {
    const { produce } = file;
    const nowMs = this.#clock.monotonicMs();
    if (produce === undefined || (!isLast && file.spentUntilMs + STEADY_MS > nowMs)) return;
    // Another function from here on: a change during the write is seen as one.
    const content = produce();
    const writing = (): Marked => content;
    file.produce = writing;
    try {
      file.mark ??= ((await this.#folder.read(name)) as Marked | undefined)?.mark;
      if (file.mark !== content.mark) {
        file.spentUntilMs = Math.max(file.spentUntilMs, nowMs - BURST * STEADY_MS) + STEADY_MS;
        await this.#folder.write(name, content);
      }
      file.mark = content.mark;
      if (file.produce === writing) file.produce = undefined;
    } catch (error) {
      this.#log.warn('cannot save what this board needs to start without the API', { file: name, error });
    }
  }
}
