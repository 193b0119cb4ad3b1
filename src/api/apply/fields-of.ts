import { isFields } from '../patch/safe-keys.ts';
import { FieldSetBuilder, type FieldSet } from './field-set.ts';
import { itemElement } from './list-items.ts';
import { ANY, typeFor, type ListType, type MapType, type MergeType } from './merge-type.ts';

/** Every field and list item that an object has. It must be of its type. */
export function fieldsOf(object: unknown, type: MergeType): FieldSet {
  const found = new FieldSetBuilder();
  addFields(object, type, [], found);
  return found.build();
}

function addFields(value: unknown, type: MergeType, path: string[], found: FieldSetBuilder): void {
  const own = typeFor(type, value);
  if (own.type === 'scalar' || (own.type === 'map' ? own.isAtomic : own.merge === 'atomic')) return found.add(path);
  if (own.type === 'list' && Array.isArray(value)) addItems(value, own, path, found);
  if (own.type === 'map' && isFields(value)) addMap(value, own, path, found);
}

function addMap(map: Readonly<Record<string, unknown>>, type: MapType, path: string[], found: FieldSetBuilder): void {
  for (const name of Object.keys(map)) {
    const value = map[name];
    path.push(`f:${name}`);
    addFields(value, type.field(name) ?? ANY, path, found);
    // A struct's field is known by what is in it; a key of a map is something of its own.
    if (!type.isNamed(name) || isNothing(value)) found.add(path);
    path.pop();
  }
}

function isNothing(value: unknown): boolean {
  return value === null || (isFields(value) && Object.keys(value).length === 0);
}

/** Items that stand in the list twice are one field, without those below it: nobody can say which is meant. */
function addItems(list: readonly unknown[], type: ListType, path: string[], found: FieldSetBuilder): void {
  const elements = list.map((item) => itemElement(item, type));
  const seen = new Set<string>();
  const twice = new Set(elements.filter((element) => seen.size === seen.add(element).size));
  for (const [i, item] of list.entries()) {
    const element = elements[i] ?? '';
    path.push(element);
    if (!twice.has(element)) addFields(item, type.items, path, found);
    found.add(path);
    path.pop();
  }
}
