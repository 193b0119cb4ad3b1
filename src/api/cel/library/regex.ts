import { errorText } from '../../error-text.ts';
import { compileRegex, PatternBudgetError } from '../../regex.ts';
import { matching } from '../cost.ts';
import type { Row } from '../function.ts';
import { CelList, Failure, type Value } from '../value.ts';

function found(text: string, pattern: string, countMax?: number): readonly string[] | Failure {
  try {
    return compileRegex(pattern).matches(text, countMax);
  } catch (error) {
    if (error instanceof PatternBudgetError) throw error;
    return new Failure(`Illegal regex: ${errorText(error)}`);
  }
}

function findAll(text: string, pattern: string, count = -1n): Value {
  const all = found(text, pattern, count < 0n ? undefined : Number(count));
  return all instanceof Failure ? all : new CelList(all);
}

/** What a pattern finds in a text. */
export const REGEX: readonly Row[] = [
  [
    '(string).find(string): string',
    (text: string, pattern: string) => {
      const all = found(text, pattern, 1);
      return all instanceof Failure ? all : (all[0] ?? '');
    },
    matching(true),
  ],
  ['(string).findAll(string): list(string)', findAll, matching(true)],
  ['(string).findAll(string, int): list(string)', findAll, matching(true)],
];
