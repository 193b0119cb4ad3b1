import { StatusError } from './status.ts';

/** What is wrong with one field, in upstream's words (apimachinery pkg/util/validation/field/errors.go). */
export interface FieldError {
  readonly type:
    | 'FieldValueInvalid'
    | 'FieldValueRequired'
    | 'FieldValueNotSupported'
    | 'FieldValueDuplicate'
    | 'FieldValueForbidden'
    | 'FieldValueTooLong'
    | 'FieldValueTooMany'
    | 'FieldValueNotFound'
    | 'FieldValueTypeInvalid';
  /** As `spec.containers[0].name`. */
  readonly field: string;
  /** The whole text without the field: `Invalid value: "x": must be …`. */
  readonly message: string;
}

/** One validation finds this many errors at most. */
const ERRORS_MAX = 1000;
/** A value is quoted up to this length. */
const QUOTED_MAX = 2000;

/** The errors made so far while firstErrors() runs. Validation is synchronous, so there is only one at a time. */
let made: FieldError[] | undefined;

class EnoughErrors extends Error {}

/** Runs a validation, and ends it at ERRORS_MAX errors: a body with a million faults costs no more than one with a thousand. */
export function firstErrors(validate: () => readonly FieldError[]): readonly FieldError[] {
  const found: FieldError[] = [];
  try {
    return countingIn(found, validate);
  } catch (error) {
    if (error instanceof EnoughErrors) return found;
    throw error;
  }
}

/** Runs a part of a validation that makes errors in order to drop them again, and has a bound of its own. */
export function uncounted<T>(validate: () => T): T {
  return countingIn(undefined, validate);
}

function countingIn<T>(list: FieldError[] | undefined, validate: () => T): T {
  const outer = made;
  made = list;
  try {
    return validate();
  } finally {
    made = outer;
  }
}

function counted(error: FieldError): FieldError {
  if (made !== undefined && made.push(error) >= ERRORS_MAX) throw new EnoughErrors();
  return error;
}

/** The errors that are not among the known ones. */
export function withoutErrors(errors: readonly FieldError[], known: readonly FieldError[]): FieldError[] {
  const lines = new Set(known.map(lineOf));
  return errors.filter((error) => !lines.has(lineOf(error)));
}

function lineOf({ field, message }: FieldError): string {
  return `${field}: ${message}`;
}

/** The value is malformed or outside its bounds; `detail` says what it must be. */
export function invalid(field: string, value: unknown, detail: string): FieldError {
  return counted({ type: 'FieldValueInvalid', field, message: `Invalid value: ${quote(value)}: ${detail}` });
}

/** As invalid(), for what is too large to be quoted. */
export function invalidWhole(field: string, detail: string): FieldError {
  return counted({ type: 'FieldValueInvalid', field, message: `Invalid value: ${detail}` });
}

/** The field must have a value and has none. */
export function required(field: string, detail = ''): FieldError {
  return counted({
    type: 'FieldValueRequired',
    field,
    message: detail === '' ? 'Required value' : `Required value: ${detail}`,
  });
}

/** The value is not among `valid`, which the message lists in alphabetical order, or in the order given. */
export function notSupported(
  field: string,
  value: unknown,
  valid: readonly string[],
  order: 'sorted' | 'given' = 'sorted',
): FieldError {
  const listed = order === 'given' ? valid : [...valid].sort();
  const list = listed.map((one) => JSON.stringify(one)).join(', ');
  return counted({
    type: 'FieldValueNotSupported',
    field,
    message: `Unsupported value: ${quote(value)}: supported values: ${list}`,
  });
}

/** Another element of the list says the same. */
export function duplicate(field: string, value: unknown): FieldError {
  return counted({ type: 'FieldValueDuplicate', field, message: `Duplicate value: ${quote(value)}` });
}

/** The field may not be set here, or not be changed. */
export function forbiddenField(field: string, detail: string): FieldError {
  return counted({ type: 'FieldValueForbidden', field, message: `Forbidden: ${detail}` });
}

/** The value is longer than `bytesMax` bytes; it is not quoted. */
export function tooLong(field: string, bytesMax: number): FieldError {
  return counted({ type: 'FieldValueTooLong', field, message: `Too long: may not be more than ${bytesMax} bytes` });
}

/** The list has `actual` elements, more than `countMax`. */
export function tooMany(field: string, actual: number, countMax: number): FieldError {
  return counted({
    type: 'FieldValueTooMany',
    field,
    message: `Too many: ${actual}: must have at most ${countMax} items`,
  });
}

/** What the value refers to is not there. */
export function valueNotFound(field: string, value: unknown): FieldError {
  return counted({ type: 'FieldValueNotFound', field, message: `Not found: ${quote(value)}` });
}

/** Go's %q for strings, plain for numbers and booleans, JSON for what is composed, as field.Error prints them. */
function quote(value: unknown): string {
  if (value === undefined || value === null) return 'null';
  const text = JSON.stringify(value);
  return (text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}...` : text).replaceAll(
    /\\u00([\da-f]{2})/g,
    '\\x$1',
  );
}

/**
 * The 422 for an object with field errors: `Pod "web" is invalid: spec.x: Required value`, more than one in brackets.
 * @param kind the kind, with its group after a dot where it has one, as `Deployment.apps`
 */
export function invalidObject(kind: string, name: string, all: readonly FieldError[]): StatusError {
  const errors = all.slice(0, ERRORS_MAX);
  const lines = [...new Set(errors.map(lineOf))];
  const why = lines.length === 1 ? (lines[0] ?? '') : `[${lines.join(', ')}]`;
  const [shortKind = kind, ...group] = kind.split('.');
  return new StatusError('Invalid', `${kind} "${name}" is invalid: ${why}`, {
    details: {
      ...(name === '' ? {} : { name }),
      ...(group.length === 0 ? {} : { group: group.join('.') }),
      ...(shortKind === '' ? {} : { kind: shortKind }),
      causes: errors.map(({ type, message, field }) => ({ reason: type, message, field })),
    },
  });
}
