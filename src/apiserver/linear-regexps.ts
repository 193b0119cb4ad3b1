import { setFlagsFromString } from 'node:v8';

/**
 * Our own patterns (names, formats) run on users' texts. Should one of them backtrack without end, V8 from now on hands the
 * match to its linear engine. Users' patterns never reach V8: see api/regex.ts.
 */
export function linearRegExps(): void {
  setFlagsFromString('--enable-experimental-regexp-engine-on-excessive-backtracks');
}
