import { isFields } from '../patch/safe-keys.ts';
import { compareQuantity, isQuantity } from '../quantity.ts';
import { builtInShapes } from './load.ts';
import type { FieldShape } from './shape.ts';

/**
 * `old` with each quantity spelled as in `now` where both are the same amount (`1Gi`, `1073741824`), so that comparing the
 * two as JSON compares amounts. Nothing is altered; parts without such a quantity are shared.
 * @param definition the type of both, as `io.k8s.api.core.v1.Pod`
 */
export function withAmountsOf<T>(old: T, now: unknown, definition: string): T {
  return respelled(old, now, { type: 'object', definition }) as T;
}

function respelled(old: unknown, now: unknown, shape: FieldShape | undefined): unknown {
  if (old === now || shape === undefined) return old;
  if (shape.type === 'quantity')
    return isQuantity(old) && isQuantity(now) && compareQuantity(old, now) === 0 ? now : old;
  if (shape.type === 'array' && Array.isArray(old) && Array.isArray(now)) {
    const items = old.map((item: unknown, i) => respelled(item, now[i], shape.items));
    return items.some((item, i) => item !== old[i]) ? items : old;
  }
  if (!isFields(old) || !isFields(now)) return old;
  const fields = shape.type === 'object' ? builtInShapes().get(shape.definition)?.fields : undefined;
  let result = old;
  for (const name of Object.keys(old)) {
    const value = respelled(old[name], now[name], shape.type === 'map' ? shape.values : fields?.get(name)?.shape);
    if (value === old[name]) continue;
    if (result === old) result = { ...old };
    result[name] = value;
  }
  return result;
}
