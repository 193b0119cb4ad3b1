import { conditionOf } from '../../api/condition.ts';
import { isDeleting } from '../../api/object-facts.ts';
import type { Pod } from '../../api/objects.ts';
import { parseMilli } from '../../api/quantity.ts';

/** How many replicas a measured use asks for (pkg/controller/podautoscaler/replica_calculator.go). Values are in thousandths. */

/** How long after its start a pod's CPU does not count: a start says nothing of the load. */
const CPU_START_MS = 300_000;
const FIRST_READINESS_MS = 30_000;

/** What a pod used, and when and for how long that was measured. */
export interface Sample {
  readonly value: number;
  readonly timeMs: number;
  readonly windowMs: number;
}

/** How far the use may be from its target with nothing done, as parts of it. */
export interface Tolerance {
  readonly up: number;
  readonly down: number;
}

/** What a metric asks for, and what it stands at. */
export interface Proposal {
  readonly replicas: number;
  /** The average per pod; of an object, its own value. */
  readonly average: number;
  /** Percentage of what the pods request, where the target is one. */
  readonly percent?: number;
}

interface UsageInput {
  readonly pods: readonly Pod[];
  /** By name of the pod. */
  readonly samples: ReadonlyMap<string, Sample>;
  readonly target:
    | { readonly type: 'average'; readonly value: number }
    | { readonly type: 'percent'; readonly value: number; readonly requests: ReadonlyMap<string, number> };
  readonly isCpu: boolean;
  readonly current: number;
  readonly tolerance: Tolerance;
  readonly nowMs: number;
}

/** Whether nothing is to be done about a ratio of use to target. */
function isTolerable(ratio: number, { up, down }: Tolerance): boolean {
  return 1 - down <= ratio && ratio <= 1 + up;
}

/** Compares the pods' own use. Pods that are not ready or not measured never reverse the direction. @throws Error */
export function byPodUsage(input: UsageInput): Proposal {
  const { pods, samples, target, current, tolerance } = input;
  if (pods.length === 0) throw new Error('no pods returned by selector while calculating replica count');
  const groups = Map.groupBy(pods, (pod) => groupOf(pod, samples.get(pod.metadata?.name ?? ''), input));
  const namesOf = (group: Group): readonly string[] =>
    (groups.get(group) ?? []).map(({ metadata }) => metadata?.name ?? '');
  const measured = new Map(namesOf('ready').map((name) => [name, samples.get(name)?.value ?? 0]));
  if (measured.size === 0) throw new Error('did not receive metrics for targeted pods (pods might be unready)');
  const { ratio, ...stands } = ratioOf(measured, target);
  const [unready, missing] = [namesOf('unready'), namesOf('missing')];
  const countsUnready = unready.length > 0 && ratio > 1;
  if (!countsUnready && missing.length === 0)
    return { ...stands, replicas: isTolerable(ratio, tolerance) ? current : Math.ceil(ratio * measured.size) };
  // The others are taken to use nothing when more pods are asked for, and all they should when fewer are.
  for (const name of missing) measured.set(name, ratio > 1 ? 0 : fullUse(name, target));
  if (countsUnready) for (const name of unready) measured.set(name, 0);
  const next = ratioOf(measured, target).ratio;
  const replicas = Math.ceil(next * measured.size);
  const turns = (ratio - 1) * (next - 1) < 0 || (next < 1 && replicas > current) || (next > 1 && replicas < current);
  return { ...stands, replicas: turns || isTolerable(next, tolerance) ? current : replicas };
}

type Group = 'ready' | 'unready' | 'missing' | 'ignored';

function groupOf(pod: Pod, sample: Sample | undefined, { isCpu, nowMs }: UsageInput): Group {
  if (isDeleting(pod) || pod.status?.phase === 'Failed') return 'ignored';
  if (pod.status?.phase === 'Pending') return 'unready';
  if (sample === undefined) return 'missing';
  if (!isCpu) return 'ready';
  const ready = conditionOf(pod, 'Ready');
  const startMs = Date.parse(pod.status?.startTime ?? '');
  if (ready === undefined || Number.isNaN(startMs)) return 'unready';
  const sinceMs = Date.parse(ready.lastTransitionTime ?? '');
  const isUnready = ready.status === 'False';
  const isNew = startMs + CPU_START_MS > nowMs;
  const isWaitedFor = isNew
    ? isUnready || sample.timeMs < sinceMs + sample.windowMs
    : isUnready && startMs + FIRST_READINESS_MS > sinceMs;
  return isWaitedFor ? 'unready' : 'ready';
}

function fullUse(name: string, target: UsageInput['target']): number {
  if (target.type === 'average') return target.value;
  return ((target.requests.get(name) ?? 0) * Math.max(100, target.value)) / 100;
}

function ratioOf(
  measured: ReadonlyMap<string, number>,
  target: UsageInput['target'],
): { readonly ratio: number; readonly average: number; readonly percent?: number } {
  const sum = [...measured.values()].reduce((total, value) => total + value, 0);
  const average = Math.floor(sum / measured.size);
  if (target.type === 'average') return { ratio: average / target.value, average };
  const requested = [...measured.keys()].reduce((total, name) => total + (target.requests.get(name) ?? 0), 0);
  if (requested === 0) throw new Error('no metrics returned matched known pods');
  const percent = Math.floor((sum * 100) / requested);
  return { ratio: percent / target.value, average, percent };
}

/** Compares a value that belongs to no pod: an object's, or one from outside the cluster. */
export function byTotal(
  value: number,
  target: { readonly value?: number; readonly averageValue?: number },
  { current, ready, tolerance }: { readonly current: number; readonly ready: number; readonly tolerance: Tolerance },
): Proposal {
  if (target.value !== undefined) {
    const ratio = value / target.value;
    if (current === 0) return { replicas: Math.ceil(ratio), average: value };
    return { replicas: isTolerable(ratio, tolerance) ? current : Math.ceil(ratio * ready), average: value };
  }
  const each = target.averageValue ?? 1;
  const replicas = isTolerable(value / (each * current), tolerance) ? current : Math.ceil(value / each);
  return { replicas, average: Math.ceil(value / Math.max(1, current)) };
}

/** What each pod requests of a resource, or one container of it. @throws Error when one does not say */
export function requestsOf(pods: readonly Pod[], resource: string, container?: string): ReadonlyMap<string, number> {
  return new Map(
    pods.map((pod) => {
      const name = pod.metadata?.name ?? '';
      const whole = pod.spec?.resources?.requests?.[resource];
      if (container === undefined && whole !== undefined) return [name, parseMilli(whole)];
      const sidecars = (pod.spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
      const parts = [...(pod.spec?.containers ?? []), ...sidecars].filter(
        (one) => container === undefined || one.name === container,
      );
      const sum = parts.reduce((total, part) => {
        const request = part.resources?.requests?.[resource];
        if (request === undefined)
          throw new Error(`missing request for ${resource} in container ${part.name} of Pod ${name}`);
        return total + parseMilli(request);
      }, 0);
      return [name, sum];
    }),
  );
}
