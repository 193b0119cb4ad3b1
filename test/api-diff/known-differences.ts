import type { Case } from './cases.ts';

/** The cases in which our server is meant to answer otherwise than kube-apiserver 1.37, by their ids. */
const KNOWN: readonly (readonly [RegExp, why: string])[] = [
  [/spec\.schedulingGroup/, 'gang scheduling works here; upstream drops the field'],
  [/Service .*nodePort: (?:negative|huge)/, 'a dry run checks the range of node ports, as a real write does'],
  [
    /(?:spec\.resources\.claims|spec\.overhead|\.dependencies): empty/,
    'an empty list or map is no value here; upstream refuses these',
  ],
];

export function isKnownDifference({ id }: Case): boolean {
  return KNOWN.some(([pattern]) => pattern.test(id));
}
