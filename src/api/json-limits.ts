/** Bounds on the shape of a document. Its length alone does not bound the time and memory that it costs. */
export interface JsonLimits {
  readonly depthMax: number;
  /** Values of all types; the keys of an object do not count. */
  readonly valuesMax: number;
  /** Objects that are items of a list: each is defaulted, admitted and validated, so it costs as much as many values. */
  readonly itemsMax: number;
}

/**
 * Limits for an object of the API, in any encoding. The largest definitions of custom kinds nest 50 deep and hold 100,000
 * values; code that walks an object recurses, and the stack ends at some 2,000 levels.
 */
export const OBJECT_LIMITS: JsonLimits = { depthMax: 300, valuesMax: 250_000, itemsMax: 30_000 };

/** Limits for documents that are only passed on or searched, such as another server's OpenAPI. */
export const DEPTH_ONLY: JsonLimits = { ...OBJECT_LIMITS, valuesMax: Infinity, itemsMax: Infinity };

/** The reason to refuse a document with so many values and list items; null if there is none. */
export function tooManyValues(values: number, items: number, limits = OBJECT_LIMITS): string | null {
  if (values > limits.valuesMax) return `the document holds more than ${limits.valuesMax} values`;
  return items > limits.itemsMax ? `the lists of the document hold more than ${limits.itemsMax} objects` : null;
}

/** The reason to refuse a JSON text before it is parsed; null if it is within the limits. */
export function beyondLimits(text: string, limits = OBJECT_LIMITS): string | null {
  let depth = 0;
  let values = 1;
  let items = 0;
  let isAfterKey = true;
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    switch (code) {
      case 0x22: // "
        at = endOfString(text, at);
        break;
      case 0x3a: // :
        isAfterKey = true;
        break;
      case 0x2c: // ,
        values += 1;
        isAfterKey = false;
        break;
      case 0x5b: // [
      case 0x7b: // {
        depth += 1;
        if (depth > limits.depthMax) return `invalid character '${text[at]}' exceeded max depth`;
        if (code === 0x7b && !isAfterKey) items += 1;
        if (text.charCodeAt(at + 1) !== code + 2) values += 1; // the first value has no comma before it
        isAfterKey = false;
        break;
      case 0x5d: // ]
      case 0x7d: // }
        depth -= 1;
        break;
      default:
    }
  }
  return tooManyValues(values, items, limits);
}

/** The keys in a JSON text, those that are there twice too. */
export function keyCount(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    if (code === 0x22) at = endOfString(text, at);
    else if (code === 0x3a) count += 1;
  }
  return count;
}

/** Index of the quote that closes the string beginning at `at`; the text's end when there is none. */
export function endOfString(text: string, at: number): number {
  for (let quote = text.indexOf('"', at + 1); quote >= 0; quote = text.indexOf('"', quote + 1)) {
    let slashes = 0;
    while (text[quote - 1 - slashes] === '\\') slashes += 1;
    if (slashes % 2 === 0) return quote;
  }
  return text.length;
}
