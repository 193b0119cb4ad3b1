import { isDeepStrictEqual } from 'node:util';
import type { Node } from '../api/objects.ts';
import type { Informer } from '../client/informer.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause, pauseInStep } from '../process/pause.ts';
import type { ApiContact } from './api-contact.ts';
import { type PodReport, readReport } from './pod-report.ts';
import { START_PATIENCE_MS } from './saved-state.ts';

interface NeighbourReportsOptions {
  readonly nodes: Informer<Node>;
  readonly contact: ApiContact;
  /** Asks a board, this one included, for its report. @throws when it does not answer within seconds */
  readonly ask: (node: Node) => Promise<unknown>;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

const PERIOD_MS = 1_000;
/** Reports count this long after the API is back: kubelets and controllers must first bring its endpoints up to date. */
const AFTER_RETURN_MS = 45_000;
/** Time for the first answers of boards that have the API. */
const FIRST_ANSWERS_MS = 1_000;

/** Asks all boards each second which of their pods live, while the API is away. With the API, nothing is sent. */
export class NeighbourReports {
  readonly #options: NeighbourReportsOptions;
  readonly #reports = new Map<string, PodReport>();
  /** When each report came. The last one of a board that is silent now still has its pods' addresses. */
  readonly #heardMs = new Map<string, number>();
  readonly #asking = new Set<string>();
  #untilMs = Number.NEGATIVE_INFINITY;

  constructor(options: NeighbourReportsOptions) {
    this.#options = options;
  }

  of(board: string): PodReport | undefined {
    return this.#reports.get(board);
  }

  /** Settles when no board that answers has the API. @throws when aborted */
  async nobodyHasApi(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const hasApi = ([board, report]: [string, PodReport]): boolean =>
      report.hasApi && clock.monotonicMs() - (this.#heardMs.get(board) ?? 0) < 5 * PERIOD_MS;
    do await clock.sleepMs(FIRST_ANSWERS_MS, signal);
    while ([...this.#reports].some(hasApi));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { nodes, contact, clock, log, onChange } = this.#options;
    await pause(clock, START_PATIENCE_MS, signal);
    if (contact.isAway) await nodes.synced(signal).catch(() => undefined);
    for (; !signal.aborted; await pauseInStep(clock, PERIOD_MS, signal)) {
      const wasAsking = clock.monotonicMs() < this.#untilMs;
      if (contact.isAway) this.#untilMs = clock.monotonicMs() + AFTER_RETURN_MS;
      if (contact.isAway && !wasAsking) log.info('the API is away: boards ask each other which pods live');
      if (contact.isAway || wasAsking) for (const node of nodes.lister.list()) void this.#ask(node);
      else if (this.#reports.size > 0) {
        this.#reports.clear();
        this.#heardMs.clear();
        onChange();
      }
    }
  }

  /** Never throws. A board that is slow to answer holds up no other. */
  async #ask(node: Node): Promise<void> {
    const { ask, contact, clock, onChange } = this.#options;
    const name = node.metadata?.name ?? '';
    if (this.#asking.has(name)) return;
    this.#asking.add(name);
    const before = this.#reports.get(name);
    try {
      this.#reports.set(name, readReport(await ask(node), node));
      this.#heardMs.set(name, clock.monotonicMs());
    } catch {
      if (!contact.isAway) this.#reports.delete(name);
    } finally {
      this.#asking.delete(name);
    }
    if (!isDeepStrictEqual(before, this.#reports.get(name))) onChange();
  }
}
