import { errorText } from '../api/error-text.ts';
import type { CopyState, MirrorRecord, MirrorWriter } from '../api/mirror-record.ts';
import { mark, type SeenRecord, type Verdict, writerNote } from '../api/mirror-rules.ts';
import type { Clock } from '../process/clock.ts';
import { pause } from '../process/pause.ts';
import { Turns } from '../process/turns.ts';
import type { CopyFiles } from './copy-files.ts';
import { type RecordStore, Refusal } from './record-store.ts';

/** Writes wait so long for the API's word on a lost peer. Then they fail, since a process that waits for them cannot be killed. */
const STALL_MS = 60_000;
const RETRY_MS = 500;

type Rule = (seen: SeenRecord) => Verdict;

interface SessionRecordOptions {
  readonly store: RecordStore;
  readonly files: CopyFiles;
  readonly record: MirrorRecord;
  readonly identity: MirrorWriter;
  readonly clock: Clock;
  /** Aborted when the writer has failed or is closed. */
  readonly ended: AbortSignal;
  /** Fails the writer. */
  readonly fail: (why: string) => void;
}

/** A writer's changes to the record: one at a time, and each is in its note before it counts. */
export class SessionRecord {
  readonly #options: SessionRecordOptions;
  readonly #swaps = new Turns();
  #now: MirrorRecord;

  constructor(options: SessionRecordOptions) {
    this.#options = options;
    this.#now = options.record;
  }

  /** As this writer has stored it last. */
  get now(): MirrorRecord {
    return this.#now;
  }

  /** The rule that gives a copy this state. */
  marking(board: string, state: CopyState): Rule {
    return (seen) => mark(seen, this.#options.identity, board, state);
  }

  /** @throws Refusal, StatusError */
  async swap(rule: Rule): Promise<void> {
    const { store, files, identity, ended } = this.#options;
    await this.#swaps.run('', async () => {
      ended.throwIfAborted();
      this.#now = await store.swap(rule);
      await files.writeNote(writerNote(this.#now, identity.session));
    });
  }

  /** A swap for which writes wait. It settles only once it is stored; otherwise the writer fails. @param news for the error */
  async insist(rule: Rule, news: string): Promise<void> {
    const { clock, ended, fail } = this.#options;
    for (const endMs = clock.monotonicMs() + STALL_MS; ; await pause(clock, RETRY_MS, ended)) {
      ended.throwIfAborted();
      try {
        return await this.swap(rule);
      } catch (error) {
        if (error instanceof Refusal) fail(error.message);
        if (clock.monotonicMs() >= endMs) fail(`${news}, and the cluster cannot be told: ${errorText(error)}`);
      }
    }
  }

  /** Waits for the swap under way, which may still write the note. */
  async settled(): Promise<void> {
    await this.#swaps.run('', async () => undefined);
  }
}
