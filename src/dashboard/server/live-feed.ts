import type { Node } from '../../api/objects.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Clock } from '../../process/clock.ts';
import { pause } from '../../process/pause.ts';
import { probeTcp } from '../../wire/tcp-probe.ts';
import type { Recorder } from '../history/recorder.ts';
import type { Pulse } from '../messages.ts';

interface LiveFeedOptions {
  readonly client: ApiClient;
  readonly recorder: Pick<Recorder, 'nodes' | 'sample'>;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly probe?: typeof probeTcp | undefined;
}

const PULSE_MS = 500;
const KNOCK_TIMEOUT_MS = 300;
const KNOCK_AGAIN_MS = 50;
/** Knocks in a row without an answer: one lost packet is no pulled plug. */
const SILENT_MIN = 3;
/** Load needs two samples, so the second comes soon. */
const SECOND_SAMPLE_MS = 2000;
const SAMPLE_MS = 10_000;
const API_LOOK_MS = 2000;
const KUBELET_PORT = 10_250;

/** Knocks at the boards and samples their metrics while at least one browser looks; all browsers share the work. */
export class LiveFeed {
  readonly #options: LiveFeedOptions;
  #viewers = 0;
  #apiAwaySinceMs: number | null = null;
  #stop = new AbortController();
  #silent: NonNullable<Pulse['silent']> = {};
  #metrics: NonNullable<Pulse['metrics']> = {};

  constructor(options: LiveFeedOptions) {
    this.#options = options;
  }

  /** Pulses until aborted. @param seesBoards false: the pulses say nothing about boards */
  async *pulses(seesBoards: boolean, signal: AbortSignal): AsyncGenerator<Pulse> {
    const { clock, nodeName } = this.#options;
    this.#join();
    try {
      for (let sent: Partial<Pulse> = {}; !signal.aborted; await pause(clock, PULSE_MS, signal)) {
        const boards = { servedBy: nodeName, silent: this.#silent, metrics: this.#metrics };
        const now = { apiAwaySinceMs: this.#apiAwaySinceMs, ...(seesBoards ? boards : {}) };
        const changed = Object.entries(now).filter(([name, value]) => sent[name as keyof Pulse] !== value);
        sent = now;
        yield { nowMs: clock.nowMs(), ...Object.fromEntries(changed) };
      }
    } finally {
      if ((this.#viewers -= 1) === 0) this.#stop.abort();
    }
  }

  #join(): void {
    if ((this.#viewers += 1) > 1) return;
    this.#stop = new AbortController();
    this.#silent = {};
    this.#metrics = {};
    void this.#knock(this.#stop.signal);
    void this.#sample(this.#stop.signal);
    void this.#watchApi(this.#stop.signal);
  }

  /** Watches stay open and silent while the store has no majority, so the browser cannot tell by itself. */
  async #watchApi(signal: AbortSignal): Promise<void> {
    const { client, clock } = this.#options;
    for (this.#apiAwaySinceMs = null; !signal.aborted; await pause(clock, API_LOOK_MS, signal)) {
      const askedMs = clock.nowMs();
      const limit = AbortSignal.any([signal, AbortSignal.timeout(2 * API_LOOK_MS)]);
      const isReady = await client.request('GET', '/readyz', undefined, limit).then(Boolean, () => false);
      if (!signal.aborted) this.#apiAwaySinceMs = isReady ? null : (this.#apiAwaySinceMs ?? askedMs);
    }
  }

  async #sample(signal: AbortSignal): Promise<void> {
    for (let restMs = SECOND_SAMPLE_MS; !signal.aborted; restMs = SAMPLE_MS) {
      const metrics = await this.#options.recorder.sample(signal);
      if (!signal.aborted) this.#metrics = metrics;
      await pause(this.#options.clock, restMs, signal);
    }
  }

  async #knock(signal: AbortSignal): Promise<void> {
    const { recorder, clock } = this.#options;
    let missed = new Map<string, number>();
    while (!signal.aborted) {
      const counts = recorder.nodes.map(async (node): Promise<[string, number]> => {
        const name = node.metadata?.name ?? '';
        return [name, (await this.#isSilent(node)) ? (missed.get(name) ?? 0) + 1 : 0];
      });
      missed = new Map(await Promise.all(counts));
      const silent = [...missed.keys()].filter((name) => (missed.get(name) ?? 0) >= SILENT_MIN);
      const since = new Map(Object.entries(this.#silent));
      if (!signal.aborted && (silent.length !== since.size || silent.some((name) => !since.has(name))))
        this.#silent = Object.fromEntries(silent.map((name) => [name, since.get(name) ?? clock.nowMs()]));
      const isUnsure = missed.values().some((count) => count > 0 && count < SILENT_MIN);
      await pause(clock, isUnsure ? KNOCK_AGAIN_MS : PULSE_MS, signal);
    }
  }

  async #isSilent({ status }: Node): Promise<boolean> {
    const { probe = probeTcp } = this.#options;
    const address = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
    const port = status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0;
    if (address === undefined || !(port >= 0 && port < 65_536)) return false;
    return (await probe(address, port || KUBELET_PORT, KNOCK_TIMEOUT_MS)) === 'silent';
  }
}
