import { sortedKeys } from '../../src/api/yaml.ts';
import { digest, type Case } from './cases.ts';
import { isTaken, steadyObject } from './judge.ts';
import type { Verdict } from './sender.ts';

/** Summaries of kube-apiserver's verdicts by case, which `run.ts --record` writes and `npm test` holds our server to. */
export const RECORDED = new URL('../testdata/api-diff.json', import.meta.url);

/** `refused`, the code of a server error, or the digest of the object that was taken. */
export function summaryOf({ kind }: Case, verdict: Verdict): string {
  if (verdict.code >= 500) return String(verdict.code);
  return isTaken(verdict) ? digest(JSON.stringify(sortedKeys(steadyObject(verdict, kind)))) : 'refused';
}
