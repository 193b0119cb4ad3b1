const HUES = [255, 150, 20, 305, 195, 50, 345, 225];

/** Gives each name a hue that stays with it. The favoured names get different hues, as far as there are enough. */
export function huesOf(favoured: readonly string[]): (name: string) => number {
  const given = new Map<string, number>();
  for (const name of [...new Set(favoured)].slice(0, HUES.length)) {
    let index = hashOf(name);
    while ([...given.values()].includes(index)) index = (index + 1) % HUES.length;
    given.set(name, index);
  }
  return (name) => HUES[given.get(name) ?? hashOf(name)] ?? 0;
}

function hashOf(name: string): number {
  let hash = 0;
  for (let at = 0; at < name.length; at += 1) hash = (hash * 31 + name.charCodeAt(at)) % 1_000_003;
  return hash % HUES.length;
}
