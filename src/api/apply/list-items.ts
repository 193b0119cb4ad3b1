import { isFields } from '../patch/safe-keys.ts';
import type { ListType, MergeType } from './merge-type.ts';

/** A list item that cannot be told from the others. */
export class ItemError extends Error {
  override readonly name = 'ItemError';
}

/**
 * How a FieldSet names an item of a list: `k:{"name":"web"}`, `v:"x"`.
 * @throws ItemError in upstream's words: the item has none of the keys, or is no plain value of a set
 */
export function itemElement(item: unknown, { merge, keys, items }: ListType): string {
  if (merge === 'set') return `v:${setValue(item)}`;
  if (item === null) throw new ItemError('associative list with keys may not have a null element');
  if (!isFields(item)) throw new ItemError('associative list with keys may not have non-map elements');
  const said: [string, unknown][] = [];
  for (const key of keys) {
    const value = item[key] ?? defaultOf(items, key) ?? item[key];
    if (value !== undefined) said.push([key, value]);
  }
  if (said.length === 0)
    throw new ItemError(
      `associative list with keys has an element that omits all key fields [${keys.map((key) => JSON.stringify(key)).join(' ')}] (and doesn't have default values for any key fields)`,
    );
  return keyElement(said);
}

/** `k:{…}` of keys and their values. */
export function keyElement(fields: readonly (readonly [string, unknown])[]): string {
  const sorted = fields.length < 2 ? fields : fields.toSorted(([a], [b]) => (a < b ? -1 : 1));
  return `k:{${sorted.map(([key, value]) => `${goJson(key)}:${goJson(value)}`).join(',')}}`;
}

function defaultOf(items: MergeType, key: string): unknown {
  return items.type === 'map' ? items.defaultOf(key) : undefined;
}

function setValue(item: unknown): string {
  if (item === null) throw new ItemError("associative list without keys has an element that's an explicit null");
  if (Array.isArray(item)) throw new ItemError('not supported: associative list with lists as elements');
  if (typeof item === 'object') throw new ItemError("associative list without keys has an element that's a map type");
  return goJson(item);
}

const ESCAPED = /[<>&\u2028\u2029]/g;

/** JSON as Go writes it: these texts are names, and an upstream server's must be the same. */
export function goJson(value: unknown): string {
  return JSON.stringify(value).replaceAll(ESCAPED, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
