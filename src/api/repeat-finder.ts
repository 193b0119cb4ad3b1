/** A function that tells whether it has been given the same key before: one pass finds the repeats of a list. */
export function repeatFinder(): (key: unknown) => boolean {
  const seen = new Set<unknown>();
  return (key) => seen.size === seen.add(key).size;
}
