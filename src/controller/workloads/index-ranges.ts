/** Sets of numbers as an Indexed Job's status writes them: `0,2-5,7`; two neighbours have no hyphen between them. */

/** The numbers below `limit`. Leaves out anything but numbers. */
export function parseRanges(text: string | undefined, limit: number): ReadonlySet<number> {
  const numbers = new Set<number>();
  for (const part of (text ?? '').split(',')) {
    const match = /^(\d+)(?:-(\d+))?$/.exec(part);
    if (match === null) continue;
    const last = Math.min(Number(match[2] ?? match[1]), limit - 1);
    for (let number = Number(match[1]); number <= last; number += 1) numbers.add(number);
  }
  return numbers;
}

export function formatRanges(numbers: ReadonlySet<number>): string {
  const ranges: { readonly first: number; last: number }[] = [];
  for (const number of [...numbers].sort((a, b) => a - b)) {
    const range = ranges.at(-1);
    if (range !== undefined && range.last === number - 1) range.last = number;
    else ranges.push({ first: number, last: number });
  }
  return ranges
    .map(({ first, last }) => (first === last ? `${first}` : `${first}${last === first + 1 ? ',' : '-'}${last}`))
    .join(',');
}
