import { escapeName } from './escape.ts';
import { isDay, parseDuration, parseTimestamp } from './library/time.ts';
import { BOOL, BYTES, DOUBLE, DURATION, DYN, INT, listOf, mapOf, STRING, TIMESTAMP, type Type } from './type.ts';
import { CelList, CelObject, Failure, mapKey, RecordMap, Timestamp, type Value } from './value.ts';

/** What is looked at of an OpenAPI schema (apiextensions' JSONSchemaProps, structural). */
export interface Schema {
  readonly type?: string;
  readonly format?: string;
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: boolean | Schema;
  readonly required?: readonly string[];
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly maxLength?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly 'x-kubernetes-embedded-resource'?: boolean;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-list-type'?: string;
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
}

/** A schema as expressions see it. */
export interface SchemaType {
  readonly type: Type;
  /** Characters, items or entries that a value can have at most. */
  readonly sizeMax: number;
  /** Bytes of JSON that a value takes at least: by it one tells how many fit into a request. */
  readonly bytesMin: number;
  /** An object's fields, under the names that expressions use. */
  readonly fields?: ReadonlyMap<string, SchemaType>;
  /** Type of the items of a list, or of the values of a map. */
  readonly items?: SchemaType;
  toValue(json: unknown): Value;
}

/** A request's bytes, with which cel's estimates reckon. */
const REQUEST_BYTES_MAX = 3 * 1024 * 1024;

const NAME: Schema = { type: 'string' };
const META: Readonly<Record<string, Schema>> = {
  apiVersion: NAME,
  kind: NAME,
  metadata: { type: 'object', properties: { name: NAME, generateName: NAME } },
};

/**
 * What expressions see of a schema (apiserver pkg/cel/common/schemas.go); null where they see nothing.
 * @param name of the type, for messages
 * @param isResource the root of a resource has a name and a kind, whatever its schema says
 */
export function schemaType(schema: Schema, name: string, isResource = false): SchemaType | null {
  if (schema['x-kubernetes-int-or-string'] === true) return intOrString(schema);
  const own = isResource ? { ...schema, properties: { ...schema.properties, ...META } } : schema;
  switch (own.type) {
    case 'array':
      return listType(own, name);
    case 'object':
      return typeof own.additionalProperties === 'object' ? mapType(own, name) : objectType(own, name);
    case 'string':
      return textType(own);
    case 'boolean':
      return { type: BOOL, sizeMax: 0, bytesMin: 4, toValue: checked('bool', 'boolean') };
    case 'number':
      return { type: DOUBLE, sizeMax: 0, bytesMin: 1, toValue: toDouble };
    case 'integer':
      return { type: INT, sizeMax: 0, bytesMin: 1, toValue: toInt };
    default:
      return null;
  }
}

function checked(word: string, type: 'boolean' | 'number' | 'string'): (json: unknown) => Value {
  return (json) =>
    typeof json === type
      ? (json as Value)
      : json === null
        ? null
        : new Failure(`invalid data, expected ${word}, got ${typeof json}`);
}

const checkedDouble = checked('float', 'number');

function toDouble(json: unknown): Value {
  return checkedDouble(typeof json === 'bigint' ? Number(json) : json);
}

function toInt(json: unknown): Value {
  if (typeof json === 'bigint' || (typeof json === 'number' && Number.isInteger(json))) return BigInt(json);
  return json === null ? null : new Failure(`invalid data, expected int, got ${typeof json}`);
}

function nested(schema: Schema, name: string): SchemaType | null {
  return schemaType(schema, name, schema['x-kubernetes-embedded-resource'] === true);
}

function intOrString({ maxLength }: Schema): SchemaType {
  const sizeMax = maxLength === undefined ? REQUEST_BYTES_MAX - 2 : Math.max(0, maxLength) * 4;
  return { type: DYN, sizeMax, bytesMin: 1, toValue: fromJson };
}

function listType(schema: Schema, name: string): SchemaType | null {
  const items = schema.items === undefined ? null : nested(schema.items, `${name}.@idx`);
  if (items === null) return null;
  const keyOf = keysOf(schema);
  return {
    type: listOf(items.type),
    sizeMax: Math.max(0, schema.maxItems ?? Math.floor((REQUEST_BYTES_MAX - 2) / (items.bytesMin + 1))),
    bytesMin: 2,
    items,
    toValue: (json) =>
      Array.isArray(json)
        ? new CelList(json, (item) => items.toValue(item), keyOf === undefined ? {} : { keyOf })
        : invalidOf('an array', 'array', json),
  };
}

/** By what the items of a set or map are told apart: then their order means nothing. */
function keysOf(schema: Schema): ((item: Value) => string) | undefined {
  const { 'x-kubernetes-list-type': type, 'x-kubernetes-list-map-keys': keys = [] } = schema;
  if (type === 'set') return (item) => mapKey(item) ?? '';
  if (type !== 'map') return undefined;
  return (item) => JSON.stringify(item instanceof RecordMap ? keys.map((key) => item.raw[key] ?? null) : null);
}

function mapType(schema: Schema, name: string): SchemaType | null {
  const { additionalProperties, maxProperties } = schema;
  const items = typeof additionalProperties === 'object' ? nested(additionalProperties, `${name}.@elem`) : null;
  if (items === null) return null;
  return {
    type: mapOf(STRING, items.type),
    sizeMax: Math.max(0, maxProperties ?? Math.floor((REQUEST_BYTES_MAX - 2) / (items.bytesMin + 6))),
    bytesMin: 2,
    items,
    toValue: (json) =>
      isRecord(json) ? new RecordMap(json, (_key, value) => items.toValue(value)) : invalidOf('a map', 'object', json),
  };
}

function objectType({ properties = {}, required = [] }: Schema, name: string): SchemaType {
  const fields = new Map<string, SchemaType>();
  const byProperty = new Map<string, SchemaType>();
  const propertyOf = new Map<string, string>();
  let bytesMin = 2;
  for (const [property, schema] of Object.entries(properties)) {
    const escaped = escapeName(property);
    const type = nested(schema, `${name}.${escaped ?? property}`);
    if (type === null) continue;
    byProperty.set(property, type);
    if (escaped !== null) {
      fields.set(escaped, type);
      propertyOf.set(escaped, property);
    }
    if (required.includes(property) && schema.default === undefined) bytesMin += property.length + type.bytesMin + 4;
  }
  const type: Type = { kind: 'struct', name, params: [], field: (field) => fields.get(field)?.type };
  const options = { type, nameOf: (key: string) => propertyOf.get(key) ?? key };
  return {
    type,
    sizeMax: 0,
    bytesMin,
    fields,
    toValue: (json) =>
      isRecord(json)
        ? new RecordMap(json, (property, value) => byProperty.get(property)?.toValue(value), options)
        : invalidOf('a map', 'object', json),
  };
}

interface TextFormat {
  readonly type: Type;
  readonly sizeMax?: number;
  readonly bytesMin: number;
  parse(text: string): Value;
}

const TEXT_FORMATS: Readonly<Record<string, TextFormat>> = {
  byte: { type: BYTES, bytesMin: 2, parse: (text) => new Uint8Array(Buffer.from(text, 'base64')) },
  duration: {
    type: DURATION,
    sizeMax: 32,
    bytesMin: 3,
    parse: (text) => parseDuration(text) ?? new Failure(`Invalid duration ${text}`),
  },
  date: {
    type: TIMESTAMP,
    sizeMax: 12,
    bytesMin: 12,
    parse: (text) =>
      isDay(text)
        ? new Timestamp(BigInt(Date.parse(text)) * 1_000_000n)
        : new Failure(`Invalid date formatted string ${text}`),
  },
  'date-time': {
    type: TIMESTAMP,
    sizeMax: 32,
    bytesMin: 21,
    parse: (text) => parseTimestamp(text) ?? new Failure(`Invalid date-time formatted string ${text}`),
  },
};

function textType({ format = '', maxLength, enum: values = [] }: Schema): SchemaType {
  const special = TEXT_FORMATS[format];
  const toText = checked('string', 'string');
  if (special !== undefined)
    return {
      type: special.type,
      sizeMax: special.sizeMax ?? Math.max(0, maxLength ?? REQUEST_BYTES_MAX - 2),
      bytesMin: special.bytesMin,
      toValue: (json) => (typeof json === 'string' ? special.parse(json) : toText(json)),
    };
  const longest = Math.max(0, ...values.map((value) => (typeof value === 'string' ? value.length : 0)));
  const unlimited = values.length > 0 ? longest : REQUEST_BYTES_MAX - 2;
  // Schemas count characters, requests bytes: one can take four.
  const sizeMax = maxLength === undefined ? unlimited : Math.max(0, maxLength) * 4;
  return { type: STRING, sizeMax, bytesMin: 2, toValue: toText };
}

function invalidOf(what: string, type: string, json: unknown): Value {
  return json === null ? null : new Failure(`invalid data, expected ${what} for the provided schema with type=${type}`);
}

function isRecord(json: unknown): json is Record<string, unknown> {
  return typeof json === 'object' && json !== null && !Array.isArray(json);
}

/** JSON of which no schema is known. Whole numbers are ints. */
export function fromJson(json: unknown): Value {
  if (typeof json === 'number') return Number.isInteger(json) ? BigInt(json) : json;
  if (typeof json === 'string' || typeof json === 'boolean' || typeof json === 'bigint') return json;
  if (Array.isArray(json)) return new CelList(json, fromJson);
  if (json instanceof CelObject) return json;
  return isRecord(json) ? new RecordMap(json, (_key, value) => fromJson(value)) : null;
}
