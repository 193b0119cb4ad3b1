/** What a log line says of an error. */
interface ErrorFields {
  readonly type: string;
  /** Its text and that of each cause behind it. */
  readonly message: string;
  /** Where it was made, and its causes: of a defect only. */
  readonly stack?: string;
  readonly code?: unknown;
  readonly errors?: readonly unknown[];
}

/** Errors that the language and asserts throw when the code is wrong; all others are thrown on purpose. */
const DEFECTS = new Set(
  'Error TypeError RangeError ReferenceError SyntaxError EvalError URIError AssertionError InvariantError'.split(' '),
);
/** Causes and gathered errors that are looked at: an error may be its own cause. */
const DEPTH_MAX = 8;
const GATHERED_MAX = 16;

/**
 * Text and code of an error, of what caused it and of those that it gathers; nothing else that it carries: that may be a
 * key, or large. A stack only where the code is at fault: a refused connection or a Status says all in its text.
 *
 * @param withStacks of all errors
 */
export function errorFields(error: unknown, withStacks: boolean, depth = 0): unknown {
  if (!(error instanceof Error)) return error;
  const fields: { -readonly [key in keyof ErrorFields]: ErrorFields[key] } = {
    type: error.name,
    message: messageOf(error),
  };
  if ('code' in error && error.code !== undefined) fields.code = error.code;
  const gathered = error instanceof AggregateError && depth < DEPTH_MAX ? error.errors.slice(0, GATHERED_MAX) : [];
  if (gathered.length > 0) fields.errors = gathered.map((one) => errorFields(one, withStacks, depth + 1));
  if (withStacks || isDefect(error)) fields.stack = stackOf(error);
  return fields;
}

/** Whether the code is at fault, as far as the error or what caused it tells. */
function isDefect(error: unknown, depth = 0): boolean {
  if (!(error instanceof Error) || depth > DEPTH_MAX) return false;
  if (error instanceof AggregateError) return error.errors.some((one) => isDefect(one, depth + 1));
  if (error.cause !== undefined && isDefect(error.cause, depth + 1)) return true;
  if (error.name !== 'Error') return DEFECTS.has(error.name);
  // Errors of the system and of Node have a code; an error that only adds knowledge to its cause is no defect either.
  return typeof (error as { code?: unknown }).code !== 'string' && !(error.cause instanceof Error);
}

function causesOf(error: Error): Error[] {
  const chain = [error];
  for (let next = error.cause; next instanceof Error && chain.length < DEPTH_MAX; next = next.cause) chain.push(next);
  return chain;
}

function messageOf(error: Error): string {
  return causesOf(error)
    .map(({ message }) => message)
    .reduce((text, message) => (text.includes(message) ? text : `${text}: ${message}`));
}

function stackOf(error: Error): string {
  return causesOf(error)
    .map(({ stack = '' }) => stack)
    .join('\ncaused by: ');
}
