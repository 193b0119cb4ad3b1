/**
 * JSON with exact integers. An integer that a double cannot hold is read as a bigint, and JSON.stringify() writes a bigint
 * as the number that it is.
 */

declare global {
  interface JSON {
    rawJSON(text: string): unknown;
  }
}

// On the prototype, because objects pass JSON.stringify() in many places: answers, the store, webhooks, audit, errors.
// oxlint-disable-next-line no-extend-native
Object.defineProperty(BigInt.prototype, 'toJSON', {
  configurable: true,
  writable: true,
  value(this: bigint) {
    return JSON.rawJSON(String(this));
  },
});

/** 2^53 has 16 digits. A match inside a string only costs time. */
const LONG_INTEGER = /[:,[]\s*-?\d{16}/;
const INTEGER = /^-?\d+$/;

/** JSON.parse() that rounds no integer. @throws SyntaxError, also for an integer beyond the range of a double */
export function parseJson(text: string): unknown {
  return LONG_INTEGER.test(text) ? JSON.parse(text, exactly) : JSON.parse(text);
}

function exactly(_key: string, value: unknown, { source = '' }: { source?: string } = {}): unknown {
  if (typeof value !== 'number' || Number.isSafeInteger(value) || !INTEGER.test(source)) return value;
  if (!Number.isFinite(value)) throw new SyntaxError('number is out of range');
  return BigInt(source);
}

/** Whether a JSON value is a number, in either of its two forms. */
export function isNumber(value: unknown): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint';
}
