import { isConditionTrue } from '../api/condition.ts';
import type { Node } from '../api/objects.ts';
import { CLOCK_DRIFT, releasingOf } from '../api/sole-pod.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pauseInStep } from '../process/pause.ts';

export interface WitnessOptions {
  /** As last heard from the API. */
  readonly nodes: () => readonly Node[];
  /** The pods that this board has given up, on its disk. A write has reached the disk when it settles. */
  readonly disk: { read(): Promise<readonly string[]>; write(keys: readonly string[]): Promise<void> };
  readonly clock: Clock;
  readonly log: Log;
}

const LOOK_MS = 1_000;
/** Pods that are remembered as given up; and for each board, as vouched for. */
const PODS_MAX = 2_000;
/** Longer than any board's promise. */
const VOUCH_KEPT_MS = 3_600_000;

/**
 * This board's part in keeping other boards' sole pods from running twice (controller/README.md, "Never twice"). It vouches for a
 * pod until the controller asks to release it, and agrees to that once its last vouch has run out.
 */
export class Witness {
  readonly #options: WitnessOptions;
  /** `board/uid`, oldest first; undefined until the disk is read. Invariant: no pod in it is ever vouched for again. */
  #refused: Set<string> | undefined;
  /** Invariant: all are on the disk, and in #refused. */
  #written: ReadonlySet<string> = new Set();
  readonly #vouchedMs = new Map<string, number>();
  /** The process before this one may have vouched for any pod until then. */
  readonly #startMs: number;

  constructor(options: WitnessOptions) {
    this.#options = options;
    this.#startMs = options.clock.monotonicMs();
  }

  /**
   * Those of a board's pods that it may run for the time of its promise from now on.
   *
   * @param isStart the pods do not run yet. The board must have been ready when the API last spoke: an owner may have deleted the
   * pods of a lost board by force, which no witness is asked about.
   */
  vouch(board: string, uids: readonly string[], isStart: boolean): readonly string[] {
    const { nodes, clock } = this.#options;
    const node = nodes().find(({ metadata }) => metadata?.name === board);
    const refused = this.#refused;
    if (refused === undefined || node === undefined || (isStart && !isConditionTrue(node, 'Ready'))) return [];
    let room = PODS_MAX - [...this.#vouchedMs.keys()].filter((key) => key.startsWith(`${board}/`)).length;
    return uids.filter((uid) => {
      const key = `${board}/${uid}`;
      const isNew = !this.#vouchedMs.has(key);
      if (refused.has(key) || (isNew && room <= 0)) return false;
      if (isNew) room -= 1;
      this.#vouchedMs.set(key, clock.monotonicMs());
      return true;
    });
  }

  /** Uids of the pods that are being released with this board's consent, for its Lease. */
  givenUp(): readonly string[] {
    const nowMs = this.#options.clock.monotonicMs();
    const isOver = (key: string, seconds: number): boolean =>
      nowMs - (this.#vouchedMs.get(key) ?? this.#startMs) >= seconds * 1000 * CLOCK_DRIFT;
    return this.#releasing().flatMap(({ key, uid, seconds }) =>
      this.#written.has(key) && isOver(key, seconds) ? [uid] : [],
    );
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    for (; !signal.aborted; await pauseInStep(clock, LOOK_MS, signal))
      await this.#look().catch((error: unknown) =>
        log.warn('cannot note which pods other boards have lost', { error }),
      );
  }

  async #look(): Promise<void> {
    const { disk, clock } = this.#options;
    if (this.#refused === undefined) {
      this.#written = new Set(await disk.read());
      this.#refused = new Set(this.#written);
    }
    for (const [key, ms] of this.#vouchedMs) if (clock.monotonicMs() - ms > VOUCH_KEPT_MS) this.#vouchedMs.delete(key);
    const asked = this.#releasing().filter(({ key }) => !this.#written.has(key));
    if (asked.length === 0) return;
    const keys = [...new Set([...this.#refused, ...asked.map(({ key }) => key)])].slice(-PODS_MAX);
    this.#refused = new Set(keys);
    await disk.write(keys);
    this.#written = new Set(keys);
  }

  #releasing(): readonly { readonly key: string; readonly uid: string; readonly seconds: number }[] {
    return this.#options
      .nodes()
      .flatMap((node) =>
        [...releasingOf(node)].map(([uid, seconds]) => ({ key: `${node.metadata?.name}/${uid}`, uid, seconds })),
      );
  }
}
