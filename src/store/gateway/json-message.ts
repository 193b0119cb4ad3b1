import type { Field, MessageCodec } from '../../protobuf/protobuf.ts';
import { GrpcError } from '../../wire/grpc/grpc-error.ts';
import { enumWords, jsonName } from './json-names.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Bytes in base64, 64-bit numbers as text, enums as words, nothing that has its default: as etcd writes messages in JSON. */
export function toJson(codec: MessageCodec, message: object): Record<string, unknown> {
  const result: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(codec.fields)) {
    const value = (message as Fields)[name];
    if (value === undefined) continue;
    const write = (one: unknown): unknown => valueToJson(codec, name, field, one);
    if (Array.isArray(value)) {
      if (value.length > 0) result[jsonName(codec.name, name)] = value.map(write);
    } else if (field.label === 'optional' || !isDefault(value)) result[jsonName(codec.name, name)] = write(value);
  }
  return result;
}

/** The message that JSON stands for, with etcd's names or in camel case; what is unknown is passed over. @throws GrpcError */
export function fromJson(codec: MessageCodec, json: unknown): object {
  if (json === null || typeof json !== 'object' || Array.isArray(json)) throw invalid(codec.name, 'an object', json);
  const result: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(codec.fields)) {
    const value = (json as Fields)[jsonName(codec.name, name)] ?? (json as Fields)[name];
    if (value === undefined || value === null) continue;
    const read = (one: unknown): unknown => valueFromJson(codec, name, field, one);
    if (field.label !== 'repeated') result[name] = read(value);
    else if (Array.isArray(value)) result[name] = value.map(read);
    else throw invalid(`${codec.name}.${name}`, 'a list', value);
  }
  return result;
}

function isDefault(value: unknown): boolean {
  return (
    value === 0 || value === 0n || value === '' || value === false || (Buffer.isBuffer(value) && value.length === 0)
  );
}

function codecOf({ type }: Field): MessageCodec | undefined {
  if (typeof type === 'string') return undefined;
  return typeof type === 'function' ? type() : type;
}

const LONG = new Set<unknown>(['int64', 'uint64', 'bigint64', 'biguint64', 'fixed64']);
const BIG = new Set<unknown>(['bigint64', 'biguint64', 'fixed64']);

function valueToJson(codec: MessageCodec, name: string, field: Field, value: unknown): unknown {
  const nested = codecOf(field);
  if (nested !== undefined) return toJson(nested, value as object);
  if (Buffer.isBuffer(value)) return value.toString('base64');
  if (LONG.has(field.type)) return String(value);
  return enumWords(codec.name, name, field)?.[Number(value)] ?? value;
}

function valueFromJson(codec: MessageCodec, name: string, field: Field, value: unknown): unknown {
  const nested = codecOf(field);
  if (nested !== undefined) return fromJson(nested, value);
  const place = `${codec.name}.${name}`;
  if (field.type === 'bool' || field.type === 'string' || field.type === 'bytes') {
    if (typeof value !== (field.type === 'bool' ? 'boolean' : 'string')) throw invalid(place, field.type, value);
    return field.type === 'bytes' ? bytesOf(place, String(value)) : value;
  }
  const word = enumWords(codec.name, name, field)?.indexOf(String(value)) ?? -1;
  if (word !== -1) return word;
  if (!/^-?\d{1,20}$/.test(String(value))) throw invalid(place, 'a whole number', value);
  return BIG.has(field.type) ? BigInt(value as string) : Number(value);
}

/** Both alphabets of base64, padded or not, as Go's protojson takes them. */
function bytesOf(place: string, text: string): Buffer {
  if (!/^[\w+/-]*={0,2}$/.test(text)) throw invalid(place, 'base64', text);
  return Buffer.from(text, 'base64');
}

function invalid(place: string, wanted: string, value: unknown): GrpcError {
  const shown = JSON.stringify(value).slice(0, 100);
  return new GrpcError('INVALID_ARGUMENT', `${place} must be ${wanted}: got ${shown}`);
}
