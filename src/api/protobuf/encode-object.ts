import { ProtobufWriter } from '../../protobuf/protobuf-writer.ts';
import type { FieldShape, Shapes } from '../schema/shape.ts';
import { SCHEMA, SUBRESOURCES } from './decode-schemas.ts';
import { SCHEMA_WRITERS } from './encode-schemas.ts';
import type { FieldNumbers } from './field-numbers.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Writes one field of a message if the object has it. */
type Step = (object: Fields) => void;

/**
 * Writes objects of the kinds whose field numbers are known: the inverse of ObjectDecoder. ProtobufWriter goes from the last
 * byte to the first, so fields, items and entries are visited in reverse.
 */
export class ObjectEncoder {
  readonly #numbers: FieldNumbers;
  readonly #shapes: Shapes;
  readonly #writer = new ProtobufWriter();
  readonly #plans = new Map<string, readonly Step[]>();

  constructor(numbers: FieldNumbers, shapes: Shapes) {
    this.#numbers = numbers;
    this.#shapes = shapes;
  }

  /** False for custom kinds. */
  hasForm(definition: string): boolean {
    return this.#numbers.get(definition) !== undefined;
  }

  /** The message without its envelope. @param object as it stands in JSON */
  encode(definition: string, object: Fields): Buffer {
    this.#writer.reset();
    this.#fields(definition, object);
    return this.#writer.finish(0);
  }

  #fields(definition: string, object: Fields): void {
    let plan = this.#plans.get(definition);
    if (plan === undefined) this.#plans.set(definition, (plan = this.#plan(definition, definition)));
    for (const step of plan) step(object);
  }

  /** @param message the definition itself, or a message embedded in it, whose fields stand among its own in JSON */
  #plan(definition: string, message: string): Step[] {
    const steps = [...(this.#numbers.get(message) ?? [])].map(([id, { name, isEmbedded }]): Step | undefined => {
      if (isEmbedded) return this.#embedded(id, definition, `${message.slice(0, message.lastIndexOf('.'))}.${name}`);
      const write = this.#writerOf(id, definition, name);
      if (write === undefined) return undefined;
      return (object) => {
        const value = object[name];
        if (value !== undefined && value !== null) write(value);
      };
    });
    return steps.filter((step) => step !== undefined).toReversed();
  }

  #embedded(id: number, definition: string, message: string): Step {
    const plan = this.#plan(definition, message);
    return (object) => {
      const mark = this.#writer.written;
      for (const step of plan) step(object);
      if (this.#writer.written > mark) this.#writer.endMessage(id, mark);
    };
  }

  #writerOf(id: number, definition: string, name: string): ((value: unknown) => void) | undefined {
    const writeSchemas = definition === SCHEMA ? SCHEMA_WRITERS.get(name) : undefined;
    if (writeSchemas !== undefined)
      return (value) => writeSchemas(this.#writer, id, value, (schema) => this.#fields(SCHEMA, schema));
    if (definition === SUBRESOURCES && name === 'status') return () => this.#writer.fieldHead(id, 0);
    const shape = this.#shapes.get(definition)?.fields.get(name)?.shape;
    if (shape === undefined) return undefined;
    if (shape.type === 'array') return (value) => this.#items(id, shape.items, value as unknown[]);
    if (shape.type === 'map') return (value) => this.#entries(id, shape.values, value as Fields);
    return (value) => this.#value(id, shape, value);
  }

  #items(id: number, shape: FieldShape, items: readonly unknown[]): void {
    for (let i = items.length - 1; i >= 0; i -= 1) this.#value(id, shape, items[i] ?? null);
  }

  #entries(id: number, shape: FieldShape, map: Fields): void {
    const writer = this.#writer;
    for (const key of Object.keys(map).toReversed()) {
      const mark = writer.written;
      this.#value(2, shape, map[key] ?? null);
      writer.stringField(1, key);
      writer.endMessage(id, mark);
    }
  }

  /** A null in a list or map is written as the zero value, which is how Go reads it from JSON. */
  #value(id: number, shape: FieldShape, value: unknown): void {
    const writer = this.#writer;
    switch (shape.type) {
      case 'boolean':
        return writer.integerField(id, value === true ? 1 : 0);
      case 'int32':
      case 'int64':
        return writer.integerField(id, integerOf(value));
      case 'number':
        writer.double(Number(value));
        return writer.uint32(id * 8 + 1);
      case 'string':
        return writer.stringField(id, textOf(value));
      case 'bytes':
        writer.bytes(Buffer.from(textOf(value), 'base64'));
        return writer.uint32(id * 8 + 2);
      default: {
        const mark = writer.written;
        if (value !== null) this.#content(shape, value);
        return writer.endMessage(id, mark);
      }
    }
  }

  /** The fields of a value that is a message on the wire. */
  #content(shape: FieldShape, value: unknown): void {
    const writer = this.#writer;
    if (shape.type === 'object') this.#fields(shape.definition, value as Fields);
    // A list as a map's value is a message of its own: ExtraValue of users' `extra`.
    else if (shape.type === 'array') this.#items(1, shape.items, value as unknown[]);
    else if (shape.type === 'quantity') writer.stringField(1, textOf(value));
    else if (shape.type === 'any') writer.stringField(1, JSON.stringify(value));
    else if (shape.type === 'int-or-string') {
      writer.stringField(3, typeof value === 'string' ? value : '');
      writer.integerField(2, typeof value === 'string' ? 0 : integerOf(value));
      writer.integerField(1, typeof value === 'string' ? 1 : 0);
    } else writeTime(writer, textOf(value), shape.type === 'micro-time');
  }
}

function writeTime(writer: ProtobufWriter, text: string, isMicro: boolean): void {
  const ms = Date.parse(text);
  if (Number.isNaN(ms)) return; // the time that nobody has set
  const micros = isMicro ? (/\.(\d{1,6})/.exec(text)?.[1] ?? '') : '';
  writer.integerField(2, Number(micros.padEnd(6, '0')) * 1000);
  writer.integerField(1, Math.floor(ms / 1000));
}

function textOf(value: unknown): string {
  if (typeof value === 'string') return value;
  return value === null ? '' : JSON.stringify(value);
}

const INT64_MAX = 2n ** 63n - 1n;

function integerOf(value: unknown): number | bigint {
  if (typeof value !== 'number') return /^-?\d+$/.test(textOf(value)) ? BigInt(textOf(value)) : 0;
  if (Number.isSafeInteger(value)) return value;
  // Go's largest integer is 2^63 as a double, which would turn negative.
  return value >= 2 ** 63 ? INT64_MAX : BigInt(Math.trunc(value));
}
