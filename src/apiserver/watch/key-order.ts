/** Names of roles may have any letters, and for these JavaScript's order (UTF-16) is not the store's (UTF-8). */
const SURROGATE = /[\ud800-\udfff]/;

/** Sorts keys as the store does, so that a list which began in the cache can go on there. */
export function inStoreOrder(keys: string[]): readonly string[] {
  return keys.some((key) => SURROGATE.test(key)) ? keys.sort(compareKeys) : keys.sort();
}

/** Position of the first item, in the store's order, whose key is `key` or later. */
export function firstAtLeast<T>(items: readonly T[], keyOf: (item: T) => string, key: string): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (compareKeys(keyOf(items[middle] as T), key) >= 0) high = middle;
    else low = middle + 1;
  }
  return low;
}

function compareKeys(a: string, b: string): number {
  if (SURROGATE.test(a) || SURROGATE.test(b)) return Buffer.compare(Buffer.from(a), Buffer.from(b));
  return a < b ? -1 : Number(a > b);
}
