import type { HorizontalPodAutoscaler, HPAScalingRules } from '../../api/objects.ts';

/** How far and how fast a recommendation is followed (pkg/controller/podautoscaler/horizontal.go). */

const DOWN_WINDOW_SECONDS = 300;

/** A recommendation that was made, or a change of replicas, and when. */
export interface Dated {
  readonly value: number;
  readonly timeMs: number;
}

/** What is remembered of an autoscaler. */
export interface Memory {
  readonly recommendations: readonly Dated[];
  /** Replicas that came (positive) or went. */
  readonly changes: readonly Dated[];
}

/** Why a condition is as it is. */
export interface Why {
  readonly reason: string;
  readonly message: string;
}

/** How many replicas there are to be, and what held the recommendation back. */
export interface Decision {
  readonly replicas: number;
  readonly stabilized: Why | undefined;
  readonly limited: Why | undefined;
}

interface Question {
  readonly autoscaler: HorizontalPodAutoscaler;
  readonly memory: Memory;
  readonly current: number;
  readonly recommended: number;
  readonly nowMs: number;
}

/** What becomes of a recommendation: first calmed by those before it, then kept within the limits. */
export function decideReplicas(question: Question): Decision {
  const { current, recommended, autoscaler } = question;
  const calm = stabilize(question);
  const isUp = autoscaler.spec?.behavior !== undefined && recommended >= current;
  const stabilized = isUp
    ? why(
        'ScaleUpStabilized',
        'recent recommendations were lower than current one, applying the lowest recent recommendation',
      )
    : why(
        'ScaleDownStabilized',
        'recent recommendations were higher than current one, applying the highest recent recommendation',
      );
  const { replicas, limited } = limit(question, calm);
  return {
    replicas,
    stabilized: calm === recommended ? undefined : stabilized,
    limited: replicas === calm ? undefined : limited,
  };
}

function why(reason: string, message: string): Why {
  return { reason, message };
}

function stabilize({ autoscaler, memory, current, recommended, nowMs }: Question): number {
  const { behavior } = autoscaler.spec ?? {};
  const within = (seconds: number): readonly number[] =>
    memory.recommendations.filter(({ timeMs }) => timeMs > nowMs - seconds * 1000).map(({ value }) => value);
  const highest = Math.max(
    recommended,
    ...within(behavior?.scaleDown?.stabilizationWindowSeconds ?? DOWN_WINDOW_SECONDS),
  );
  if (behavior === undefined) return highest;
  const lowest = Math.min(recommended, ...within(behavior.scaleUp?.stabilizationWindowSeconds ?? 0));
  return Math.min(Math.max(current, lowest), highest);
}

function limit(question: Question, wanted: number): { readonly replicas: number; readonly limited: Why } {
  const { autoscaler, current } = question;
  const { behavior, minReplicas = 1 } = autoscaler.spec ?? {};
  const maxReplicas = autoscaler.spec?.maxReplicas ?? 1;
  const upMax =
    behavior === undefined ? Math.max(2 * current, 4) : Math.max(current, rateLimit(question, behavior.scaleUp, 1));
  const downMin = behavior === undefined ? 0 : Math.min(current, rateLimit(question, behavior.scaleDown, -1));
  if (wanted > Math.min(maxReplicas, upMax) && (behavior === undefined || wanted > current))
    return upMax < maxReplicas
      ? {
          replicas: upMax,
          limited: why('ScaleUpLimit', 'the desired replica count is increasing faster than the maximum scale rate'),
        }
      : {
          replicas: maxReplicas,
          limited: why('TooManyReplicas', 'the desired replica count is more than the maximum replica count'),
        };
  if (wanted < Math.max(minReplicas, downMin) && (behavior === undefined || wanted < current))
    return downMin > minReplicas
      ? {
          replicas: downMin,
          limited: why('ScaleDownLimit', 'the desired replica count is decreasing faster than the maximum scale rate'),
        }
      : {
          replicas: minReplicas,
          limited: why('TooFewReplicas', 'the desired replica count is less than the minimum replica count'),
        };
  return { replicas: wanted, limited: why('', '') };
}

/** How many replicas there may be by now, by the policies of one direction. @param sign 1 for up, -1 for down */
function rateLimit({ memory, current, nowMs }: Question, rules: HPAScalingRules | undefined, sign: 1 | -1): number {
  if (rules?.selectPolicy === 'Disabled') return current;
  const limits = (rules?.policies ?? []).map(({ type, value, periodSeconds }) => {
    const recent = memory.changes.filter(({ timeMs }) => timeMs > nowMs - periodSeconds * 1000);
    const before = current - recent.reduce((sum, change) => sum + change.value, 0);
    if (type === 'Pods') return before + sign * value;
    return sign > 0 ? Math.ceil(before * (1 + value / 100)) : Math.trunc(before * (1 - value / 100));
  });
  if (limits.length === 0) return sign > 0 ? Infinity : 0;
  const isFarthest = rules?.selectPolicy !== 'Min';
  return sign > 0 === isFarthest ? Math.max(...limits) : Math.min(...limits);
}

/** The memory with one entry more, and without those that no rule looks at. */
export function remember(
  memory: Memory,
  autoscaler: HorizontalPodAutoscaler,
  news: Partial<Record<keyof Memory, Dated>>,
): Memory {
  const { scaleUp, scaleDown } = autoscaler.spec?.behavior ?? {};
  const windows = [scaleUp, scaleDown].flatMap((rules) => [
    rules?.stabilizationWindowSeconds ?? DOWN_WINDOW_SECONDS,
    ...(rules?.policies ?? []).map(({ periodSeconds }) => periodSeconds),
  ]);
  const keep = (list: readonly Dated[], one: Dated | undefined): readonly Dated[] =>
    one === undefined ? list : [...list.filter(({ timeMs }) => timeMs > one.timeMs - Math.max(...windows) * 1000), one];
  return {
    recommendations: keep(memory.recommendations, news.recommendations),
    changes: keep(memory.changes, news.changes),
  };
}
