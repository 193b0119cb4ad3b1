import type { KubeObject } from '../../api/objects.ts';
import type { Condition, Verdict } from './gateway-objects.ts';

/** Adds time and generation. A condition keeps its time for as long as its status is the same. */
export function stamped(
  verdicts: readonly Verdict[],
  before: readonly Condition[] = [],
  { metadata }: KubeObject,
  time: string,
): Condition[] {
  return verdicts.map((one) => {
    const old = before.find(({ type, status }) => type === one.type && status === one.status);
    return {
      ...one,
      observedGeneration: metadata?.generation ?? 0,
      lastTransitionTime: old?.lastTransitionTime ?? time,
    };
  });
}
