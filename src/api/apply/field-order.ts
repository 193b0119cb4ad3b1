import { isFields } from '../patch/safe-keys.ts';
import { NO_FIELDS, type FieldSet } from './field-set.ts';
import { parseJson } from '../exact-json.ts';

/** The set with its fields in upstream's order, so that equal sets are equal texts. */
export function inOrder(set: FieldSet): FieldSet {
  const elements = Object.keys(set);
  if (elements.length === 0) return NO_FIELDS;
  // `.` and the names of fields are in the order of their text.
  const isPlain = elements.every((element) => element < 'g');
  const ordered: Record<string, FieldSet> = {};
  for (const element of isPlain ? elements.sort() : sortedItems(elements))
    ordered[element] = inOrder(set[element] ?? NO_FIELDS);
  return ordered;
}

interface Element {
  readonly text: string;
  readonly rank: number;
  /** The keys, value or index that the text names; a field's name. */
  readonly value: unknown;
}

function sortedItems(texts: readonly string[]): string[] {
  const elements = texts.map((text): Element => {
    const rank = KINDS_IN_ORDER.indexOf(text.charAt(0));
    return { text, rank, value: text < 'g' ? text : parseJson(text.slice(2)) };
  });
  return elements.sort(compareElements).map(({ text }) => text);
}

const KINDS_IN_ORDER = '.fkvi';

function compareElements({ rank, value: left }: Element, { rank: otherRank, value: right }: Element): number {
  if (rank !== otherRank) return rank - otherRank;
  if (typeof left === 'string' && typeof right === 'string') return compareText(left, right);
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
