import { collectProcessMetrics, Counter, Gauge, Histogram, MetricRegistry } from '../process/metrics.ts';
import { qualifiedResource } from '../api/kinds/kind.ts';
import type { KindTable } from '../api/kinds/kind-table.ts';
import type { WatchCaches } from './watch/watch-caches.ts';
import type { FlowControl } from './flow-control/flow-control.ts';
import type { RequestInfo } from './request-info.ts';

const SECONDS = [0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60];

const DURATIONS = 'apiserver_request_duration_seconds';
const LABELS = ['verb', 'group', 'version', 'resource', 'subresource', 'scope', 'component'];
const NOTHING = { group: '', version: '', resource: '', subresource: '' };
/** API verbs that upstream counts under other names. */
const VERBS: Readonly<Record<string, string>> = { create: 'POST', update: 'PUT' };
const STREAMS = new Set(['attach', 'exec', 'portforward', 'proxy']);
/** HTTP methods with a label of their own; all others count as `other`. */
const KNOWN_VERBS = new Set('CONNECT DELETE DELETECOLLECTION GET HEAD LIST OPTIONS PATCH POST PUT WATCH'.split(' '));
/** Paths that metrics tell apart among those that are no resources. */
const PATH = /^\/(?:api|apis|healthz|livez|metrics|openapi\/v2|openapi\/v3|readyz|version)(?=\/|$)/;

/** How a request ended. */
export interface Answered {
  readonly method: string;
  readonly code: number;
  readonly ms: number;
  readonly isDryRun: boolean;
}

/** Labels name only what is served: each set of labels is kept as a series, and clients may send any text. */
function labelsOf(info: RequestInfo, method: string, kinds: KindTable): Record<string, string> {
  const { isResourceRequest, verb, group, version, resource, subresource, namespace, name, path } = info;
  if (!isResourceRequest)
    return {
      ...NOTHING,
      verb: known(method),
      subresource: PATH.exec(path)?.[0] ?? '',
      scope: '',
      component: '',
    };
  const kind = kinds.byPath(group, version, resource);
  const isServed = subresource === '' || kind?.subresources.some((one) => one.name === subresource) === true;
  const what = kind === undefined || !isServed ? NOTHING : { group, version, resource, subresource };
  const said = STREAMS.has(subresource) ? 'connect' : (VERBS[verb] ?? verb);
  const scope = name !== '' || verb === 'create' ? 'resource' : namespace !== '' ? 'namespace' : 'cluster';
  return { verb: known(said), ...what, scope, component: 'apiserver' };
}

function known(verb: string): string {
  const upper = verb.toUpperCase();
  return KNOWN_VERBS.has(upper) ? upper : 'other';
}

/** What is counted and measured, under upstream's names. */
export class RequestMetrics {
  readonly registry = new MetricRegistry();
  readonly #requests = new Counter({
    name: 'apiserver_request_total',
    help: 'Counter of apiserver requests broken out for each verb, group, version, resource, scope and HTTP code.',
    labelNames: [...LABELS, 'code', 'dry_run'],
    registers: [this.registry],
  });
  readonly #durations = new Histogram({
    name: DURATIONS,
    help: 'Response latency distribution in seconds for each verb, group, version, resource and scope.',
    labelNames: [...LABELS, 'dry_run'],
    buckets: SECONDS,
    registers: [this.registry],
  });
  readonly #inFlight = new Gauge({
    name: 'apiserver_current_inflight_requests',
    help: 'Number of requests that are being worked on, by kind.',
    labelNames: ['request_kind'],
    registers: [this.registry],
  });
  readonly #seats = {
    nominal: this.#perLevel('nominal_limit_seats', 'Seats that a priority level has when all are busy.'),
    taken: this.#perLevel('current_executing_seats', 'Seats that requests of a priority level take.'),
    waiting: this.#perLevel('current_inqueue_requests', 'Requests of a priority level that wait.'),
    rejected: this.#perLevel('rejected_requests_total', 'Requests of a priority level that were refused.'),
  };
  readonly #longRunning = new Gauge({
    name: 'apiserver_longrunning_requests',
    help: 'Number of watches and streams.',
    labelNames: LABELS,
    registers: [this.registry],
  });
  readonly #objects = new Gauge({
    name: 'apiserver_storage_objects',
    help: 'Number of objects in the watch cache, by resource.',
    labelNames: ['resource'],
    registers: [this.registry],
  });

  readonly #kinds: KindTable;
  readonly #more: readonly MetricRegistry[];

  /** @param more what other parts in this process count; /metrics shows it too */
  constructor(kinds: KindTable, more: readonly MetricRegistry[] = []) {
    this.#kinds = kinds;
    this.#more = more;
    collectProcessMetrics(this.registry);
  }

  /** Counts a request that is over. */
  observe(info: RequestInfo, answered: Answered): void {
    const { method, code, ms, isDryRun } = answered;
    const labels = labelsOf(info, method, this.#kinds);
    labels['dry_run'] = isDryRun ? 'All' : '';
    this.#requests.inc({ ...labels, code: String(code) });
    if (info.verb !== 'watch') this.#durations.observe(labels, ms / 1000);
  }

  countLongRunning(info: RequestInfo, method: string, change: 1 | -1): void {
    this.#longRunning.inc(labelsOf(info, method, this.#kinds), change);
  }

  watchFlows(flows: FlowControl): void {
    this.#onCollect(() => {
      this.#inFlight.set({ request_kind: 'readOnly' }, flows.inFlight.reads);
      this.#inFlight.set({ request_kind: 'mutating' }, flows.inFlight.writes);
      for (const { name, nominal, taken, waiting, rejected } of flows.state()) {
        const labels = { priority_level: name };
        this.#seats.nominal.set(labels, nominal);
        this.#seats.taken.set(labels, taken);
        this.#seats.waiting.set(labels, waiting);
        this.#seats.rejected.set(labels, rejected);
      }
    });
  }

  watchCaches(caches: WatchCaches): void {
    this.#onCollect(() => {
      const sizes = new Map([...caches.all()].map(([prefix, cache]) => [prefix, cache.size]));
      for (const kind of this.#kinds.all()) {
        const size = kind.storedAs === undefined ? sizes.get(`/registry/${kind.storagePrefix}/`) : undefined;
        if (size !== undefined) this.#objects.set({ resource: qualifiedResource(kind) }, size);
      }
    });
  }

  #perLevel(name: string, help: string): Gauge {
    const registers = [this.registry];
    return new Gauge({ name: `apiserver_flowcontrol_${name}`, help, labelNames: ['priority_level'], registers });
  }

  readonly #collectors: (() => void)[] = [];

  #onCollect(collect: () => void): void {
    this.#collectors.push(collect);
  }

  /** Everything in Prometheus' text form. */
  async text(): Promise<string> {
    for (const collect of this.#collectors) collect();
    const texts = await Promise.all([this.registry, ...this.#more].map((one) => one.metrics()));
    // Dashboards ask for this name. Upstream leaves the time in webhooks and queues out of it; here it is the same histogram.
    const durations = await this.registry.getSingleMetricAsString(DURATIONS);
    return `${texts.join('')}${durations.replaceAll(DURATIONS, 'apiserver_request_sli_duration_seconds')}\n`;
  }
}
