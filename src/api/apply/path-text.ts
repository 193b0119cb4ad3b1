import type { FieldPath } from './field-set.ts';
import { parseJson } from '../exact-json.ts';

/** A path for people, as upstream prints it: `.spec.containers[name="web"].image`. */
export function pathText(path: FieldPath): string {
  return path.map(elementText).join('');
}

/** One step of a path. */
export function elementText(element: string): string {
  const content = element.slice(2);
  switch (element.slice(0, 2)) {
    case 'f:':
      return `.${content}`;
    case 'k:': {
      const keys = Object.entries(parseJson(content) as Record<string, unknown>);
      return `[${keys.map(([key, value]) => `${key}=${valueText(value)}`).join(',')}]`;
    }
    case 'v:':
      return `[=${valueText(parseJson(content))}]`;
    default:
      return `[${content}]`;
  }
}

function valueText(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}
