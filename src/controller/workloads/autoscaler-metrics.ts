import { errorText } from '../../api/error-text.ts';
import type { LabelSelector } from '../../api/objects.ts';
import { parseMilli } from '../../api/quantity.ts';
import { formatSelector, selectorOf } from '../../api/selector.ts';
import { isReason } from '../../api/status.ts';
import { parseDurationMs } from '../../api/time.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Sample } from './autoscaler-usage.ts';
import type { ScaleTarget } from './scale-target.ts';

interface PodMetricsList {
  readonly items: readonly {
    readonly metadata: { readonly name: string };
    readonly timestamp: string;
    readonly window: string;
    readonly containers: readonly { readonly name: string; readonly usage: Readonly<Record<string, string>> }[];
  }[];
}

interface MetricValueList {
  readonly items: readonly {
    readonly describedObject: { readonly name: string };
    readonly timestamp: string;
    readonly windowSeconds?: number;
    readonly value: string;
  }[];
}

/** Asks the metrics APIs, whoever serves them: metrics.k8s.io, custom.metrics.k8s.io, external.metrics.k8s.io. */
export class MetricsClient {
  readonly #client: ApiClient;

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** What pods use of a resource, by name. @param container that container alone; all of the pod unless set */
  async resource(
    { namespace, selector }: { readonly namespace: string; readonly selector: string },
    resource: string,
    container: string | undefined,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, Sample>> {
    const path = `/apis/metrics.k8s.io/v1beta1/namespaces/${namespace}/pods?labelSelector=${encodeURIComponent(selector)}`;
    const { items } = await this.#fetch<PodMetricsList>('resource', path, signal);
    const samples = new Map<string, Sample>();
    for (const { metadata, timestamp, window, containers } of items) {
      const parts = containers.filter(({ name }) => container === undefined || name === container);
      const usages = parts.map(({ usage }) => usage[resource]);
      if (parts.length === 0 || usages.includes(undefined)) continue;
      const value = usages.reduce((sum, usage) => sum + parseMilli(usage ?? '0'), 0);
      samples.set(metadata.name, { value, timeMs: Date.parse(timestamp), windowMs: parseDurationMs(window) ?? 60_000 });
    }
    if (samples.size === 0) throw new Error('no metrics returned from resource metrics API');
    return samples;
  }

  /** A metric of each pod that matches. */
  async pods(
    { namespace, selector }: { readonly namespace: string; readonly selector: string },
    metric: { readonly name: string; readonly selector?: LabelSelector },
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, Sample>> {
    const query = new URLSearchParams({ labelSelector: selector, metricLabelSelector: textOf(metric.selector) });
    const path = `/apis/custom.metrics.k8s.io/v1beta2/namespaces/${namespace}/pods/*/${metric.name}?${query.toString()}`;
    const { items } = await this.#fetch<MetricValueList>('custom', path, signal);
    if (items.length === 0) throw new Error('no metrics returned from custom metrics API');
    return new Map(
      items.map(({ describedObject, timestamp, windowSeconds = 60, value }) => [
        describedObject.name,
        { value: parseMilli(value), timeMs: Date.parse(timestamp), windowMs: windowSeconds * 1000 },
      ]),
    );
  }

  /** A metric of one object. @param plural with its group, as `ingresses.networking.k8s.io` */
  async object(
    { namespace, name }: Pick<ScaleTarget, 'namespace' | 'name'>,
    plural: string,
    metric: { readonly name: string; readonly selector?: LabelSelector },
    signal: AbortSignal,
  ): Promise<number> {
    const query = new URLSearchParams({ metricLabelSelector: textOf(metric.selector) });
    const path = `/apis/custom.metrics.k8s.io/v1beta2/namespaces/${namespace}/${plural}/${name}/${metric.name}?${query.toString()}`;
    const { items } = await this.#fetch<MetricValueList>('custom', path, signal);
    const [found] = items;
    if (found === undefined) throw new Error('no metrics returned from custom metrics API');
    return parseMilli(found.value);
  }

  /** The sum of an external metric's series. */
  async external(
    namespace: string,
    metric: { readonly name: string; readonly selector?: LabelSelector },
    signal: AbortSignal,
  ): Promise<number> {
    const query = new URLSearchParams({ labelSelector: textOf(metric.selector) });
    const path = `/apis/external.metrics.k8s.io/v1beta1/namespaces/${namespace}/${metric.name}?${query.toString()}`;
    const { items } = await this.#fetch<MetricValueList>('external', path, signal);
    if (items.length === 0) throw new Error('no metrics returned from external metrics API');
    return items.reduce((sum, { value }) => sum + parseMilli(value), 0);
  }

  /** @throws Error in upstream's words, which people find in the autoscaler's conditions */
  async #fetch<List>(api: 'resource' | 'custom' | 'external', path: string, signal: AbortSignal): Promise<List> {
    try {
      return (await this.#client.request('GET', path, undefined, signal)) as List;
    } catch (error) {
      signal.throwIfAborted();
      const isUnserved = isReason(error, 'NotFound');
      const why = isUnserved ? 'the server could not find the requested resource' : errorText(error);
      throw new Error(`unable to fetch metrics from ${api} metrics API: ${why}`, { cause: error });
    }
  }
}

function textOf(selector: LabelSelector | undefined): string {
  return formatSelector(selectorOf(selector) ?? []);
}
