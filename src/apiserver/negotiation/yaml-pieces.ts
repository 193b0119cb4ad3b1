import { formatYaml, sortedKeys } from '../../api/yaml.ts';

/** Values that are written in one go: some milliseconds of work. */
const VALUES_MAX = 2000;
/** Levels at which a large value is taken apart. */
const DEPTH_MAX = 32;
/** A key that YAML writes in front of its colon, on one line. */
const SIMPLE_KEY = /^[\x20-\x7e]{0,500}$/;

type Entry = readonly [key: string | undefined, value: unknown];

/** The YAML of a value with sorted keys, as Go writes it, in pieces of bounded work. */
export function* yamlPieces(value: unknown, depth = 0): Generator<string, void> {
  if (depth > DEPTH_MAX || typeof value !== 'object' || value === null || countOf(value) <= VALUES_MAX) {
    yield block(value);
    return;
  }
  const isList = Array.isArray(value);
  const entries: Entry[] = isList
    ? value.map((item): Entry => [undefined, item])
    : Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  let run: Entry[] = [];
  let count = 0;
  const flush = (): string => {
    const small = run;
    [run, count] = [[], 0];
    return block(isList ? small.map(([, item]) => item) : Object.fromEntries(small));
  };
  for (const [key, inner] of entries) {
    const own = countOf(inner);
    const isLarge = own > VALUES_MAX && SIMPLE_KEY.test(key ?? '');
    if (count > 0 && count + own > VALUES_MAX) yield flush();
    if (isLarge) yield* nested(key, yamlPieces(inner, depth + 1));
    else {
      run.push([key, inner]);
      count += own;
    }
  }
  if (count > 0) yield flush();
}

/** The YAML of a list whose items are made one at a time. @param field the key of the items among those of `head` */
export function* yamlList(head: object, field: string, items: Iterable<unknown>): Generator<string, void> {
  const part = (isBefore: boolean): string[] => {
    const entries = Object.entries(head).filter(([key]) => key < field === isBefore);
    return entries.length === 0 ? [] : [block(Object.fromEntries(entries))];
  };
  yield* part(true);
  let isEmpty = true;
  for (const item of items) {
    if (isEmpty) yield `${field}:\n`;
    isEmpty = false;
    for (const piece of yamlPieces([item])) yield* [indented(piece), ''];
  }
  if (isEmpty) yield `${field}: []\n`;
  yield* part(false);
}

/** Pieces as the value of a key, or without a key as an item of a list. */
function* nested(key: string | undefined, pieces: Iterable<string>): Generator<string, void> {
  if (key !== undefined) yield `${block({ [key]: 0 }).slice(0, -' 0\n'.length)}\n`;
  let needsDash = key === undefined;
  for (const piece of pieces) {
    yield needsDash ? `-${indented(piece).slice(1)}` : indented(piece);
    needsDash = false;
  }
}

/** Without the mark `...`, which ends a document after a text that keeps its last line ends: more may follow. */
function block(value: unknown): string {
  const text = formatYaml(sortedKeys(value));
  return text.endsWith('\n...\n') ? text.slice(0, -'...\n'.length) : text;
}

function indented(text: string): string {
  return `  ${text.replaceAll(/\n(?=[^\n])/g, '\n  ')}`;
}

/** The values in a value, counted until there are more than VALUES_MAX. */
function countOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 1;
  let count = 1;
  for (const inner of Object.values(value)) {
    count += countOf(inner);
    if (count > VALUES_MAX) break;
  }
  return count;
}
