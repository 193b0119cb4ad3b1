import { duplicate, type FieldError, required } from '../field-error.ts';
import type { Condition } from '../objects.ts';
import { repeatFinder } from '../repeat-finder.ts';
import { each, needed, notLonger, oneOf, when } from './checks.ts';
import { qualifiedName } from './names.ts';
import { notNegative } from './numbers.ts';

const REASON = /^[A-Za-z](?:[\w,:]*\w)?$/;
const REASON_RULE =
  "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_'";

/** `status.conditions` of the kinds that use meta/v1 Condition (apimachinery ValidateConditions). */
export function validateStatusConditions(conditions: readonly Condition[] | undefined): FieldError[] {
  const isRepeat = repeatFinder();
  return each('status.conditions', conditions, (condition, at) => [
    ...when(isRepeat(condition.type), () => duplicate(at, condition.type)),
    ...needed(`${at}.type`, condition.type, qualifiedName),
    ...oneOf(`${at}.status`, condition.status, ['True', 'False', 'Unknown']),
    ...notNegative(condition.observedGeneration, `${at}.observedGeneration`),
    ...when(!condition.lastTransitionTime, () => required(`${at}.lastTransitionTime`)),
    ...needed(`${at}.reason`, condition.reason, (reason) => (REASON.test(reason) ? [] : [REASON_RULE])),
    ...notLonger(`${at}.reason`, condition.reason, 1024),
    ...notLonger(`${at}.message`, condition.message, 32_768),
  ]);
}
