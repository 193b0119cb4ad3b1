import { isFields } from '../patch/safe-keys.ts';
import { itemElement, ItemError } from './list-items.ts';
import { typeFor, type ListType, type MapType, type MergeType, type ScalarType } from './merge-type.ts';
import { elementText } from './path-text.ts';
import { isNumber } from '../exact-json.ts';

/** Problems are listed up to here. */
const PROBLEMS_MAX = 20;

/**
 * What is wrong with a configuration that somebody applies, in the words of structured-merge-diff; null for nothing.
 * Items of a list with keys may not stand there twice.
 */
export function typeProblems(config: unknown, type: MergeType): string | null {
  const check = new TypeCheck();
  check.value(config, type, '');
  const [first, ...others] = check.problems;
  if (first === undefined) return null;
  return others.length === 0 ? first : ['errors:', ...check.problems.map((problem) => `  ${problem}`)].join('\n');
}

class TypeCheck {
  readonly problems: string[] = [];

  value(value: unknown, type: MergeType, path: string): void {
    if (value === null || value === undefined) return;
    const own = typeFor(type, value);
    switch (own.type) {
      case 'scalar':
        return this.#scalar(value, own, path);
      case 'list':
        return Array.isArray(value) ? this.#list(value, own, path) : this.#add(path, `expected list, got ${go(value)}`);
      case 'map':
        return isFields(value) ? this.#map(value, own, path) : this.#add(path, `expected map, got ${go(value)}`);
      default:
        return own satisfies never;
    }
  }

  #scalar(value: unknown, { scalar }: ScalarType, path: string): void {
    const is = typeof value;
    if (scalar === 'numeric' && !isNumber(value))
      this.#add(path, `expected numeric (int or float), got ${goTypeName(value)}`);
    if (scalar === 'string' && is !== 'string')
      this.#add(path, `expected string, got &value.valueUnstructured{Value:${goSyntax(value)}}`);
    if (scalar === 'boolean' && is !== 'boolean') this.#add(path, `expected boolean, got ${go(value)}`);
    if (scalar === 'untyped' && is === 'object') this.#add(path, `expected any scalar, got ${go(value)}`);
  }

  #list(list: readonly unknown[], type: ListType, path: string): void {
    const seen = new Set<string>();
    for (const [i, item] of list.entries()) {
      if (this.problems.length >= PROBLEMS_MAX) return;
      let element = `i:${i}`;
      if (type.merge !== 'atomic') {
        try {
          element = itemElement(item, type);
        } catch (error) {
          if (error instanceof ItemError) return this.#add(path, `element ${i}: ${error.message}`);
          throw error;
        }
        if (seen.has(element)) this.#add(path, `duplicate entries for key ${elementText(element)}`);
        seen.add(element);
      }
      this.value(item, type.items, path + elementText(element));
    }
  }

  #map(map: Readonly<Record<string, unknown>>, type: MapType, path: string): void {
    for (const name of Object.keys(map)) {
      const value = map[name];
      if (this.problems.length >= PROBLEMS_MAX) return;
      const field = type.field(name);
      if (field === undefined) return this.#add(`${path}.${name}`, 'field not declared in schema');
      this.value(value, field, `${path}.${name}`);
    }
  }

  #add(path: string, problem: string): void {
    this.problems.push(path === '' ? problem : `${path}: ${problem}`);
  }
}

/** A value as Go's `%v` prints it inside of its wrapper. */
function go(value: unknown): string {
  return `&{${plain(value)}}`;
}

function plain(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(plain).join(' ')}]`;
  if (value === null) return '<nil>';
  if (!isFields(value)) return typeof value === 'string' ? value : JSON.stringify(value);
  const fields = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return `map[${fields.map(([name, inner]) => `${name}:${plain(inner)}`).join(' ')}]`;
}

/** The same with `%#v`. */
function goSyntax(value: unknown): string {
  if (Array.isArray(value)) return `[]interface {}{${value.map(goSyntax).join(', ')}}`;
  if (!isFields(value)) return JSON.stringify(value);
  const fields = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return `map[string]interface {}{${fields.map(([name, inner]) => `${JSON.stringify(name)}:${goSyntax(inner)}`).join(', ')}}`;
}

function goTypeName(value: unknown): string {
  if (Array.isArray(value)) return '[]interface {}';
  if (isFields(value)) return 'map[string]interface {}';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}
