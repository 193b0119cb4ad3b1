/** The order of names and timestamps, as Go's. `localeCompare` has another, and takes 3 MB for its tables. */
export function textOrder(a = '', b = ''): number {
  return a < b ? -1 : Number(a > b);
}
