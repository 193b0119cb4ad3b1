import { isFields } from '../patch/safe-keys.ts';
import { NO_FIELDS, type FieldSet } from './field-set.ts';
import { parseJson } from '../exact-json.ts';

/** The set with its fields in upstream's order, so that equal sets are equal texts. */
export function inOrder(set: FieldSet): FieldSet {
  const elements = Object.keys(set);
  if (elements.length === 0) return NO_FIELDS;
  if (elements.length > 1) elements.sort(compareElements);
  const ordered: Record<string, FieldSet> = {};
  for (const element of elements) ordered[element] = inOrder(set[element] ?? NO_FIELDS);
  return ordered;
}

const KINDS_IN_ORDER = '.fkvi';

function compareElements(a: string, b: string): number {
  const kinds = KINDS_IN_ORDER.indexOf(a.charAt(0)) - KINDS_IN_ORDER.indexOf(b.charAt(0));
  if (kinds !== 0 || a.startsWith('f')) return kinds || compareText(a, b);
  const [left, right] = [parseJson(a.slice(2)), parseJson(b.slice(2))];
  if (!isFields(left) || !isFields(right)) return compareValues(left, right);
  const [mine, others] = [Object.entries(left), Object.entries(right)];
  for (const [i, [name, value]] of mine.entries()) {
    const [otherName, otherValue] = others[i] ?? [];
    if (otherName === undefined) return 1;
    const order = compareText(name, otherName) || compareValues(value, otherValue);
    if (order !== 0) return order;
  }
  return mine.length - others.length;
}

const FORMS_IN_ORDER = ['number', 'string', 'boolean'];

function compareValues(a: unknown, b: unknown): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  const forms = FORMS_IN_ORDER.indexOf(typeof a) - FORMS_IN_ORDER.indexOf(typeof b);
  return forms || compareText(String(a), String(b));
}

function compareText(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}
