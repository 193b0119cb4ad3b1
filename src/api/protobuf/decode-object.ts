import { ProtobufError, ProtobufReader } from '../../protobuf/protobuf-reader.ts';
import { beyondLimits, OBJECT_LIMITS, tooManyValues } from '../json-limits.ts';
import type { FieldShape, ObjectShape, Shapes } from '../schema/shape.ts';
import type { FieldNumbers, WireField } from './field-numbers.ts';
import { SCHEMA, SCHEMA_FIELDS, SUBRESOURCES } from './decode-schemas.ts';
import { parseJson } from '../exact-json.ts';

/** A message of a schema is two levels of JSON at most; a hostile message must not exhaust the stack. */
const DEPTH_MAX = OBJECT_LIMITS.depthMax / 2 - 5;
/** The years 0000 to 9999, which are all that JSON can say, in seconds. */
const SECONDS_MIN = -62_167_219_200;
const SECONDS_MAX = 253_402_300_799;
/** Wire types of fields that are not bytes with a length. */
const WIRE_TYPES: Partial<Record<FieldShape['type'], number>> = { boolean: 0, int32: 0, int64: 0, number: 1 };

type Fields = Record<string, unknown>;

/** Reads objects of the kinds whose field numbers are known. */
export class ObjectDecoder {
  readonly #numbers: FieldNumbers;
  readonly #shapes: Shapes;
  /** Values and list items of the object that is being read. */
  #values = 0;
  #items = 0;

  constructor(numbers: FieldNumbers, shapes: Shapes) {
    this.#numbers = numbers;
    this.#shapes = shapes;
  }

  /**
   * The object as it would stand in JSON. Zero values that Go always sends, though nobody set them, are left out.
   * @throws ProtobufError
   */
  decode(definition: string, bytes: Uint8Array): Fields {
    const shape = this.#shapes.get(definition);
    if (shape === undefined) throw new ProtobufError(`${definition} has no protobuf form`);
    const object: Fields = {};
    [this.#values, this.#items] = [0, 0];
    this.#message(object, { definition, shape, depth: 0 }, bytes);
    return object;
  }

  #message(
    target: Fields,
    { definition, shape, depth }: { readonly definition: string; readonly shape: ObjectShape; readonly depth: number },
    bytes: Uint8Array,
  ): void {
    const fields = this.#numbers.get(definition);
    if (fields === undefined) throw new ProtobufError(`${definition} has no protobuf form`);
    if (depth > DEPTH_MAX) throw new ProtobufError('nested too deep');
    const reader = new ProtobufReader(bytes);
    while (!reader.isAtEnd) {
      const { id, wireType } = reader.tag();
      const field = fields.get(id);
      if (field?.isEmbedded === true && wireType === 2) {
        const inner = `${definition.slice(0, definition.lastIndexOf('.'))}.${field.name}`;
        this.#message(target, { definition: inner, shape, depth: depth + 1 }, reader.bytes());
        continue;
      }
      const readSchemas = definition === SCHEMA && wireType === 2 ? SCHEMA_FIELDS.get(field?.name ?? '') : undefined;
      if (field !== undefined && readSchemas !== undefined) {
        readSchemas(target, field.name, reader.bytes(), (inner) => {
          this.#count();
          return this.#object(SCHEMA, inner, depth);
        });
        continue;
      }
      if (definition === SUBRESOURCES && field?.name === 'status') target['status'] = {};
      const known = field === undefined ? undefined : shape.fields.get(field.name)?.shape;
      if (field === undefined || known === undefined) reader.skip(wireType);
      else this.#field(target, field, { shape: known, wireType, depth }, reader);
    }
  }

  #field(
    target: Fields,
    field: WireField,
    { shape, wireType, depth }: { readonly shape: FieldShape; readonly wireType: number; readonly depth: number },
    reader: ProtobufReader,
  ): void {
    const { name, keepsZero } = field;
    if (shape.type === 'array') {
      const list = (target[name] ??= []) as unknown[];
      if (shape.items.type === 'object') this.#items += 1;
      this.#count();
      list.push(this.#value(shape.items, wireType, reader, depth));
      return;
    }
    if (shape.type === 'map') {
      const map = (target[name] ??= {}) as Fields;
      if (wireType !== 2) throw wrongType(wireType);
      this.#count();
      this.#entry(map, shape.values, reader, depth);
      return;
    }
    const value = this.#value(shape, wireType, reader, depth);
    const isKept = keepsZero ? value !== null : !isZero(value);
    // Go sends many plain zeroes, which cost little; a message costs its time even if it is dropped.
    if (isKept || typeof value === 'object') this.#count();
    if (isKept) target[name] = value;
  }

  #entry(map: Fields, shape: FieldShape, reader: ProtobufReader, depth: number): void {
    const entry = new ProtobufReader(reader.bytes());
    let key = '';
    let value: unknown;
    while (!entry.isAtEnd) {
      const { id, wireType } = entry.tag();
      if (id === 1 && wireType === 2) key = entry.validString();
      else if (id === 2 && shape.type === 'array') value = this.#listValue(shape.items, entry, depth);
      else if (id === 2) value = this.#value(shape, wireType, entry, depth);
      else entry.skip(wireType);
    }
    // A key like `__proto__` must become a field of its own and nothing else.
    Object.defineProperty(map, key, { value: value ?? '', enumerable: true, configurable: true, writable: true });
  }

  /** A list as a map's value is a message of its own, whose first field repeats: ExtraValue of users' `extra`. */
  #listValue(items: FieldShape, reader: ProtobufReader, depth: number): unknown[] {
    const list: unknown[] = [];
    const inner = new ProtobufReader(reader.bytes());
    while (!inner.isAtEnd) {
      const { id, wireType } = inner.tag();
      this.#count();
      if (id === 1) list.push(this.#value(items, wireType, inner, depth));
      else inner.skip(wireType);
    }
    return list;
  }

  #value(shape: FieldShape, wireType: number, reader: ProtobufReader, depth: number): unknown {
    if (wireType !== (WIRE_TYPES[shape.type] ?? 2) && !(shape.type === 'string' && wireType === 0))
      throw wrongType(wireType);
    switch (shape.type) {
      case 'boolean':
        return reader.bool();
      case 'int32':
      case 'int64':
        return reader.int64();
      case 'number':
        return reader.double();
      case 'string':
        return wireType === 0 ? String(reader.int64()) : reader.validString();
      case 'bytes':
        return reader.bytes().toString('base64');
      case 'object':
        return this.#object(shape.definition, reader.bytes(), depth);
      case 'array':
      case 'map':
        throw new ProtobufError('a list of lists has no protobuf form');
      default:
        return special(shape.type, reader.bytes());
    }
  }

  /** Counts one more value. @throws ProtobufError beyond the limits of an object */
  #count(): void {
    this.#values += 1;
    const why = tooManyValues(this.#values, this.#items);
    if (why !== null) throw new ProtobufError(why);
  }

  #object(definition: string, bytes: Uint8Array, depth: number): Fields {
    const shape = this.#shapes.get(definition);
    const object: Fields = {};
    if (shape !== undefined) this.#message(object, { definition, shape, depth: depth + 1 }, bytes);
    return object;
  }
}

/** Types that are messages on the wire and something simpler in JSON. */
function special(type: 'quantity' | 'int-or-string' | 'time' | 'micro-time' | 'any', bytes: Uint8Array): unknown {
  const numbers = new Map<number, number>();
  const texts = new Map<number, string>();
  const reader = new ProtobufReader(bytes);
  while (!reader.isAtEnd) {
    const { id, wireType } = reader.tag();
    if (wireType === 0) numbers.set(id, reader.int64());
    else if (wireType === 2) texts.set(id, reader.validString());
    else reader.skip(wireType);
  }
  const text = (id: number): string => texts.get(id) ?? '';
  switch (type) {
    case 'quantity':
      return text(1);
    case 'int-or-string':
      return (numbers.get(1) ?? 0) === 1 ? text(3) : (numbers.get(2) ?? 0);
    case 'any':
      return text(1) === '' ? null : readJson(text(1));
    default:
      return numbers.size === 0 ? null : timeText(numbers, type === 'micro-time');
  }
}

function timeText(numbers: ReadonlyMap<number, number>, isMicro: boolean): string {
  const [unix = 0, nanos = 0] = [numbers.get(1), numbers.get(2)];
  if (unix < SECONDS_MIN || unix > SECONDS_MAX || nanos < 0 || nanos >= 1e9)
    throw new ProtobufError('time out of range');
  const seconds = new Date(unix * 1000).toISOString().slice(0, 19);
  if (!isMicro) return `${seconds}Z`;
  const micros = Math.floor(nanos / 1000);
  return `${seconds}.${String(micros).padStart(6, '0')}Z`;
}

function isZero(value: unknown): boolean {
  if (value === null || value === '' || value === 0 || value === false) return true;
  return typeof value === 'object' && Object.keys(value).length === 0;
}

function readJson(text: string): unknown {
  const beyond = beyondLimits(text);
  if (beyond !== null) throw new ProtobufError(beyond);
  try {
    return parseJson(text);
  } catch (error) {
    throw new ProtobufError('a field that holds JSON is malformed', { cause: error });
  }
}

function wrongType(wireType: number): ProtobufError {
  return new ProtobufError(`wrong wireType = ${wireType}`);
}
