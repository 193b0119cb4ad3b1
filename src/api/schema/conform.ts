import { canonicalQuantity } from '../quantity.ts';
import { StatusError } from '../status.ts';
import type { Field, FieldShape, ObjectShape, Shapes } from './shape.ts';
import { isNumber } from '../exact-json.ts';
import { SCHEMA } from '../protobuf/decode-schemas.ts';
import { DISABLED_FIELDS } from './disabled-fields.ts';

/** A value that is not of its field's type, in the words of Go's decoder. */
export class TypeMismatch extends Error {
  override readonly name = 'TypeMismatch';
}

interface Place {
  /** Go's struct that holds the field, and the fields from the root on, without indexes. */
  readonly struct: string;
  readonly path: string;
}

/** Required lists that defaults, admission or validation read without asking whether they are there, by their type's name. */
const NEVER_ABSENT_LISTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['CustomResourceDefinitionSpec', ['versions']],
  ['NonResourcePolicyRule', ['verbs', 'nonResourceURLs']],
  ['PodFailurePolicyOnExitCodesRequirement', ['values']],
]);

/**
 * Brings a decoded value to the form in which Go would write it back, in place. Unknown fields, nulls and optional zero
 * values go, other fields get their zero value, quantities become canonical. A value of another type than its schema says
 * is an error, as it is to Go's decoder.
 * @throws TypeMismatch
 */
export function conformObject(value: unknown, shape: ObjectShape, shapes: Shapes, path = ''): void {
  if (!isRecord(value)) throw mismatch(value, { struct: '', path }, shape.name);
  for (const name of NEVER_ABSENT_LISTS.get(shape.name) ?? []) value[name] ??= [];
  for (const name of shape.neverAbsent ?? []) value[name] ??= zero(shape.fields.get(name)?.shape);
  for (const name of Object.keys(value)) {
    const inner = value[name];
    const field = shape.fields.get(name);
    if (field === undefined || inner === null || inner === undefined) {
      delete value[name];
      continue;
    }
    if (field.shape.type === 'string' && typeof inner === 'string' && inner !== '') continue; // most fields
    const place = { struct: shape.name, path: path === '' ? name : `${path}.${name}` };
    const hasSignal = name === 'lifecycle' && isRecord(inner) && 'stopSignal' in inner;
    const next = conform(inner, field.shape, shapes, place);
    // Else a program in Go that reads an object and writes it back would change it.
    if (isOmitted(next, field, shape.name) || (hasSignal && isEmpty(next))) delete value[name];
    else if (next !== inner) value[name] = next;
  }
  for (const name of DISABLED_FIELDS.get(shape.name) ?? []) delete value[name];
  if (shape.name === 'JSONSchemaProps') conformAlternatives(value, shapes, path);
}

function isOmitted(value: unknown, { isOmittedEmpty, isOmittedZero }: Field, struct: string): boolean {
  // An autoscaler's empty list of policies is an error, where an absent one gets defaults.
  if (isOmittedEmpty === true) return struct !== 'HPAScalingRules' && isEmpty(value);
  return isOmittedZero === true && !value;
}

/** The fields of a CRD's schema that hold a schema or something else (apiextensions/v1/marshal.go). */
function conformAlternatives(schema: Record<string, unknown>, shapes: Shapes, path: string): void {
  const place = (name: string): Place => ({ struct: 'JSONSchemaProps', path: `${path}.${name}` });
  for (const name of ['additionalProperties', 'additionalItems']) {
    const inner = schema[name];
    if (isRecord(inner)) conformNested(inner, SCHEMA, shapes, place(name));
    else if (inner !== undefined && typeof inner !== 'boolean')
      throw new TypeMismatch('boolean or JSON schema expected');
  }
  const { items } = schema;
  if (isRecord(items)) conformNested(items, SCHEMA, shapes, place('items'));
  else if (!Array.isArray(items) || items.length === 0) delete schema['items'];
  else conformItems(items, { type: 'object', definition: SCHEMA }, shapes, place('items'));
}

function conform(value: unknown, shape: FieldShape, shapes: Shapes, place: Place): unknown {
  switch (shape.type) {
    case 'string':
      if (typeof value !== 'string') throw mismatch(value, place, 'string');
      return value;
    case 'boolean':
      if (typeof value !== 'boolean') throw mismatch(value, place, 'bool');
      return value;
    case 'int32':
    case 'int64':
      if (typeof value === 'bigint') return longInteger(value, shape.type, place);
      if (typeof value !== 'number') throw mismatch(value, place, shape.type);
      if (!Number.isInteger(value) || (shape.type === 'int32' && value !== (value | 0)))
        throw mismatch(value, place, shape.type, `number ${value}`);
      return value;
    case 'number':
      if (!isNumber(value)) throw mismatch(value, place, 'float64');
      return Number(value);
    case 'array':
      if (!Array.isArray(value)) throw mismatch(value, place, `[]${goType(shape.items)}`);
      return conformItems(value, shape.items, shapes, place);
    case 'map':
      if (!isRecord(value)) throw mismatch(value, place, `map[string]${goType(shape.values)}`);
      for (const key of Object.keys(value)) {
        const inner = value[key];
        const next =
          inner === null && shape.values.type !== 'object'
            ? zero(shape.values)
            : conform(inner ?? {}, shape.values, shapes, place);
        if (next !== inner) value[key] = next; // a write costs much in a map of 100,000 keys
      }
      return value;
    case 'object':
      return conformNested(value, shape.definition, shapes, place);
    case 'any':
      return value;
    default:
      return conformLeaf(value, shape, place);
  }
}

/** Built-in kinds keep their integers as doubles. One that a double would round is refused. */
function longInteger(value: bigint, type: 'int32' | 'int64', place: Place): number {
  if (type === 'int32') throw mismatch(value, place, type, `number ${value}`);
  if (String(Number(value)) === String(value)) return Number(value);
  throw new TypeMismatch(`${place.path}: ${value} is too large: must be at most ${Number.MAX_SAFE_INTEGER}`);
}

function conformNested(value: unknown, definition: string, shapes: Shapes, place: Place): unknown {
  const inner = shapes.get(definition);
  if (inner === undefined) return value;
  if (!isRecord(value)) throw mismatch(value, place, `v1.${inner.name}`);
  conformObject(value, inner, shapes, place.path);
  return value;
}

function conformItems(values: unknown[], shape: FieldShape, shapes: Shapes, place: Place): unknown[] {
  for (const [i, item] of values.entries())
    values[i] = item === null && shape.type !== 'object' ? zero(shape) : conform(item ?? {}, shape, shapes, place);
  return values;
}

/** Strings with a form of their own. */
function conformLeaf(value: unknown, shape: FieldShape, place: Place): unknown {
  switch (shape.type) {
    case 'bytes':
      if (typeof value !== 'string') throw mismatch(value, place, '[]uint8');
      return base64(value);
    case 'quantity':
      return quantity(value);
    case 'int-or-string':
      if (typeof value === 'string' || (typeof value === 'number' && value === (value | 0))) return value;
      throw mismatch(value, place, isNumber(value) ? 'int32' : 'string');
    default:
      if (typeof value !== 'string') throw mismatch(value, place, 'string');
      return time(value, shape.type === 'micro-time');
  }
}

const BASE64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;

function base64(text: string): string {
  const joined = text.replaceAll(/[\r\n]/g, '');
  if (BASE64.test(joined)) return joined;
  const valid = /^[A-Za-z\d+/]*/.exec(joined)?.[0].length ?? 0;
  throw new TypeMismatch(`illegal base64 data at input byte ${valid - (valid % 4 === 0 ? 0 : valid % 4)}`);
}

function quantity(value: unknown): string {
  if (typeof value !== 'string' && !isNumber(value))
    throw new TypeMismatch(
      "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
    );
  try {
    return canonicalQuantity(String(value));
  } catch (error) {
    if (error instanceof StatusError) throw new TypeMismatch(error.message, { cause: error });
    throw error;
  }
}

const RFC3339 = /^(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(\.\d+)?([Zz]|[+-]\d\d:\d\d)$/;

/** Seconds for Time, microseconds for MicroTime, both in UTC, as upstream prints them. */
function time(text: string, isMicro: boolean): string {
  const match = RFC3339.exec(text);
  const ms = match === null ? Number.NaN : Date.parse(`${match[1]}T${match[2]}${match[4]?.toUpperCase()}`);
  if (match === null || Number.isNaN(ms))
    throw new TypeMismatch(
      `parsing time ${JSON.stringify(text)} as ${layout(isMicro)}: cannot parse ${JSON.stringify(text)} as "2006"`,
    );
  const seconds = new Date(ms).toISOString().slice(0, 19);
  return isMicro ? `${seconds}.${(match[3] ?? '').slice(1, 7).padEnd(6, '0')}Z` : `${seconds}Z`;
}

function layout(isMicro: boolean): string {
  return isMicro ? '"2006-01-02T15:04:05.000000Z07:00"' : '"2006-01-02T15:04:05Z07:00"';
}

function mismatch(value: unknown, { struct, path }: Place, goName: string, said = jsonWord(value)): TypeMismatch {
  const where = struct === '' ? 'Go value' : `Go struct field ${struct}.${path}`;
  return new TypeMismatch(`json: cannot unmarshal ${said} into ${where} of type ${goName}`);
}

/** What Go's decoder calls a value's type. */
export function jsonWord(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  if (isNumber(value)) return 'number';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}

function goType(shape: FieldShape): string {
  switch (shape.type) {
    case 'boolean':
      return 'bool';
    case 'number':
      return 'float64';
    case 'bytes':
      return '[]uint8';
    case 'quantity':
      return 'resource.Quantity';
    case 'object':
      return `v1.${shape.definition.slice(shape.definition.lastIndexOf('.') + 1)}`;
    case 'array':
      return `[]${goType(shape.items)}`;
    case 'map':
      return `map[string]${goType(shape.values)}`;
    default:
      return shape.type;
  }
}

/** Go's zero value, which also takes the place of a null among items or map values. */
function zero(shape: FieldShape | undefined): unknown {
  switch (shape?.type) {
    case 'string':
    case 'bytes':
      return '';
    case 'boolean':
      return false;
    case 'int32':
    case 'int64':
    case 'number':
      return 0;
    case 'quantity':
      return '0';
    case 'array':
      return [];
    case 'object':
    case 'map':
      return {};
    default:
      return null;
  }
}

/** Whether a list or a map has nothing in it. */
function isEmpty(value: unknown): boolean {
  return Array.isArray(value) ? value.length === 0 : isRecord(value) && Object.keys(value).length === 0;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
