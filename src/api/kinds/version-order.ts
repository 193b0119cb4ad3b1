import { textOrder } from '../text-order.ts';

const FORM = /^v(\d+)(?:(alpha|beta)(\d+))?$/;
const STAGES = ['alpha', 'beta', ''];

/**
 * Orders versions as Kubernetes prefers them, for `sort()`: v2, v1, v1beta1, v1alpha1, then all other names by their
 * letters (apimachinery pkg/version, CompareKubeAwareVersionStrings).
 */
export function byVersionPreference(a: string, b: string): number {
  const left = FORM.exec(a);
  const right = FORM.exec(b);
  if (left === null || right === null) return left === right ? textOrder(a, b) : left === null ? 1 : -1;
  const stage = (found: RegExpExecArray): number => STAGES.indexOf(found[2] ?? '');
  return (
    stage(right) - stage(left) || Number(right[1]) - Number(left[1]) || Number(right[3] ?? 0) - Number(left[3] ?? 0)
  );
}
