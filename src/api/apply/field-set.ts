/**
 * A set of fields in the form in which `metadata.managedFields` carries it (FieldsV1), so that nothing has to be decoded:
 * each field holds the fields below it that belong to the set. `{}` belongs itself; so does one with `.` among others.
 * Fields are named `f:spec`, items of lists `k:{"name":"web"}` by their keys, `v:"x"` by their value, `i:0` by their place.
 *
 * Sets are never altered once made. What changes nothing gives back the very set it got.
 */
export interface FieldSet {
  readonly [element: string]: FieldSet;
}

/** The names from the object's root down to a field. */
export type FieldPath = readonly string[];

/** The set without fields. */
export const NO_FIELDS: FieldSet = Object.freeze({});

const SELF = '.';

/** Whether the set has no fields. */
export function isEmptySet(set: FieldSet): boolean {
  for (const element in set) if (element !== '') return false;
  return true;
}

/** Whether a field that is there belongs itself, not only some below it. */
function isMember(field: FieldSet): boolean {
  return SELF in field || isEmptySet(field);
}

/** Whether the set has this field. */
export function hasField(set: FieldSet, path: FieldPath): boolean {
  let at: FieldSet | undefined = set;
  for (const element of path) at = at?.[element];
  return path.length > 0 && at !== undefined && isMember(at);
}

/** Fields that are in one of the sets or both. */
export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmptySet(a)) return b;
  return isEmptySet(b) ? a : unionBelow(a, b);
}

function unionBelow(a: FieldSet, b: FieldSet): FieldSet {
  if (a === b) return a;
  let result: Record<string, FieldSet> | undefined;
  for (const element of Object.keys(b)) {
    if (element === SELF) continue;
    const mine = a[element];
    const other = b[element] ?? NO_FIELDS;
    const both = mine === undefined ? other : unionBelow(mine, other);
    if (both !== mine) (result ??= { ...a })[element] = both;
  }
  const belongs = isMember(a) || isMember(b);
  const all = result ?? a;
  return belongs && !(SELF in all) && !isEmptySet(all) ? { [SELF]: NO_FIELDS, ...all } : all;
}

/** Fields of `a` that are not in `b`; a field's going leaves those below it. */
export function difference(a: FieldSet, b: FieldSet): FieldSet {
  return isEmptySet(a) || isEmptySet(b) ? a : (differenceBelow(a, b) ?? NO_FIELDS);
}

function differenceBelow(a: FieldSet, b: FieldSet): FieldSet | undefined {
  let changed: Map<string, FieldSet | undefined> | undefined;
  for (const element of Object.keys(b)) {
    const mine = a[element];
    if (mine === undefined || element === SELF) continue;
    const left = differenceBelow(mine, b[element] ?? NO_FIELDS);
    if (left === mine) continue;
    (changed ??= new Map()).set(element, left);
  }
  const result = changed === undefined ? undefined : withChanged(a, changed);
  const belongs = isMember(a) && !isMember(b);
  // The same object for the same set.
  return result === undefined && belongs === isMember(a) ? a : relabeled(result ?? a, belongs);
}

/** A copy with some fields changed or left out; copying a large set and deleting from it costs several times as much. */
function withChanged(set: FieldSet, changed: ReadonlyMap<string, FieldSet | undefined>): FieldSet {
  const result: Record<string, FieldSet> = {};
  for (const element of Object.keys(set)) {
    const below = changed.has(element) ? changed.get(element) : set[element];
    if (below !== undefined) result[element] = below;
  }
  return result;
}

/** Fields of `a` that are neither in `b` nor below one that is. */
export function differenceWithBelow(a: FieldSet, b: FieldSet): FieldSet {
  return isEmptySet(a) || isEmptySet(b) ? a : (withoutBelow(a, b) ?? NO_FIELDS);
}

function withoutBelow(a: FieldSet, b: FieldSet): FieldSet | undefined {
  const result: Record<string, FieldSet> = { ...a };
  for (const element of Object.keys(b)) {
    const [mine, other] = [a[element], b[element]];
    if (mine === undefined || other === undefined || element === SELF) continue;
    const left = isMember(other) ? undefined : withoutBelow(mine, other);
    if (left === undefined) delete result[element];
    else result[element] = left;
  }
  return relabeled(result, isMember(a));
}

/** A field with what is left below it, as one that belongs itself or does not; undefined when nothing is left. */
function relabeled(field: FieldSet, belongs: boolean): FieldSet | undefined {
  const elements = Object.keys(field);
  const isBare = elements.length === 0 || (elements.length === 1 && SELF in field);
  if (belongs) return isBare ? NO_FIELDS : field;
  if (isBare) return undefined;
  if (!(SELF in field)) return field;
  const { [SELF]: _self, ...below } = field;
  return below;
}

/** Fields that are in both sets. */
export function intersection(a: FieldSet, b: FieldSet): FieldSet {
  return isEmptySet(a) || isEmptySet(b) ? NO_FIELDS : (intersectionBelow(a, b) ?? NO_FIELDS);
}

function intersectionBelow(a: FieldSet, b: FieldSet): FieldSet | undefined {
  const result: Record<string, FieldSet> = {};
  const belongs = isMember(a) && isMember(b);
  for (const element of Object.keys(b)) {
    const [mine, other] = [a[element], b[element]];
    if (mine === undefined || other === undefined || element === SELF) continue;
    const both = intersectionBelow(mine, other);
    if (both !== undefined) result[element] = both;
  }
  if (!belongs) return isEmptySet(result) ? undefined : result;
  return isEmptySet(result) ? NO_FIELDS : { [SELF]: NO_FIELDS, ...result };
}

/** The paths of all fields: those of one level, then those below each. */
export function pathsOf(set: FieldSet, above: FieldPath = [], found: FieldPath[] = []): FieldPath[] {
  const elements = Object.keys(set).filter((element) => element !== SELF);
  for (const element of elements) if (isMember(set[element] ?? NO_FIELDS)) found.push([...above, element]);
  for (const element of elements) {
    const below = set[element] ?? NO_FIELDS;
    if (!isEmptySet(below)) pathsOf(below, [...above, element], found);
  }
  return found;
}

/** A set in the making. */
export class FieldSetBuilder {
  readonly #root: MutableFields = {};
  /** Those that have something below them. To ask a large object itself, V8 lists all its keys. */
  readonly #filled = new Set<MutableFields>();
  readonly #lastPath: string[] = [];
  readonly #lastNodes: MutableFields[] = [];

  get isEmpty(): boolean {
    return !this.#filled.has(this.#root);
  }

  /** Adds the field at the path; does nothing for the object's root. */
  add(path: FieldPath): void {
    // Paths come in the order of a walk, so most of the way is that of the last one.
    const [last, nodes] = [this.#lastPath, this.#lastNodes];
    let i = 0;
    while (i < path.length - 1 && i < last.length - 1 && path[i] === last[i]) i += 1;
    let at = nodes[i - 1] ?? this.#root;
    last.length = i;
    for (; i < path.length; i += 1) {
      const element = path[i] ?? '';
      const known = at[element];
      const next: MutableFields = known ?? {};
      if (known === undefined) at[element] = next;
      this.#filled.add(at);
      const isLast = i === path.length - 1;
      // A field without others below it belongs by being there: once it gets some, it has to say so.
      if (known !== undefined && isLast === this.#filled.has(known)) next[SELF] ??= {};
      last.push(element);
      nodes[i] = next;
      at = next;
    }
  }

  /** The set; nothing may be added afterwards. */
  build(): FieldSet {
    return this.#root;
  }
}

interface MutableFields {
  [element: string]: MutableFields;
}
