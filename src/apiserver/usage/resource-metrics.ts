import { parseLabelSelector } from '../../api/label-selector-parser.ts';
import type { Node, ObjectMeta, Pod } from '../../api/objects.ts';
import { matchesLabels, parseFieldSelector, type Selector } from '../../api/selector.ts';
import { isReason, notFound } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import type { Clock } from '../../process/clock.ts';
import type { AggregatedVersion, OwnVersion } from '../aggregation/aggregator.ts';
import type { ResourceDiscovery } from '../aggregation/remote-documents.ts';
import type { Exchange } from '../exchange.ts';
import { answer } from '../handlers/endpoint.ts';
import { methodNotAllowed } from '../handlers/write.ts';
import { JSON_FORMAT } from '../negotiation/response-format.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import type { RequestInfo } from '../request-info.ts';
import { noSuchResource } from '../send-error.ts';
import { cpuRate, type Sample } from './node-sample.ts';
import type { NodeSpan, NodeUsageReader } from './node-usage.ts';

const GROUP = 'metrics.k8s.io';
const VERSION = 'v1beta1';
const API_VERSION = `${GROUP}/${VERSION}`;
const VERBS = ['get', 'list'];

const resource = (name: string, kind: string, scope: 'Cluster' | 'Namespaced'): ResourceDiscovery => ({
  resource: name,
  responseKind: { group: GROUP, version: VERSION, kind },
  scope,
  singularResource: '',
  verbs: VERBS,
});

/** The group version in discovery, with metrics-server's priorities. */
const METRICS_VERSION: AggregatedVersion = {
  group: GROUP,
  version: VERSION,
  groupPriority: 100,
  versionPriority: 100,
  resources: [resource('nodes', 'NodeMetrics', 'Cluster'), resource('pods', 'PodMetrics', 'Namespaced')],
  isFresh: true,
};

interface MetricsOptions {
  readonly registry: RegistryAccess;
  readonly usage: Pick<NodeUsageReader, 'read'>;
  readonly clock: Clock;
}

/**
 * metrics.k8s.io for `kubectl top` and autoscalers, from the kubelets' own numbers: what metrics-server does, until somebody
 * installs that one.
 */
export class ResourceMetrics implements OwnVersion {
  readonly version = METRICS_VERSION;
  readonly #options: MetricsOptions;

  constructor(options: MetricsOptions) {
    this.#options = options;
  }

  /** Answers a request for the group's resources. @throws StatusError */
  async handle(exchange: Exchange, info: RequestInfo): Promise<void> {
    const { resource: plural, subresource, name, verb } = info;
    if ((plural !== 'nodes' && plural !== 'pods') || subresource !== '') throw noSuchResource();
    if (!VERBS.includes(verb)) throw methodNotAllowed();
    const isSingle = verb === 'get' || name !== '';
    const items = plural === 'nodes' ? await this.#nodes(exchange, info) : await this.#pods(exchange, info);
    if (verb === 'get' && items[0] === undefined)
      throw notFound(`${plural === 'nodes' ? 'nodemetrics' : 'podmetrics'}.${GROUP}`, name);
    const kind = plural === 'nodes' ? 'NodeMetricsList' : 'PodMetricsList';
    const body = isSingle && verb === 'get' ? items[0] : { kind, apiVersion: API_VERSION, metadata: {}, items };
    await answer(exchange, 200, JSON.stringify(body), JSON_FORMAT);
  }

  async #nodes({ query }: Exchange, { name }: RequestInfo): Promise<object[]> {
    const { registry, usage } = this.#options;
    const nodes = await registry.list<Node>('nodes', '', { freshness: 'cache' });
    const wanted = nodes.filter(wantedBy(query, name));
    const spans = await Promise.all(wanted.map(({ metadata }) => usage.read(metadata?.name ?? '')));
    return wanted.flatMap(({ metadata }, i) => {
      const span = spans[i];
      const used = span ? usageOf(span.before.node, span.now.node) : null;
      return !span || used === null ? [] : [{ ...this.#head('NodeMetrics', metadata, span), usage: used }];
    });
  }

  async #pods({ query }: Exchange, { namespace, name }: RequestInfo): Promise<object[]> {
    const { registry, usage } = this.#options;
    const pods = await this.#running(registry, { namespace, name });
    const wanted = pods.filter(wantedBy(query, name));
    const nodes = [...new Set(wanted.map(({ spec }) => spec?.nodeName ?? ''))].filter((node) => node !== '');
    const spans = new Map(await Promise.all(nodes.map(async (node) => [node, await usage.read(node)] as const)));
    return wanted.flatMap((pod) => {
      const span = spans.get(pod.spec?.nodeName ?? '');
      const containers = span ? containersOf(pod, span) : [];
      return !span || containers.length === 0 ? [] : [{ ...this.#head('PodMetrics', pod.metadata, span), containers }];
    });
  }

  async #running(
    registry: RegistryAccess,
    { namespace, name }: Pick<RequestInfo, 'namespace' | 'name'>,
  ): Promise<readonly Pod[]> {
    if (name === '') return registry.list<Pod>('pods', namespace, { freshness: 'cache' });
    try {
      return [await registry.get<Pod>('pods', namespace, name, { freshness: 'cache' })];
    } catch (error) {
      if (isReason(error, 'NotFound')) return [];
      throw error;
    }
  }

  #head(kind: string, metadata: ObjectMeta | undefined, { before, now }: NodeSpan): object {
    const { name, namespace, labels } = metadata ?? {};
    const windowSeconds = Math.max(1, Math.round((now.node.atMs - before.node.atMs) / 1000));
    return {
      kind,
      apiVersion: API_VERSION,
      metadata: { name, namespace, labels, creationTimestamp: rfc3339(this.#options.clock.nowMs()) },
      timestamp: rfc3339(now.node.atMs),
      window: `${windowSeconds}s`,
    };
  }
}

function wantedBy(query: URLSearchParams, name: string): (object: { metadata?: ObjectMeta }) => boolean {
  const labels: Selector = parseLabelSelector(query.get('labelSelector') ?? '');
  const fields: Selector = parseFieldSelector(query.get('fieldSelector') ?? '');
  return ({ metadata = {} }) =>
    (name === '' || metadata.name === name) &&
    matchesLabels(labels, metadata.labels) &&
    matchesLabels(fields, {
      'metadata.name': metadata.name ?? '',
      'metadata.namespace': metadata.namespace ?? '',
    });
}

/** Nothing for a pod with a container that has no numbers yet: an autoscaler would take half for the whole. */
function containersOf({ metadata, spec, status }: Pod, { before, now }: NodeSpan): object[] {
  if (status?.phase !== 'Running') return [];
  const uid = metadata?.uid ?? '';
  const samples = now.pods.get(uid);
  const names = (spec?.containers ?? []).map(({ name }) => name);
  const containers = names.flatMap((name) => {
    const sample = samples?.get(name);
    const usage = sample === undefined ? null : usageOf(before.pods.get(uid)?.get(name), sample);
    return usage === null ? [] : [{ name, usage }];
  });
  return containers.length === names.length ? containers : [];
}

function usageOf(before: Sample | undefined, now: Sample): object | null {
  const nanocores = cpuRate(before, now);
  return nanocores === null ? null : { cpu: `${nanocores}n`, memory: `${Math.round(now.memoryBytes / 1024)}Ki` };
}
