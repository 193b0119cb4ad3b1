import { isDeepStrictEqual } from 'node:util';
import { type FieldError, invalid, notSupported, required, tooLong, tooMany, uncounted } from '../field-error.ts';
import { compileRegex, PatternError } from '../regex.ts';
import { type Before, fieldBefore, itemsBefore } from './before.ts';
import { countCharacters, hasFormat, isKnownFormat } from './formats.ts';
import { isFields, type Fields, type JsonSchema } from './json-schema.ts';
import { isNumber } from '../exact-json.ts';

/** What is wrong with a value, and how many checks it got through: by that the nearest branch of an `anyOf` is found. */
interface Result {
  readonly errors: FieldError[];
  matches: number;
}

/**
 * Validates a value against its schema with the words and paths of kube-openapi (pkg/validation/validate).
 * @param path of the value in its object; the empty string for the object itself
 * @param before the old value on an update: errors of what has stayed as it was do not count (KEP-4008)
 */
export function validateValue(value: unknown, schema: JsonSchema, path = '', before?: Before): FieldError[] {
  return uncounted(() => new Validator(path).value(value, schema, '', before)).errors.map((error) => ({
    ...error,
    field: placeOf(path, error.field),
  }));
}

/** Errors of the whole value have no field: upstream prints its nil path. */
function placeOf(path: string, field: string): string {
  if (field === '') return path === '' ? '<nil>' : path;
  return path === '' ? field : `${path}.${field}`;
}

/** Enough to tell what is wrong; the other items and fields of the value are not looked at. */
const ERRORS_MAX = 100;

function isFull({ errors }: Result): boolean {
  return errors.length >= ERRORS_MAX;
}

function merge(into: Result, other: Result): void {
  for (const error of other.errors) {
    if (isFull(into)) break;
    const isKnown = into.errors.some(({ field, message }) => field === error.field && message === error.message);
    if (!isKnown) into.errors.push(error);
  }
  into.matches += other.matches;
}

function failed(...errors: FieldError[]): Result {
  return { errors, matches: 0 };
}

const VALID: Result = { errors: [], matches: 0 };

class Validator {
  /** Whether the value validated is a whole object, whose type fields no update can ratchet. */
  readonly #isWhole: boolean;

  constructor(path: string) {
    this.#isWhole = path === '';
  }

  value(value: unknown, schema: JsonSchema, path: string, before: Before): Result {
    const result = this.#judge(value, schema, path, before);
    if (result.errors.length === 0 || before === undefined || !isDeepStrictEqual(value, before.value)) return result;
    return { errors: [], matches: result.matches };
  }

  #judge(value: unknown, schema: JsonSchema, path: string, before: Before): Result {
    const all: Result = { errors: [], matches: 1 };
    const check = (part: Result): void => {
      merge(all, part);
      all.matches += 1;
    };
    if (value === null || value === undefined) {
      merge(all, typeOf(value ?? null, schema, path));
      merge(all, allowed(value ?? null, schema, path));
      return all;
    }
    if (schema.type !== undefined || isIntOrString(schema)) check(typeOf(value, schema, path));
    check(this.#branches(value, schema, path, before));
    if (typeof value === 'string') {
      check(text(value, schema, path));
      if (isFormatted(schema)) check(format(value, schema, path));
    } else if (isNumber(value)) check(number(value, schema, path));
    else if (Array.isArray(value)) check(this.#items(value, schema, path, before));
    check(allowed(value, schema, path));
    if (isFields(value)) check(this.#fields(value, schema, path, before));
    return all;
  }

  #items(values: readonly unknown[], schema: JsonSchema, path: string, before: Before): Result {
    const result: Result = { errors: [], matches: 1 };
    const { items, minItems, maxItems, uniqueItems } = schema;
    const old = itemsBefore(schema, before);
    if (items !== undefined)
      for (const [i, item] of values.entries())
        if (!isFull(result)) merge(result, this.value(item, items, `${path}[${i}]`, old(item)));
    const size = values.length;
    const errors: FieldError[] = [];
    if (minItems !== undefined && size < minItems)
      errors.push(invalid(path, size, `${path} in body should have at least ${minItems} items`));
    if (maxItems !== undefined && size > maxItems) errors.push(tooMany(path, size, maxItems));
    if (uniqueItems === true && values.some((one, i) => values.slice(0, i).some((two) => isDeepStrictEqual(one, two))))
      errors.push(invalid(path, '', `${path} in body shouldn't contain duplicates`));
    merge(result, failed(...errors));
    return result;
  }

  #fields(value: Fields, schema: JsonSchema, path: string, before: Before): Result {
    const result: Result = { errors: [], matches: 0 };
    const { properties = {}, additionalProperties, minProperties, maxProperties, required: needed = [] } = schema;
    const size = Object.keys(value).length;
    const inside = (field: string): string => (path === '' ? field : `${path}.${field}`);
    if (minProperties !== undefined && size < minProperties)
      merge(result, failed(invalid(path, size, `${path} in body should have at least ${minProperties} properties`)));
    if (maxProperties !== undefined && size > maxProperties) merge(result, failed(tooMany(path, size, maxProperties)));
    for (const [field, inner] of Object.entries(value)) {
      if (isFull(result)) break;
      const own = Object.hasOwn(properties, field) ? properties[field] : additionalProperties;
      if (own === false)
        merge(result, failed(invalid(path, field, `${path}.${field} in body is a forbidden property`)));
      else if (typeof own === 'object')
        merge(result, this.value(inner, own, inside(field), this.#fieldBefore(field, path, before)));
    }
    for (const field of needed) if (!Object.hasOwn(value, field)) merge(result, failed(required(inside(field))));
    return result;
  }

  #fieldBefore(field: string, path: string, before: Before): Before {
    const isType = this.#isWhole && path === '' && (field === 'kind' || field === 'apiVersion');
    return isType ? undefined : fieldBefore(before, field);
  }

  #branches(value: unknown, schema: JsonSchema, path: string, before: Before): Result {
    const result: Result = { errors: [], matches: 1 };
    const judge = (branch: JsonSchema): Result => this.#judge(value, branch, path, before);
    const { anyOf = [], oneOf = [], allOf = [], not } = schema;
    const whole = (why: string): Result => failed(invalid('', '', `${JSON.stringify(path)} ${why}`));
    if (anyOf.length > 0) {
      const results = anyOf.map(judge);
      const valid = results.find(isValid);
      if (valid === undefined) merge(result, whole('must validate at least one schema (anyOf)'));
      merge(result, valid ?? nearest(results));
    }
    if (oneOf.length > 0) {
      const results = oneOf.map(judge);
      const valid = results.filter(isValid);
      const found = valid.length === 0 ? 'Found none valid' : `Found ${valid.length} valid alternatives`;
      if (valid.length !== 1) merge(result, whole(`must validate one and only one schema (oneOf). ${found}`));
      if (valid.length <= 1) merge(result, valid[0] ?? nearest(results));
    }
    if (allOf.length > 0) {
      const results = allOf.map(judge);
      for (const one of results) merge(result, one);
      const none = results.some(isValid) ? '' : '. None validated';
      if (!results.every(isValid)) merge(result, whole(`must validate all the schemas (allOf)${none}`));
    }
    if (not !== undefined && isValid(judge(not))) merge(result, whole('must not validate the schema (not)'));
    return result;
  }
}

function isValid({ errors }: Result): boolean {
  return errors.length === 0;
}

/** The branch that got furthest: its errors say best what is missing. */
function nearest(results: readonly Result[]): Result {
  return results.reduce((best, one) => (one.matches > best.matches ? one : best), results[0] ?? VALID);
}

function isIntOrString(schema: JsonSchema): boolean {
  return schema['x-kubernetes-int-or-string'] === true;
}

/** Whether the schema's format is one that means something for its type. */
function isFormatted({ format: name, type }: JsonSchema): boolean {
  return name !== undefined && name !== '' && isKnownFormat(type, name);
}

function typesOf(schema: JsonSchema): readonly string[] {
  if (isIntOrString(schema)) return ['integer', 'string'];
  return schema.type === undefined || schema.type === '' ? [] : [schema.type];
}

function wrongType(path: string, wanted: string, actual: string): Result {
  const why = `${path} in body must be of type ${wanted}: ${JSON.stringify(actual)}`;
  return failed({ ...invalid(path, actual, why), type: 'FieldValueTypeInvalid' });
}

function typeOf(value: unknown, schema: JsonSchema, path: string): Result {
  const types = typesOf(schema);
  if (value === null)
    return types.length === 0 || schema.nullable === true
      ? { errors: [], matches: 1 }
      : wrongType(path, types.join(','), 'null');
  const actual = jsonType(value);
  const isRight = types.includes(actual) || (actual === 'integer' && types.includes('number'));
  if (types.length === 0 || isRight) return { errors: [], matches: 1 };
  // A format stands for its type in the message, and says which Go type came instead.
  if (isFormatted(schema) && actual !== 'string' && actual !== 'array')
    return wrongType(path, schema.format ?? '', actual === 'integer' ? 'int64' : actual === 'number' ? 'float64' : '');
  return wrongType(path, types.join(','), actual);
}

function jsonType(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'bigint') return BigInt.asIntN(64, value) === value ? 'integer' : 'number';
  if (typeof value === 'number') return Number.isInteger(value) ? 'integer' : 'number';
  return typeof value;
}

function text(value: string, { maxLength, minLength, pattern = '' }: JsonSchema, path: string): Result {
  if (maxLength !== undefined && countCharacters(value) > maxLength) return failed(tooLong(path, maxLength));
  if (minLength !== undefined && countCharacters(value) < minLength)
    return failed(invalid(path, value, `${path} in body should be at least ${minLength} chars long`));
  try {
    if (pattern === '' || compileRegex(pattern).test(value)) return VALID;
    return failed(invalid(path, value, `${path} in body should match '${pattern}'`));
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return failed(invalid(path, value, `${path} in body cannot be matched with its pattern: ${error.message}`));
  }
}

function format(value: string, { format: name = '', type }: JsonSchema, path: string): Result {
  if ((type !== undefined && type !== 'string') || hasFormat(value, name)) return VALID;
  const why = `${path} in body must be of type ${name}: ${JSON.stringify(value)}`;
  return failed({ ...invalid(path, value, why), type: 'FieldValueTypeInvalid' });
}

const INT32_MAX = 2 ** 31;
const FLOAT_MAX = 3.402_823_466_385_288_6e38;

function number(value: number | bigint, schema: JsonSchema, path: string): Result {
  const { maximum, exclusiveMaximum = false, minimum, exclusiveMinimum = false, multipleOf } = schema;
  const errors: FieldError[] = [];
  const wrong = (why: string): number => errors.push(invalid(path, value, `${path} in body should be ${why}`));
  if (isOutside(Number(value), schema))
    errors.push(
      invalid('', '', `Checked value must be of type ${schema.type} with format ${schema.format} in ${path}`),
    );
  if (multipleOf !== undefined && !isMultiple(value, multipleOf)) wrong(`a multiple of ${multipleOf}`);
  if (maximum !== undefined && (exclusiveMaximum ? value >= maximum : value > maximum))
    wrong(`less than ${exclusiveMaximum ? '' : 'or equal to '}${maximum}`);
  if (minimum !== undefined && (exclusiveMinimum ? value <= minimum : value < minimum))
    wrong(`greater than ${exclusiveMinimum ? '' : 'or equal to '}${minimum}`);
  return { errors, matches: 1 };
}

function isMultiple(value: number | bigint, factor: number): boolean {
  if (typeof value === 'bigint' && Number.isInteger(factor) && factor !== 0) return value % BigInt(factor) === 0n;
  return Number.isInteger(Number((Number(value) / factor).toPrecision(15)));
}

/** Whether a number does not fit into what its format says. */
function isOutside(value: number, { type, format: name }: JsonSchema): boolean {
  if (type === 'integer' && name === 'int32') return value >= INT32_MAX || value < -INT32_MAX;
  return type === 'number' && name === 'float' && Math.abs(value) > FLOAT_MAX;
}

function allowed(value: unknown, { enum: values = [] }: JsonSchema, path: string): Result {
  if (values.length === 0 || values.some((one) => isDeepStrictEqual(one, value))) return VALID;
  const listed = values.map((one) => (typeof one === 'string' ? one : JSON.stringify(one)));
  return failed(notSupported(path, value, listed, 'given'));
}
