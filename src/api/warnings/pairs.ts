/** Only the beginning of a longer list is compared: the time grows with the square of the count. */
const COMPARED_MAX = 200;

const WARNINGS_MAX = 100;

/** The first warnings of each item of a list, given the items before it. */
export function withEarlier<T>(items: readonly T[], warn: (item: T, earlier: readonly T[]) => string[]): string[] {
  const warnings: string[] = [];
  for (const [i, item] of items.slice(0, COMPARED_MAX).entries())
    if (warnings.length < WARNINGS_MAX) warnings.push(...warn(item, items.slice(0, i)));
  return warnings;
}
