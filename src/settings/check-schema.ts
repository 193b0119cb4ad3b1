import type { Schema } from './shelf-schema.ts';

/** All that is wrong with a value, each with its place: `boards.c1.role: must be control or worker: got "king"`. */
export function checkSchema(value: unknown, schema: Schema, path = ''): readonly string[] {
  const wrong = (what: string): readonly string[] => [
    `${path === '' ? 'the file' : path}: must be ${what}: got ${schema.writeOnly === true ? 'something else' : shown(value)}`,
  ];
  switch (schema.type) {
    case 'string':
      if (typeof value !== 'string') return wrong(schema['x-expected'] ?? 'a text');
      if (schema.enum?.includes(value) === false) return wrong(schema.enum.join(' or '));
      if (schema.pattern !== undefined && !new RegExp(schema.pattern).test(value))
        return wrong(schema['x-expected'] ?? schema.pattern);
      return [];
    case 'array':
      if (!Array.isArray(value)) return wrong('a list');
      return value.flatMap((one, i) =>
        schema.items === undefined ? [] : checkSchema(one, schema.items, `${path}[${i}]`),
      );
    case 'object':
      if (typeof value !== 'object' || value === null || Array.isArray(value)) return wrong('a map of names to values');
      return checkObject(value as Record<string, unknown>, schema, path);
    default:
      return schema.type satisfies never;
  }
}

function checkObject(value: Record<string, unknown>, schema: Schema, path: string): readonly string[] {
  const { properties = {}, propertyNames, additionalProperties, required = [] } = schema;
  const place = (key: string): string => (path === '' ? key : `${path}.${key}`);
  const missing = required.filter((key) => !(key in value)).map((key) => `${place(key)}: is missing`);
  const found = Object.entries(value).flatMap(([key, one]) => {
    const known = Object.hasOwn(properties, key) ? properties[key] : undefined;
    if (known !== undefined) return checkSchema(one, known, place(key));
    if (additionalProperties === false)
      return [`${place(key)}: there is no such setting; there are ${Object.keys(properties).join(', ')}`];
    return [
      ...(propertyNames === undefined ? [] : checkSchema(key, propertyNames, `the name ${place(key)}`)),
      ...(additionalProperties === undefined ? [] : checkSchema(one, additionalProperties, place(key))),
    ];
  });
  return [...missing, ...found];
}

function shown(value: unknown): string {
  const text = JSON.stringify(value) ?? 'nothing';
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}
