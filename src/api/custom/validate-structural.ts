import { type FieldError, forbiddenField, invalid, required } from '../field-error.ts';
import { compileRegex, PatternError } from '../regex.ts';
import type { JsonSchema } from './json-schema.ts';

/**
 * Whether a schema says of every value what it is, so that objects can be pruned and defaulted by it
 * (apiextensions-apiserver pkg/apiserver/schema/validation.go, complete.go; KEP-1111).
 */
export function validateStructural(schema: JsonSchema, path: string): FieldError[] {
  const errors = [...structure(schema, 'root', path), ...completeness(schema, schema, path, path)];
  const text = ({ field, message }: FieldError): string => `${field}: ${message}`;
  return errors.sort((a, b) => (text(a) < text(b) ? -1 : 1));
}

type Place = 'root' | 'item' | 'field';

const UNTYPED: Readonly<Record<Place, string>> = {
  root: 'must not be empty at the root',
  item: 'must not be empty for specified array items',
  field: 'must not be empty for specified object fields',
};

const keyed = (path: string, name: string): string => `${path}.properties[${name}]`;

function structure(schema: JsonSchema, place: Place, path: string): FieldError[] {
  const { type = '', items, properties = {}, additionalProperties } = schema;
  const isResource = schema['x-kubernetes-embedded-resource'] === true;
  const errors: FieldError[] = [];
  if (type === 'array' && items === undefined) errors.push(required(`${path}.items`, 'must be specified'));
  if (items !== undefined) errors.push(...structure(items, 'item', `${path}.items`));
  for (const [name, one] of Object.entries(properties)) errors.push(...structure(one, 'field', keyed(path, name)));
  if (additionalProperties !== undefined && place === 'root')
    errors.push(forbiddenField(`${path}.additionalProperties`, 'must not be used at the root'));
  if (typeof additionalProperties === 'object')
    errors.push(...structure(additionalProperties, 'field', `${path}.additionalProperties`));
  errors.push(...extensions(schema, path), ...branches(schema, path, intOrStringBranch(schema)));
  errors.push(...typing(schema, place, path));
  if (isResource && additionalProperties !== undefined)
    errors.push(
      forbiddenField(`${path}.additionalProperties`, 'must not be used if x-kubernetes-embedded-resource is set'),
    );
  if (place === 'root' || isResource) errors.push(...typeFields(schema, path));
  if (properties['metadata'] !== undefined)
    errors.push(...metadata(properties['metadata'], place, place === 'root' || isResource, keyed(path, 'metadata')));
  if (isResource && schema['x-kubernetes-preserve-unknown-fields'] !== true && Object.keys(properties).length === 0)
    errors.push(
      required(
        `${path}.properties`,
        'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields',
      ),
    );
  return errors;
}

function typing(schema: JsonSchema, place: Place, path: string): FieldError[] {
  const { type = '' } = schema;
  if (schema['x-kubernetes-embedded-resource'] === true) {
    const why = 'must be object if x-kubernetes-embedded-resource is true';
    if (type === '') return [required(`${path}.type`, why)];
    if (type !== 'object') return [invalid(`${path}.type`, type, why)];
  }
  const isOpen =
    schema['x-kubernetes-int-or-string'] === true || schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (type === '' && !isOpen) return [required(`${path}.type`, UNTYPED[place])];
  return place === 'root' && type !== '' && type !== 'object'
    ? [invalid(`${path}.type`, type, 'must be object at the root')]
    : [];
}

function typeFields({ properties = {} }: JsonSchema, path: string): FieldError[] {
  return ['kind', 'apiVersion'].flatMap((name) => {
    const type = properties[name]?.type ?? '';
    const isWrong = properties[name] !== undefined && type !== 'string';
    return isWrong ? [invalid(`${keyed(path, name)}.type`, type, 'must be string')] : [];
  });
}

const NAMES = new Set(['name', 'generateName']);
/** What a schema may say of the metadata of a whole object: its type, and rules for its names. */
const ALLOWED_OF_METADATA = new Set(['type', 'default', 'properties']);

function metadata(schema: JsonSchema, place: Place, isOfResource: boolean, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (isOfResource && schema.type !== 'object')
    errors.push(invalid(`${path}.type`, schema.type ?? '', 'must be object'));
  if (place !== 'root') return errors;
  const names = Object.keys(schema.properties ?? {});
  const isPlain =
    Object.keys(schema).every((key) => ALLOWED_OF_METADATA.has(key)) && names.every((name) => NAMES.has(name));
  if (!isPlain)
    errors.push(
      forbiddenField(
        path,
        'must not specify anything other than name and generateName, but metadata is implicitly specified',
      ),
    );
  return errors;
}

function extensions(schema: JsonSchema, path: string): FieldError[] {
  if (schema['x-kubernetes-int-or-string'] !== true) return [];
  return ['x-kubernetes-preserve-unknown-fields', 'x-kubernetes-embedded-resource'].flatMap((name) =>
    schema[name as 'x-kubernetes-embedded-resource'] === true
      ? [invalid(`${path}.${name}`, true, 'must be false if x-kubernetes-int-or-string is true')]
      : [],
  );
}

/** The two places where a value that is a number or a string may say so with types. */
type IntOrString = 'anyOf' | 'allOf' | null;

function isIntOrString(branches: readonly JsonSchema[] | undefined): boolean {
  return JSON.stringify(branches) === '[{"type":"integer"},{"type":"string"}]';
}

function intOrStringBranch({ anyOf, allOf }: JsonSchema): IntOrString {
  if (isIntOrString(anyOf)) return 'anyOf';
  return isIntOrString(allOf?.[0]?.anyOf) ? 'allOf' : null;
}

/** What stands in `anyOf`, `allOf`, `oneOf` and `not` may only judge values. */
function branches(schema: JsonSchema, path: string, excused: IntOrString = null): FieldError[] {
  const { anyOf = [], allOf = [], oneOf = [], not, pattern = '' } = schema;
  return [
    ...(excused === 'anyOf' ? [] : anyOf.flatMap((one, i) => judging(one, `${path}.anyOf[${i}]`))),
    ...allOf.flatMap((one, i) => judging(one, `${path}.allOf[${i}]`, excused === 'allOf' && i === 0 ? 'anyOf' : null)),
    ...oneOf.flatMap((one, i) => judging(one, `${path}.oneOf[${i}]`)),
    ...(not === undefined ? [] : judging(not, `${path}.not`)),
    ...patternErrors(pattern, `${path}.pattern`),
  ];
}

function patternErrors(pattern: string, path: string): FieldError[] {
  try {
    if (pattern !== '') compileRegex(pattern);
    return [];
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    return [invalid(path, pattern, `must be a valid regular expression, but isn't: ${error.message}`)];
  }
}

const EMPTY = 'must be empty to be structural';
const UNDEFINED = 'must be undefined to be structural';
const FALSE = 'must be false to be structural';
/** What says what a value is, and therefore may not stand in a branch. */
const STRUCTURE: readonly (readonly [keyof JsonSchema, string])[] = [
  ['type', EMPTY],
  ['additionalProperties', UNDEFINED],
  ['default', UNDEFINED],
  ['title', EMPTY],
  ['description', EMPTY],
  ['nullable', FALSE],
  ['x-kubernetes-preserve-unknown-fields', FALSE],
  ['x-kubernetes-embedded-resource', FALSE],
  ['x-kubernetes-int-or-string', FALSE],
  ['x-kubernetes-list-map-keys', EMPTY],
  ['x-kubernetes-list-type', UNDEFINED],
  ['x-kubernetes-map-type', UNDEFINED],
  ['x-kubernetes-validations', EMPTY],
];

function judging(schema: JsonSchema, path: string, excused: IntOrString = null): FieldError[] {
  const { items, properties = {} } = schema;
  const isSaid = (value: unknown): boolean =>
    value !== undefined && value !== false && value !== '' && !(Array.isArray(value) && value.length === 0);
  const isStructure = (name: keyof JsonSchema): boolean =>
    name === 'default' || name === 'additionalProperties' ? schema[name] !== undefined : isSaid(schema[name]);
  return [
    ...branches(schema, path, excused),
    ...(items === undefined ? [] : judging(items, `${path}.items`)),
    ...Object.entries(properties).flatMap(([name, one]) => judging(one, keyed(path, name))),
    ...STRUCTURE.filter(([name]) => isStructure(name)).map(([name, why]) => forbiddenField(`${path}.${name}`, why)),
    ...(properties['metadata'] === undefined
      ? []
      : [forbiddenField(keyed(path, 'metadata'), 'must not be specified in a nested context')]),
  ];
}

/** Every value that a branch judges must have a schema outside of branches. */
function completeness(judge: JsonSchema, schema: JsonSchema | undefined, path: string, from: string): FieldError[] {
  const { anyOf = [], allOf = [], oneOf = [], not } = judge;
  const inner = (one: JsonSchema, name: string): FieldError[] => judged(one, schema, path, `${from}.${name}`);
  return [
    ...(not === undefined ? [] : inner(not, 'not')),
    ...allOf.flatMap((one, i) => inner(one, `allOf[${i}]`)),
    ...anyOf.flatMap((one, i) => inner(one, `anyOf[${i}]`)),
    ...oneOf.flatMap((one, i) => inner(one, `oneOf[${i}]`)),
  ];
}

function judged(judge: JsonSchema, schema: JsonSchema | undefined, path: string, from: string): FieldError[] {
  if (schema === undefined) return [required(path, `because it is defined in ${from}`)];
  const { items, properties = {} } = judge;
  return [
    ...completeness(judge, schema, path, from),
    ...(items === undefined ? [] : judged(items, schema.items, `${path}.items`, `${from}.items`)),
    ...Object.entries(properties).flatMap(([name, one]) =>
      judged(one, schema.properties?.[name], keyed(path, name), keyed(from, name)),
    ),
  ];
}
