import { duplicate, invalid, notSupported, required, tooLong, tooMany, type FieldError } from '../field-error.ts';
import { repeatFinder } from '../repeat-finder.ts';

/** The checks that most rules are made of. Each takes the field's path first, and finds nothing in a field that is absent. */

/** A check of names.ts: the complaints about a text. */
export type TextCheck = (value: string) => readonly string[];

/** The field, if it is there, passes the check; an empty text is checked, too. */
export function wellFormed(at: string, value: string | undefined, check: TextCheck): FieldError[] {
  return value === undefined ? [] : check(value).map((why) => invalid(at, value, why));
}

/** The field has a text that is not empty, and that passes the check. */
export function needed(at: string, value: string | undefined, check: TextCheck = () => []): FieldError[] {
  return value ? wellFormed(at, value, check) : [required(at)];
}

/** Each of these fields of a struct has a text that is not empty. */
export function allNeeded<T extends object>(
  at: string,
  struct: T | undefined,
  ...names: (keyof T & string)[]
): FieldError[] {
  if (struct === undefined) return [];
  return names.filter((name) => !struct[name]).map((name) => required(`${at}.${name}`));
}

/** The field, if it is there, has one of these values. */
export function oneOf(at: string, value: string | undefined, values: readonly string[]): FieldError[] {
  return value === undefined || values.includes(value) ? [] : [notSupported(at, value, values)];
}

/** The error, if the condition holds. It is only made then, because errors are counted as they are made. */
export function when(isWrong: boolean, error: () => FieldError): FieldError[] {
  return isWrong ? [error()] : [];
}

/** The number, if it is there, lies between the two, inclusive. */
export function between(at: string, value: number | undefined, min: number, max: number): FieldError[] {
  const isOutside = value !== undefined && (value < min || value > max);
  return when(isOutside, () => invalid(at, value, `must be between ${min} and ${max}, inclusive`));
}

/** The list has no more than `countMax` items. */
export function atMost(at: string, items: readonly unknown[] | undefined, countMax: number): FieldError[] {
  const count = items?.length ?? 0;
  return when(count > countMax, () => tooMany(at, count, countMax));
}

/** The text has no more than `lengthMax` characters. */
export function notLonger(at: string, text: string | undefined, lengthMax: number): FieldError[] {
  return when((text ?? '').length > lengthMax, () => tooLong(at, lengthMax));
}

/** The errors of all items of a list. */
export function each<T>(
  at: string,
  items: readonly T[] | undefined,
  validate: (item: T, at: string) => readonly FieldError[],
): FieldError[] {
  return (items ?? []).flatMap((item, i) => validate(item, `${at}[${i}]`));
}

/** No text stands in the list twice. @param suffix the key's path inside an item, as `.name` */
export function unique(at: string, keys: readonly string[] | undefined, suffix = ''): FieldError[] {
  const isRepeat = repeatFinder();
  return each(at, keys, (key, here) => when(isRepeat(key), () => duplicate(here + suffix, key)));
}
