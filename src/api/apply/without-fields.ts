import { isFields } from '../patch/safe-keys.ts';
import { hasField, isEmptySet, NO_FIELDS, type FieldSet } from './field-set.ts';
import { itemElement } from './list-items.ts';
import { ANY, typeFor, type ListType, type MapType, type MergeType } from './merge-type.ts';

/** The object without the fields and list items of a set. What loses all it had becomes null, as upstream leaves it. */
export function withoutFields(object: unknown, gone: FieldSet, type: MergeType): unknown {
  if (isEmptySet(gone)) return object;
  const own = typeFor(type, object);
  if (own.type === 'list' && Array.isArray(object)) return withoutItems(object, gone, own);
  if (own.type === 'map' && isFields(object)) return withoutKeys(object, gone, own);
  return object;
}

function withoutItems(list: readonly unknown[], gone: FieldSet, type: ListType): unknown {
  if (type.merge === 'atomic') return null;
  const left: unknown[] = [];
  for (const item of list) {
    const element = itemElement(item, type);
    if (!hasField(gone, [element])) left.push(withoutFields(item, gone[element] ?? NO_FIELDS, type.items));
  }
  return left.length === 0 ? null : left;
}

function withoutKeys(map: Readonly<Record<string, unknown>>, gone: FieldSet, type: MapType): unknown {
  if (type.isAtomic) return null;
  const left: Record<string, unknown> = {};
  for (const name of Object.keys(map)) {
    const value = map[name];
    const element = `f:${name}`;
    if (!hasField(gone, [element]))
      left[name] = withoutFields(value, gone[element] ?? NO_FIELDS, type.field(name) ?? ANY);
  }
  return Object.keys(left).length === 0 ? null : left;
}

/** The set with every struct's field that has some below it: a list that lost its last item has gone, too. */
export function withStructs(set: FieldSet, type: MergeType | undefined): FieldSet {
  if (isEmptySet(set)) return NO_FIELDS;
  const result: Record<string, FieldSet> = {};
  for (const element of Object.keys(set)) {
    const below = set[element] ?? NO_FIELDS;
    if (element === '.') continue;
    const name = element.slice(2);
    const isField = element.startsWith('f:');
    const map = type?.type === 'map' ? type : undefined;
    const inner = isField ? map?.field(name) : type?.type === 'list' ? type.items : undefined;
    const all = withStructs(below, inner);
    const isBelonging = '.' in below || isEmptySet(below) || (isField && map?.isNamed(name) === true);
    result[element] = isBelonging && !isEmptySet(all) ? { '.': NO_FIELDS, ...all } : all;
  }
  return result;
}
