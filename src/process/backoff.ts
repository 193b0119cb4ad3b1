/**
 * The pause before the next try, after `failures` in a row: none without a failure, `firstMs` after one, and then
 * `factor` times the pause before, up to `maxMs`.
 */
export function backoffMs(failures: number, firstMs: number, maxMs: number, factor = 2): number {
  return failures <= 0 ? 0 : Math.min(firstMs * factor ** Math.min(failures - 1, 64), maxMs);
}
