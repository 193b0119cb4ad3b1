import type { ApiClient } from '../../client/api-client.ts';
import { parseMetrics } from '../../shelf/status/metric-text.ts';
import { SHARES } from '../messages.ts';

export type BoardMetrics = Readonly<Record<string, number>>;

/** The parts of a kubelet's `/stats/summary` that are read here. A worker may send values of any type. */
interface Summary {
  readonly node?: {
    readonly cpu?: { readonly time?: unknown; readonly usageCoreNanoSeconds?: unknown };
    readonly memory?: { readonly workingSetBytes?: unknown; readonly availableBytes?: unknown };
    readonly fs?: { readonly usedBytes?: unknown; readonly availableBytes?: unknown };
  };
}

const TIMEOUT_MS = 5000;
/** Metrics of the board and of Bramble's parts; the kubelet's own are many and tell a household nothing. */
const SHOWN = /^(?:node|bramble|etcd)_/;

/** Reads boards' metrics through the API. Load is the average since the read before. */
export class BoardMetricsReader {
  readonly #client: ApiClient;
  readonly #cpu = new Map<string, { readonly atMs: number; readonly nanoseconds: number }>();

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** Undefined when the board does not answer. */
  async read(board: string, cores: number, signal: AbortSignal): Promise<BoardMetrics | undefined> {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const get = async (path: string): Promise<unknown> =>
      this.#client.request('GET', `/api/v1/nodes/${board}/proxy/${path}`, undefined, limit).catch(() => undefined);
    const [text, summary] = await Promise.all([get('metrics'), get('stats/summary')]);
    if (typeof text !== 'string') return undefined;
    const { cpu, memory, fs } = (summary as Summary | undefined)?.node ?? {};
    const all: [string, number][] = [
      ...parseMetrics(text)
        .entries()
        .filter(([name]) => SHOWN.test(name)),
      [SHARES.load, Math.min(1, this.#coresInUse(board, cpu?.time, cpu?.usageCoreNanoSeconds) / cores)],
      [SHARES.memory, shareOf(memory?.workingSetBytes, memory?.availableBytes)],
      [SHARES.disk, shareOf(fs?.usedBytes, fs?.availableBytes)],
    ];
    return Object.fromEntries(all.filter(([, value]) => Number.isFinite(value)));
  }

  forget(board: string): void {
    this.#cpu.delete(board);
  }

  /** NaN at the first read, and at the first after the board's restart. */
  #coresInUse(board: string, time: unknown, used: unknown): number {
    const [before, nanoseconds] = [this.#cpu.get(board), numberOf(used)];
    const atMs = typeof time === 'string' ? Date.parse(time) : NaN;
    this.#cpu.set(board, { atMs, nanoseconds });
    if (before === undefined || nanoseconds < before.nanoseconds || atMs <= before.atMs) return NaN;
    return (nanoseconds - before.nanoseconds) / 1e6 / (atMs - before.atMs);
  }
}

function shareOf(used: unknown, available: unknown): number {
  return numberOf(used) / (numberOf(used) + numberOf(available));
}

function numberOf(value: unknown): number {
  return typeof value === 'number' ? value : NaN;
}
