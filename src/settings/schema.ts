/**
 * The type of a setting, as a JSON Schema: editors complete and check by it (`bramble inventory --schema`), and so does
 * `readValue`. `T` is the value that it reads.
 */
export interface Schema<T = unknown> {
  readonly type: 'string' | 'integer' | 'boolean' | 'object' | 'array';
  readonly description?: string;
  readonly default?: T;
  readonly pattern?: string;
  /** Completes "must be …" in messages and on the reference page. */
  readonly 'x-expected'?: string;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly propertyNames?: Schema;
  /** The schema of values under names that `properties` does not have; false: there are no others. */
  readonly additionalProperties?: Schema | false;
  readonly items?: Schema;
  /** A secret: no message shows the value, or a name inside it. */
  readonly writeOnly?: true;
  /** A test of a text beyond its pattern. Only bramble.yaml is held to it: files that boards have already must stay usable. */
  readonly accepts?: (text: string) => boolean;
}

/** One pass over a file. */
export interface Reading {
  /** Each mistake with its place: `boards.c1.role: must be control or worker: got "king"`. */
  readonly wrong: string[];
  /** Whether texts must also pass `accepts`, and maps may have no unknown keys. */
  readonly isStrict: boolean;
}

const BOOLEANS: Readonly<Record<string, boolean>> = {
  true: true,
  yes: true,
  on: true,
  false: false,
  no: false,
  off: false,
};

/** The value in the schema's type: the text `60` becomes a number, a number a text. Undefined when it is wrong. */
export function readValue<T>(value: unknown, schema: Schema<T>, place: string, reading: Reading): T | undefined {
  const before = reading.wrong.length;
  const result = convert(value, schema, place, reading);
  if (result === undefined) {
    const got = schema.writeOnly === true ? 'something else' : shown(value);
    reading.wrong.push(`${place === '' ? 'the file' : place}: must be ${expected(schema)}: got ${got}`);
  }
  return reading.wrong.length === before ? (result as T) : undefined;
}

/** The schema's values in words. */
export function expected(schema: Schema): string {
  const plain = {
    string: schema.enum?.join(' or ') ?? 'a text',
    integer: `a whole number from ${schema.minimum} to ${schema.maximum}`,
    boolean: 'true or false',
    array: 'a list',
    object: 'a map of names to values',
  };
  return schema['x-expected'] ?? plain[schema.type];
}

/** Whether the value is a map of names to values. */
export function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function convert(value: unknown, schema: Schema, place: string, reading: Reading): unknown {
  const text = typeof value === 'number' || typeof value === 'boolean' ? String(value) : value;
  switch (schema.type) {
    case 'string':
      return typeof text === 'string' && fits(text, schema, reading) ? text : undefined;
    case 'integer': {
      const number = typeof text === 'string' && /^\d+$/.test(text) ? Number(text) : NaN;
      return number >= (schema.minimum ?? 0) && number <= (schema.maximum ?? Infinity) ? number : undefined;
    }
    case 'boolean':
      return typeof text === 'string' && Object.hasOwn(BOOLEANS, text.toLowerCase())
        ? BOOLEANS[text.toLowerCase()]
        : undefined;
    case 'array': {
      const { items = { type: 'string' } } = schema;
      if (Array.isArray(value)) return value.map((one, i) => readValue(one, items, `${place}[${i}]`, reading));
      // One item may stand without its list.
      const isItem = items.type === 'object' ? isMap(value) : typeof text === 'string' && text !== '';
      return isItem ? [readValue(value, items, place, reading)] : undefined;
    }
    case 'object':
      return isMap(value) ? convertMap(value, schema, place, reading) : undefined;
    default:
      return schema.type satisfies never;
  }
}

function fits(text: string, { enum: choices, pattern, accepts }: Schema, { isStrict }: Reading): boolean {
  if (choices?.includes(text) === false) return false;
  if (pattern !== undefined && !new RegExp(pattern).test(text)) return false;
  return !isStrict || accepts?.(text) !== false;
}

function convertMap(value: Readonly<Record<string, unknown>>, schema: Schema, path: string, reading: Reading): object {
  const { properties = {}, propertyNames, additionalProperties = false, required = [] } = schema;
  const place = (key: string): string => {
    const name = /^[\w./-]+$/.test(key) ? key : shown(key);
    return path === '' ? name : `${path}.${name}`;
  };
  for (const key of required) if (!Object.hasOwn(value, key)) reading.wrong.push(`${place(key)}: is missing`);
  // Earlier releases passed over a taint's unknown keys and its empty value.
  const isPassedOver = ([key, one]: [string, unknown]): boolean =>
    !reading.isStrict &&
    additionalProperties === false &&
    (!Object.hasOwn(properties, key) || (one === null && !required.includes(key)));
  const read = Object.entries(value).filter((entry) => !isPassedOver(entry));
  const entries = read.map(([key, one]): [string, unknown] => {
    const known = Object.hasOwn(properties, key) ? properties[key] : undefined;
    if (known !== undefined) return [key, readValue(one, known, place(key), reading)];
    if (additionalProperties !== false) {
      if (propertyNames !== undefined) readValue(key, propertyNames, `the name ${place(key)}`, reading);
      return [key, readValue(one, additionalProperties, place(key), reading)];
    }
    const names = Object.keys(properties).join(', ');
    // A name without a value may be the rest of a password that had a comma in it.
    if (schema.writeOnly === true || (one === '' && /\W/.test(key)))
      reading.wrong.push(`${path || 'the file'}: may only have ${names}; put quotes around a value with a comma`);
    else reading.wrong.push(`${place(key)}: there is no such setting; there are ${names}`);
    return [key, undefined];
  });
  return Object.fromEntries(entries);
}

/** Maps, lists and long texts are not shown whole: a password may have slipped into them. */
function shown(value: unknown): string {
  if (isMap(value)) return 'a map';
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'string' && /password|PRIVATE KEY/i.test(value)) return 'something else';
  const text = (JSON.stringify(value) ?? 'nothing').replaceAll(/\p{C}/gu, '?');
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}
