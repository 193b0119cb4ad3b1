import type { ProtobufWriter } from '../../protobuf/protobuf-writer.ts';

type Fields = Readonly<Record<string, unknown>>;
type Writing = (writer: ProtobufWriter, id: number, value: unknown, write: (schema: Fields) => void) => void;

const one: Writing = (writer, id, value, write) => {
  const mark = writer.written;
  write((value ?? {}) as Fields);
  writer.endMessage(id, mark);
};

const list: Writing = (writer, id, value, write) => {
  for (const schema of (value as readonly Fields[]).toReversed()) one(writer, id, schema, write);
};

const map: Writing = (writer, id, value, write) => {
  for (const [name, schema] of Object.entries(value as Fields).toReversed()) {
    const mark = writer.written;
    one(writer, 2, schema, write);
    writer.stringField(1, name);
    writer.endMessage(id, mark);
  }
};

/** A schema or several: `schema=1 jSONSchemas=2`. */
const schemaOrList: Writing = (writer, id, value, write) => {
  const mark = writer.written;
  if (Array.isArray(value)) list(writer, 2, value, write);
  else one(writer, 1, value, write);
  writer.endMessage(id, mark);
};

/** A schema or whether there may be any value: `allows=1 schema=2`. */
const schemaOrBoolean: Writing = (writer, id, value, write) => {
  const mark = writer.written;
  if (typeof value === 'object') one(writer, 2, value, write);
  writer.integerField(1, value === false ? 0 : 1);
  writer.endMessage(id, mark);
};

/** Validation refuses these fields, but takes them when they are empty. */
const nothing: Writing = () => undefined;

/** The fields of a schema that hold schemas, and how each is written: the inverse of SCHEMA_FIELDS. */
export const SCHEMA_WRITERS: ReadonlyMap<string, Writing> = new Map([
  ['allOf', list],
  ['anyOf', list],
  ['oneOf', list],
  ['not', one],
  ['properties', map],
  ['items', schemaOrList],
  ['additionalProperties', schemaOrBoolean],
  ['additionalItems', schemaOrBoolean],
  ['patternProperties', map],
  ['definitions', map],
  ['dependencies', nothing],
]);
