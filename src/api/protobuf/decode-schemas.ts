import { ProtobufReader } from '../../protobuf/protobuf-reader.ts';

type Fields = Record<string, unknown>;

/** The definition whose messages hold messages of their own kind, which the published schemas do not say. */
export const SCHEMA = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps';

/** The definition whose `status` is a message without fields; the published schemas call it any JSON. */
export const SUBRESOURCES = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceSubresources';

type Reading = (target: Fields, name: string, bytes: Uint8Array, decode: (bytes: Uint8Array) => Fields) => void;

const list: Reading = (target, name, bytes, decode) => {
  const schemas = (target[name] ??= []) as unknown[];
  schemas.push(decode(bytes));
};

const map: Reading = (target, name, bytes, decode) => {
  const entry = new ProtobufReader(bytes);
  let key = '';
  let value: Fields = {};
  while (!entry.isAtEnd) {
    const { id, wireType } = entry.tag();
    if (id === 1 && wireType === 2) key = entry.validString();
    else if (id === 2 && wireType === 2) value = decode(entry.bytes());
    else entry.skip(wireType);
  }
  // A key like `__proto__` must become a field of its own and nothing else.
  Object.defineProperty((target[name] ??= {}), key, {
    value,
    enumerable: true,
    configurable: true,
    writable: true,
  });
};

/** A schema or something else: whether there may be any value (`allows=1 schema=2`). */
const schemaOrBoolean: Reading = (target, name, bytes, decode) => {
  const reader = new ProtobufReader(bytes);
  while (!reader.isAtEnd) {
    const { id, wireType } = reader.tag();
    if (id === 1 && wireType === 0) target[name] = reader.bool();
    else if (id === 2 && wireType === 2) target[name] = decode(reader.bytes());
    else reader.skip(wireType);
  }
};

/** A schema or several (`schema=1 jSONSchemas=2`). */
const schemaOrList: Reading = (target, name, bytes, decode) => {
  const reader = new ProtobufReader(bytes);
  while (!reader.isAtEnd) {
    const { id, wireType } = reader.tag();
    if (id === 1 && wireType === 2) target[name] = decode(reader.bytes());
    else if (id === 2 && wireType === 2) list(target, name, reader.bytes(), decode);
    else reader.skip(wireType);
  }
};

/** No definition may have these: that they are there is enough to refuse it. */
const refused: Reading = (target, name) => {
  target[name] = {};
};

/** The fields of a schema in which schemas stand, and how. */
export const SCHEMA_FIELDS: ReadonlyMap<string, Reading> = new Map([
  ['allOf', list],
  ['anyOf', list],
  ['oneOf', list],
  ['not', (target, name, bytes, decode) => (target[name] = decode(bytes))],
  ['properties', map],
  ['items', schemaOrList],
  ['additionalProperties', schemaOrBoolean],
  ['additionalItems', refused],
  ['patternProperties', refused],
  ['definitions', refused],
  ['dependencies', refused],
]);
