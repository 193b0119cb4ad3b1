import { isConditionTrue } from '../../api/condition.ts';
import type { CoreEvent, Node } from '../../api/objects.ts';
import { parseMilli } from '../../api/quantity.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import { runReflector } from '../../client/reflector.ts';
import { coreEvents, leases, nodes } from '../../client/resources.ts';
import { inLanes } from '../../process/in-lanes.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import { runTogether } from '../../process/run-together.ts';
import type { Day } from '../messages.ts';
import { type BoardMetrics, BoardMetricsReader } from './board-metrics.ts';
import { type DayRecord, STEP_MS } from './day-record.ts';
import { eventMark, leaseMark, nodeMarks } from './marks.ts';

interface RecorderOptions {
  readonly client: ApiClient;
  readonly record: DayRecord;
  readonly clock: Clock;
  readonly log: Log;
}

/** Boards that are asked at once: each answer is held in memory while it is read. */
const READS_MAX = 4;

/** Fills the record of the last day. It asks each board once in five minutes, which is all the page does while nobody looks. */
export class Recorder {
  readonly #options: RecorderOptions;
  readonly #nodes: Informer<Node>;
  readonly #reader: BoardMetricsReader;

  constructor(options: RecorderOptions) {
    const { client, record, clock, log } = options;
    this.#options = options;
    this.#reader = new BoardMetricsReader(client);
    this.#nodes = createInformer(client, nodes, { clock, log, transform: slim });
    this.#nodes.onChange((before, now) => {
      if (before === undefined) return;
      if (now !== undefined) for (const mark of nodeMarks(before, now, clock.nowMs())) record.mark(mark);
      else for (const one of [record, this.#reader]) one.forget(before.metadata?.name ?? '');
    });
  }

  get nodes(): readonly Node[] {
    return this.#nodes.lister.list();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const sampling = async (stop: AbortSignal): Promise<void> => {
      while (!stop.aborted) {
        await pause(clock, STEP_MS - (clock.nowMs() % STEP_MS) + 1000, stop);
        await Promise.all([this.sample(stop), this.#markLease(stop)]);
      }
    };
    const events = ['Started', 'AddressAnnounced'].map((reason) => ({
      run: async (stop: AbortSignal) => this.#followEvents(reason, stop),
    }));
    await runTogether([this.#nodes, { run: sampling }, ...events], signal);
  }

  /** Asks all boards that are ready, records their answers and gives them. */
  async sample(signal: AbortSignal): Promise<Record<string, BoardMetrics>> {
    const { record, clock } = this.#options;
    const found = new Map<string, BoardMetrics>();
    const ready = this.nodes.filter((node) => isConditionTrue(node, 'Ready'));
    await inLanes(READS_MAX, ready, async ({ metadata, status }) => {
      const name = metadata?.name ?? '';
      const metrics = await this.#reader.read(name, parseMilli(status?.capacity?.['cpu'] ?? 1) / 1000, signal);
      if (metrics === undefined) return;
      found.set(name, metrics);
      record.put(name, clock.nowMs(), metrics);
    });
    return Object.fromEntries(found);
  }

  async day(signal: AbortSignal): Promise<Day> {
    await this.#markLease(signal);
    return this.#options.record.day(this.#options.clock.nowMs());
  }

  async #markLease(signal: AbortSignal): Promise<void> {
    const { client, record } = this.#options;
    const options = { signal, resourceVersion: '0' } as const;
    const lease = await client.get(leases, 'kube-system', 'bramble-api-address', options).catch(() => undefined);
    const mark = lease && leaseMark(lease);
    if (mark !== undefined) record.mark(mark);
  }

  /** No Event is kept, only its mark. */
  async #followEvents(reason: string, signal: AbortSignal): Promise<void> {
    const { client, record, clock, log } = this.#options;
    const put = (event: CoreEvent): void => {
      const mark = eventMark(event);
      if (mark !== undefined) record.mark(mark);
    };
    const sink = {
      put,
      replace: (events: readonly CoreEvent[]) => events.forEach(put),
      slim: (event: CoreEvent) => event,
      moved: () => undefined,
      remove: () => undefined,
    };
    const scope = { fieldSelector: `reason=${reason}` };
    const options = { client, resource: coreEvents, scope, sink, clock, log, pageSize: 100, random: Math.random };
    await runReflector(options, signal);
  }
}

/** The parts of a Node that are read here. */
function slim({ apiVersion, kind, metadata, status }: Node): Node {
  const { name, uid, resourceVersion } = metadata ?? {};
  const { conditions, addresses, daemonEndpoints, capacity } = status ?? {};
  return {
    apiVersion,
    kind,
    metadata: { name, uid, resourceVersion },
    status: { conditions, addresses, daemonEndpoints, capacity },
  };
}
