import type { Disk } from '../host/disk.ts';
import { encodeCheckpoint } from './checkpoint.ts';
import { writeCheckpoint } from './log/checkpoint-file.ts';
import type { CheckpointMeta } from './log/checkpoint-file.ts';
import type { SegmentedLog } from './log/segmented-log.ts';
import type { StateMachine } from './state-machine.ts';

/** What a checkpointer starts from. */
export interface CheckpointerOptions {
  readonly disk: Disk;
  readonly log: SegmentedLog;
  readonly state: StateMachine;
  /** Bytes that must have been appended since the last one. */
  readonly checkpointLogBytes: number;
  /** Length of the last checkpoint; 0 when there is none. */
  readonly checkpointBytes: number;
  /** In the log since then, or on the disk for it. */
  readonly loggedBytes: number;
  /** The disk failed: the process is to end. */
  readonly onFailed: (error: unknown) => void;
  /** The disk had no room: the log grows on until the next try, which comes after as many bytes again. */
  readonly onFull: (error: unknown) => void;
}

/** Writes checkpoints so seldom that they at most double what is written, and gives the log's segments back. */
export class Checkpointer {
  readonly #options: CheckpointerOptions;
  #checkpointBytes: number;
  /** Where the log was then, in bytes since it was opened. */
  #atBytes: number;
  #writing: Promise<void> | undefined;

  constructor(options: CheckpointerOptions) {
    this.#options = options;
    this.#checkpointBytes = options.checkpointBytes;
    this.#atBytes = -options.loggedBytes;
  }

  /** Begins one if it is due and none is under way. @param meta tells where the state stands */
  maybeWrite(meta: () => CheckpointMeta): void {
    const { log, checkpointLogBytes, onFailed } = this.#options;
    const due = this.#atBytes + Math.max(checkpointLogBytes, this.#checkpointBytes);
    if (this.#writing !== undefined || log.plainBytes < due) return;
    this.#atBytes = log.plainBytes;
    this.#writing = this.#write(meta()).catch(onFailed);
  }

  /** A checkpoint of so many bytes came from the leader. */
  replaced(bytes: number): void {
    this.#checkpointBytes = bytes;
    this.#atBytes = this.#options.log.plainBytes;
  }

  /** Settles when none is under way. */
  async idle(): Promise<void> {
    await this.#writing;
  }

  async #write(meta: CheckpointMeta): Promise<void> {
    const { disk, log, state, onFull } = this.#options;
    const bytes = await writeCheckpoint(disk, meta, encodeCheckpoint(state), log.format).catch((error: unknown) => {
      // Nothing is lost by it: the last checkpoint is there, and all that follows it.
      if (!isFull(error)) throw error;
      onFull(error);
    });
    if (bytes !== undefined) {
      this.#checkpointBytes = bytes;
      await log.release(meta.index);
    }
    this.#writing = undefined;
  }
}

function isFull(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');
}
