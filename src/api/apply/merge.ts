import { isFields } from '../patch/safe-keys.ts';
import { itemElement } from './list-items.ts';
import { ANY, typeFor, type ListType, type MapType, type MergeType } from './merge-type.ts';

/**
 * The live object with a configuration merged into it: what the configuration names has its value, all else stays.
 * Lists come in the order of the configuration where both name items, with the live ones between them.
 */
export function mergeConfig(live: unknown, config: unknown, type: MergeType): unknown {
  if (config === undefined || config === null) {
    const isKept = config === undefined || (live !== undefined && !isWhole(typeFor(type, live), live, config));
    return isKept ? live : config;
  }
  const own = typeFor(type, config);
  if (isWhole(own, live, config)) return config;
  if (own.type === 'list') return mergeLists(Array.isArray(live) ? live : [], Array.isArray(config) ? config : [], own);
  return mergeMaps(isFields(live) ? live : {}, isFields(config) ? config : {}, own as MapType);
}

/** Whether the configuration's value takes the place of the live one; empty ones say "empty" or "null", so they do. */
function isWhole(type: ReturnType<typeof typeFor>, live: unknown, config: unknown): boolean {
  if (type.type === 'scalar') return true;
  if (type.type === 'map' ? type.isAtomic : type.merge === 'atomic') return true;
  return isWithoutItems(live) && isWithoutItems(config);
}

function isWithoutItems(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return !isFields(value) || Object.keys(value).length === 0;
}

type Fields = Readonly<Record<string, unknown>>;

function mergeMaps(live: Fields, config: Fields, type: MapType): Fields {
  const merged: Record<string, unknown> = { ...live };
  for (const name of Object.keys(config)) merged[name] = mergeConfig(live[name], config[name], type.field(name) ?? ANY);
  return merged;
}

/** An item of one of the two lists, by the name that tells it from the others. */
interface Item {
  readonly element: string;
  readonly value: unknown;
}

function mergeLists(live: readonly unknown[], config: readonly unknown[], type: ListType): unknown[] {
  const named = (list: readonly unknown[]): Item[] =>
    list.map((value) => ({ element: itemElement(value, type), value }));
  const [mine, wanted] = [named(live), named(config)];
  const liveByName = byName(mine);
  const wantedNames = new Set(wanted.map(({ element }) => element));
  /** Items of both lists, in the order of the configuration; `shared[sharedDone]` is the next to come. */
  const shared = wanted.filter(({ element }) => liveByName.has(element)).map(({ element }) => element);
  let sharedDone = 0;
  const done = new Set<string>();
  const result: unknown[] = [];
  for (let [l, w] = [0, 0]; l < mine.length || w < wanted.length;) {
    const left = mine[l];
    const right = wanted[w];
    if (left !== undefined && !wantedNames.has(left.element)) {
      result.push(left.value);
      l += 1;
      continue;
    }
    const isSame = left !== undefined && left.element === right?.element;
    const next = shared[sharedDone];
    if (left !== undefined && !isSame && next !== undefined && next !== left.element && right !== undefined) {
      l += 1; // its place is where the configuration has it
      continue;
    }
    if (left !== undefined && (isSame || done.has(left.element))) l += 1;
    if (right === undefined) continue;
    result.push(mergeConfig(liveByName.get(right.element), right.value, type.items));
    done.add(right.element);
    w += 1;
    if (next === right.element) sharedDone += 1;
  }
  return result;
}

/** Live items by name; one that stands there twice is merged with nothing. */
function byName(items: readonly Item[]): Map<string, unknown> {
  const found = new Map<string, unknown>();
  for (const { element, value } of items) found.set(element, found.has(element) ? null : value);
  return found;
}
