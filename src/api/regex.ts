import { RE2JS } from 're2js';
import { errorText } from './error-text.ts';
import { ownCopy } from './own-copy.ts';
import { type Program, RegexMachine } from './regex-machine.ts';

/** A pattern that Go would not compile, in Go's words, or work that exceeds the budget. */
export class PatternError extends Error {
  override readonly name = 'PatternError';
}

/** The patterns of one synchronous run have used up their steps. */
export class PatternBudgetError extends PatternError {}

/** A user's regular expression, with Go's syntax and meaning. */
export interface Regex {
  /** Whether it matches anywhere in the text. @throws PatternError over the budget */
  test(text: string): boolean;
  /** The matches from left to right, `countMax` at most. @throws PatternError over the budget */
  matches(text: string, countMax?: number): string[];
}

/**
 * Steps that all patterns together may take until the caller next awaits something, such as for the validation of one
 * object. A plain pattern takes three to seven a character.
 */
const STEPS_MAX = 8_000_000;
/** The steps that compiling one instruction is worth. */
const COMPILE_STEPS = 80;
/** Bound of the cache, in instructions: patterns come from schemas and rules, which are used over and over. */
const KEPT_SIZE_MAX = 50_000;
/** Instructions of one pattern. Go allows 3 million, which would take seconds and hundreds of megabytes here. */
const SIZE_MAX = 30_000;

const kept = new Map<string, { readonly regex: Regex; readonly size: number }>();
let keptSize = 0;
let spent = 0;

/** @throws PatternError in Go's words: `error parsing regexp: missing closing ): ...` */
export function compileRegex(pattern: string): Regex {
  const known = kept.get(pattern);
  if (known !== undefined) return known.regex;
  const size = sizeOf(pattern);
  if (size > SIZE_MAX) throw new PatternError('error parsing regexp: expression too large');
  spend(size * COMPILE_STEPS);
  const own = ownCopy(pattern);
  const regex = regexOf(new RegexMachine(programOf(own), spend));
  keptSize += size;
  for (const [oldest, one] of kept) {
    if (keptSize <= KEPT_SIZE_MAX) break;
    keptSize -= one.size;
    kept.delete(oldest);
  }
  kept.set(own, { regex, size });
  return regex;
}

function spend(steps: number): void {
  if (spent === 0) queueMicrotask(() => (spent = 0));
  spent += steps;
  if (spent > STEPS_MAX) throw new PatternBudgetError('regular expressions exceed their cost budget');
}

function programOf(pattern: string): Program {
  try {
    return RE2JS.compile(pattern).re2().prog as Program;
  } catch (error) {
    throw new PatternError(errorText(error), { cause: error });
  }
}

function regexOf(machine: RegexMachine): Regex {
  return {
    test: (text) => machine.find(text, 0, true) !== undefined,
    matches(text, countMax = Infinity) {
      const found: string[] = [];
      for (let at = 0, lastEnd = -1; found.length < countMax && at <= text.length;) {
        const span = machine.find(text, at, false);
        if (span === undefined) break;
        const { start, end } = span;
        // Go ignores an empty match that abuts the one before it.
        if (end !== lastEnd) found.push(text.slice(start, end));
        lastEnd = end;
        at = end > start ? end : end + ((text.codePointAt(end) ?? 0) > 0xffff ? 2 : 1);
      }
      return found;
    },
  };
}

const TOKEN =
  /\\Q.*?(?:\\E|$)|\\[pPx]\{[^}]*\}?|\\.|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]])*\]?|\{(\d+)(?:,(\d*))?\}|./gsu;
/** The tables that any program has. */
const SIZE_MIN = 20;
/** Go's limit; the parser refuses a larger count before anything is repeated. */
const REPEAT_MAX = 1000;

/** Estimates the work of compiling a pattern, in instructions, without doing it: `x{1000}` is written out 1,000 times. */
function sizeOf(pattern: string): number {
  if (pattern.length > SIZE_MAX) return pattern.length;
  const outer: number[] = [];
  let size = 0;
  let last = 0;
  for (const [token, least, most] of pattern.matchAll(TOKEN)) {
    if (token === '(') {
      outer.push(size);
      size = 0;
    } else if (token === ')') {
      last = size + 2;
      size = last + (outer.pop() ?? 0);
    } else if (least === undefined) {
      last = token.startsWith('\\Q') ? token.length : /\\p/i.test(token) ? 8 : 1;
      size += last;
    } else {
      const count = Math.max(Number(least), Number(most ?? 0));
      if (count <= REPEAT_MAX) size += (last + 1) * count;
    }
  }
  // The parser copies a table for each Unicode class, and folds the case of a range beyond ASCII letter by letter.
  const classes = pattern.match(/\\p/gi)?.length ?? 0;
  const wide = /\(\?[a-zA-Z]*i/.test(pattern) ? (pattern.match(/-(?:\\x\{|[^\0-\xff])/g)?.length ?? 0) : 0;
  return outer.reduce((sum, one) => sum + one, size) + SIZE_MIN + pattern.length + 100 * classes + 5000 * wide;
}
