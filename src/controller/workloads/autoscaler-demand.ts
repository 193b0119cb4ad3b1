import { errorText } from '../../api/error-text.ts';
import type { HorizontalPodAutoscaler, MetricSpec, MetricStatus, Pod } from '../../api/objects.ts';
import { isPodReady } from '../../api/pod-facts.ts';
import { canonicalQuantity, parseMilli } from '../../api/quantity.ts';
import type { MetricsClient } from './autoscaler-metrics.ts';
import { byPodUsage, byTotal, requestsOf, type Tolerance } from './autoscaler-usage.ts';
import type { ScaleClient } from './scale-target.ts';

/** As upstream's --horizontal-pod-autoscaler-tolerance. */
const TOLERANCE = 0.1;

/** What one metric asks for. */
export interface Demand {
  readonly replicas: number;
  /** In the words of upstream's Events. */
  readonly metric: string;
  readonly status: MetricStatus;
}

/** Where metrics come from, and whom they are about. */
export interface Scaled {
  readonly metrics: MetricsClient;
  readonly scales: ScaleClient;
  readonly namespace: string;
  readonly selector: string;
  /** The pods that the selector names. */
  readonly pods: readonly Pod[];
  /** Replicas that are asked for now. */
  readonly current: number;
  readonly tolerance: Tolerance;
  readonly nowMs: number;
}

type Resource = NonNullable<MetricSpec['resource']>;
type PodsMetric = NonNullable<MetricSpec['pods']>;
type ObjectMetric = NonNullable<MetricSpec['object']>;
type ExternalMetric = NonNullable<MetricSpec['external']>;

/** How much a measure may be off before anything is done. */
export function toleranceOf({ spec }: HorizontalPodAutoscaler): Tolerance {
  const of = (text: string | number | undefined): number => (text === undefined ? TOLERANCE : parseMilli(text) / 1000);
  return { up: of(spec?.behavior?.scaleUp?.tolerance), down: of(spec?.behavior?.scaleDown?.tolerance) };
}

/** Asks for the metric, and how many replicas it wants. @throws Error when it cannot be had */
export async function demandOf(spec: MetricSpec, scaled: Scaled, signal: AbortSignal): Promise<Demand> {
  const { resource, containerResource, pods, object, external } = spec;
  const ofEachPod = resource ?? containerResource;
  if (ofEachPod !== undefined) {
    const what = ofEachPod.target.averageValue === undefined ? 'utilization' : 'usage';
    const demand = ofResource(ofEachPod, containerResource?.container, scaled, signal);
    return demand.catch(because(`failed to get ${ofEachPod.name} ${what}`));
  }
  if (pods !== undefined) return ofPods(pods, scaled, signal);
  if (object !== undefined) return ofObject(object, scaled, signal);
  if (external !== undefined) return ofExternal(external, scaled, signal);
  throw new Error(`unknown metric source type "${spec.type}"`);
}

/** For `.catch()`: says what could not be done, and why. */
function because(what: string): (error: unknown) => never {
  return (error) => {
    throw new Error(`${what}: ${errorText(error)}`, { cause: error });
  };
}

async function ofResource(
  { name, target: { averageValue, averageUtilization } }: Resource,
  container: string | undefined,
  scaled: Scaled,
  signal: AbortSignal,
): Promise<Demand> {
  const samples = await scaled.metrics
    .resource(scaled, name, container, signal)
    .catch(because(`unable to get metrics for resource ${name}`));
  const target =
    averageValue === undefined
      ? ({
          type: 'percent',
          value: averageUtilization ?? 0,
          requests: requestsOf(scaled.pods, name, container),
        } as const)
      : ({ type: 'average', value: parseMilli(averageValue) } as const);
  const { replicas, percent, average } = byPodUsage({ ...scaled, samples, target, isCpu: name === 'cpu' });
  const current = {
    averageValue: quantityOf(average),
    ...(percent === undefined ? {} : { averageUtilization: percent }),
  };
  const kind = container === undefined ? 'resource' : 'container resource';
  const metric = `${name} ${percent === undefined ? 'resource' : `${kind} utilization (percentage of request)`}`;
  const status: MetricStatus =
    container === undefined
      ? { type: 'Resource', resource: { name, current } }
      : { type: 'ContainerResource', containerResource: { name, container, current } };
  return { replicas, metric, status };
}

async function ofPods({ metric, target }: PodsMetric, scaled: Scaled, signal: AbortSignal): Promise<Demand> {
  const samples = await scaled.metrics.pods(scaled, metric, signal);
  const value = parseMilli(target.averageValue ?? '0');
  const { replicas, average } = byPodUsage({
    ...scaled,
    samples,
    target: { type: 'average', value },
    isCpu: false,
  });
  const current = { averageValue: quantityOf(average) };
  return { replicas, metric: `pods metric ${metric.name}`, status: { type: 'Pods', pods: { metric, current } } };
}

async function ofObject(
  { metric, target, describedObject }: ObjectMetric,
  scaled: Scaled,
  signal: AbortSignal,
): Promise<Demand> {
  const { apiVersion = 'v1', kind, name } = describedObject;
  const plural = await scaled.scales.qualifiedPlural({ apiVersion, kind }, signal);
  const value = await scaled.metrics.object({ namespace: scaled.namespace, name }, plural, metric, signal);
  const { replicas, current } = ofTotal(value, target, scaled);
  const status: MetricStatus = { type: 'Object', object: { metric, describedObject, current } };
  return { replicas, metric: `${kind} metric ${metric.name}`, status };
}

async function ofExternal({ metric, target }: ExternalMetric, scaled: Scaled, signal: AbortSignal): Promise<Demand> {
  const value = await scaled.metrics.external(scaled.namespace, metric, signal);
  const { replicas, current } = ofTotal(value, target, scaled);
  const status: MetricStatus = { type: 'External', external: { metric, current } };
  return { replicas, metric: `external metric ${metric.name}`, status };
}

/** Compares one number for all pods together. */
function ofTotal(
  total: number,
  { value, averageValue }: ObjectMetric['target'],
  { pods, current, tolerance }: Scaled,
): { readonly replicas: number; readonly current: { value: string } | { averageValue: string } } {
  const milli = {
    ...(value === undefined ? {} : { value: parseMilli(value) }),
    ...(averageValue === undefined ? {} : { averageValue: parseMilli(averageValue) }),
  };
  const ready = pods.filter((pod) => pod.status?.phase === 'Running' && isPodReady(pod)).length;
  const { replicas, average } = byTotal(total, milli, { current, ready, tolerance });
  const text = quantityOf(average);
  return { replicas, current: value === undefined ? { averageValue: text } : { value: text } };
}

function quantityOf(milli: number): string {
  return canonicalQuantity(`${Math.floor(milli)}m`);
}
