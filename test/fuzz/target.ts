import type { Corpus } from './mutate.ts';

/** One parser under test. */
export interface Target extends Corpus {
  /** Parses the input and uses the result as the product does. @throws on a refusal, or when a property does not hold */
  run(input: Buffer): void;
  /** Whether this is the parser's own way to refuse an input. Absent: it must never throw. */
  isRefusal?(error: unknown): boolean;
}

/** For parsers that refuse with a plain Error: TypeError, RangeError and AssertionError are faults. */
export function isPlainError(error: unknown): boolean {
  return error instanceof Error && error.constructor === Error && !error.message.includes('call stack');
}
