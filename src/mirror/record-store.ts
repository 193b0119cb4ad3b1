import { copyLabel, copyOn, MIRROR_RECORD, type MirrorRecord } from '../api/mirror-record.ts';
import { isInDoubt, type Verdict } from '../api/mirror-rules.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { readMirror, type SeenVolume } from '../client/read-mirror.ts';
import { persistentVolumes } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';

/** A rule's no. Trying again changes nothing until the record does. */
export class Refusal extends Error {
  override readonly name = 'Refusal';
}

const ANSWER_MS = 5_000;
const CONFLICTS_MAX = 5;

/** One volume's record in the API, as one board may read and swap it. */
export class RecordStore {
  readonly #context: { readonly client: ApiClient; readonly board: string; readonly clock: Clock };
  readonly #name: string;

  constructor(context: { readonly client: ApiClient; readonly board: string; readonly clock: Clock }, name: string) {
    this.#context = context;
    this.#name = name;
  }

  /** The record as it is now, never from a cache; undefined when this board has no copy. @throws StatusError */
  async read(): Promise<SeenVolume | undefined> {
    const { client, board, clock } = this.#context;
    const signal = AbortSignal.timeout(ANSWER_MS);
    return readMirror(client, this.#name, clock.nowMs(), { labelSelector: copyLabel(board), signal });
  }

  /** Applies a rule to the present record. @throws Refusal; StatusError, after which the swap may or may not happen */
  async swap(rule: (seen: SeenVolume) => Verdict): Promise<MirrorRecord> {
    for (let conflicts = 0; ; conflicts += 1) {
      const seen = await this.read();
      if (seen === undefined) throw new Refusal(`${this.#context.board} has no copy of the volume`);
      try {
        return await this.put(seen, rule(seen));
      } catch (error) {
        if (!isReason(error, 'Conflict') || conflicts === CONFLICTS_MAX) throw error;
      }
    }
  }

  /** Stores a record in place of the one that was seen. @throws Refusal, StatusError Conflict */
  async put({ volume }: SeenVolume, record: Verdict): Promise<MirrorRecord> {
    if (typeof record === 'string') throw new Refusal(record);
    const { client, board } = this.#context;
    const metadata = {
      resourceVersion: volume.metadata?.resourceVersion,
      annotations: { [MIRROR_RECORD]: JSON.stringify(record) },
      labels: { [copyLabel(board)]: copyOn(record, board) === undefined ? null : '' },
    };
    const stored = await client.patch(
      persistentVolumes,
      { namespace: '', name: this.#name },
      { type: 'merge', body: { metadata } },
      { signal: AbortSignal.timeout(ANSWER_MS) },
    );
    // A restore between the read and the patch can bring back the very version that was read.
    if (record.writer !== undefined && isInDoubt({ record, revision: Number(stored.metadata?.resourceVersion) }))
      throw new Refusal('the store was restored from a backup');
    return record;
  }
}
