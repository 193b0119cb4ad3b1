import { type FieldError, forbiddenField, invalid, notSupported, required } from '../field-error.ts';
import { findField } from './field-path.ts';
import type { JsonSchema, ValidationRule } from './json-schema.ts';
import { repeatFinder } from '../repeat-finder.ts';

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string'];
const REASONS = ['FieldValueDuplicate', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueRequired'];
const TYPE_AND_META = new Set(['metadata', 'kind', 'apiVersion']);
/** Fields that other dialects of JSON schema have and this one refuses. */
const REFUSED = ['id', 'additionalItems', 'patternProperties', 'definitions', 'dependencies', '$ref', '$schema'];

/** Where in the whole schema a part stands. */
interface Place {
  readonly isRoot: boolean;
  /** Below type or metadata of a resource. */
  readonly isInMeta: boolean;
  /** Why there may be no default here; undefined where there may. */
  readonly noDefault?: string;
}

const ROOT: Place = { isRoot: true, isInMeta: false };

/** What a schema may not say, wherever it says it (ValidateCustomResourceDefinitionOpenAPISchema). */
export function validateSchema(schema: JsonSchema, path: string, place: Place = ROOT): FieldError[] {
  return [
    ...dialect(schema, path, place),
    ...nested(schema, path, place),
    ...(schema['x-kubernetes-preserve-unknown-fields'] === false
      ? [invalid(`${path}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined')]
      : []),
    ...mapType(schema, path),
    ...listType(schema, path),
    ...listMap(schema, path),
    ...keyFields(schema, path),
    ...(schema['x-kubernetes-validations'] ?? []).flatMap((rule, i) =>
      ruleErrors(rule, schema, `${path}.x-kubernetes-validations[${i}]`),
    ),
  ];
}

function dialect(schema: JsonSchema, path: string, { isInMeta, noDefault }: Place): FieldError[] {
  const { type = '' } = schema;
  const errors: FieldError[] = [];
  if (type !== '' && !TYPES.includes(type)) errors.push(notSupported(`${path}.type`, type, TYPES));
  if (schema.default !== undefined && noDefault !== undefined)
    errors.push(forbiddenField(`${path}.default`, `must not be set ${noDefault}`));
  for (const name of REFUSED)
    if (name in schema) errors.push(forbiddenField(`${path}.${name}`, `${name} is not supported`));
  if (type === 'null')
    errors.push(forbiddenField(`${path}.type`, 'type cannot be set to null, use nullable as an alternative'));
  if (Array.isArray(schema.items))
    errors.push(forbiddenField(`${path}.items`, 'items must be a schema object and not an array'));
  if (isInMeta && schema['x-kubernetes-embedded-resource'] === true)
    errors.push(forbiddenField(`${path}.x-kubernetes-embedded-resource`, 'must not be used inside of resource meta'));
  if (schema.uniqueItems === true)
    errors.push(
      forbiddenField(
        `${path}.uniqueItems`,
        'uniqueItems cannot be set to true since the runtime complexity becomes quadratic',
      ),
    );
  return errors;
}

function nested(schema: JsonSchema, path: string, place: Place): FieldError[] {
  const { properties = {}, additionalProperties: values, items, not, allOf = [], oneOf = [], anyOf = [] } = schema;
  const errors: FieldError[] = [];
  const inner = { ...place, isRoot: false };
  if (values !== undefined && values !== true && Object.keys(properties).length > 0)
    errors.push(
      forbiddenField(`${path}.additionalProperties`, 'additionalProperties and properties are mutual exclusive'),
    );
  if (typeof values === 'object') {
    const noDefault = place.isInMeta ? 'inside additionalProperties applying to object metadata' : place.noDefault;
    const below = noDefault === undefined ? inner : { ...inner, noDefault };
    errors.push(...validateSchema(values, `${path}.additionalProperties`, below));
  }
  const isResource = place.isRoot || schema['x-kubernetes-embedded-resource'] === true;
  for (const [name, one] of Object.entries(properties)) {
    const isMeta = isResource && TYPE_AND_META.has(name);
    const below = {
      ...inner,
      ...(isMeta ? { isInMeta: true } : {}),
      ...(isMeta && place.isRoot ? { noDefault: `in top-level ${name}` } : {}),
    };
    errors.push(...validateSchema(one, `${path}.properties[${name}]`, below));
  }
  if (not !== undefined) errors.push(...validateSchema(not, `${path}.not`, inner));
  for (const [name, branches] of Object.entries({ allOf, oneOf, anyOf }))
    errors.push(...branches.flatMap((one, i) => validateSchema(one, `${path}.${name}[${i}]`, inner)));
  if (items !== undefined && !Array.isArray(items)) errors.push(...validateSchema(items, `${path}.items`, inner));
  return errors;
}

/** The type that an extension asks for. */
function typeFor(schema: JsonSchema, path: string, wanted: string, extension: string): FieldError[] {
  const why = `must be ${wanted} if ${extension} is specified`;
  if (schema.type === wanted) return [];
  return schema.type ? [invalid(`${path}.type`, schema.type, why)] : [required(`${path}.type`, why)];
}

function mapType(schema: JsonSchema, path: string): FieldError[] {
  const name = 'x-kubernetes-map-type';
  const type = schema[name];
  if (type === undefined) return [];
  const isKnown = type === 'atomic' || type === 'granular';
  return [
    ...typeFor(schema, path, 'object', name),
    ...(isKnown ? [] : [notSupported(`${path}.${name}`, type, ['atomic', 'granular'])]),
  ];
}

function listType(schema: JsonSchema, path: string): FieldError[] {
  const name = 'x-kubernetes-list-type';
  const type = schema[name];
  if (type === undefined) return [];
  const errors = typeFor(schema, path, 'array', name);
  const { items } = schema;
  if (errors.length === 0 && type === 'set' && items !== undefined) {
    const why = 'must be atomic as item of a list with x-kubernetes-list-type=set';
    const inner = items[name];
    if (items.type === 'array' && inner !== undefined && inner !== 'atomic')
      errors.push(invalid(`${path}.items.${name}`, inner, why));
    if (items.type === 'object' && items['x-kubernetes-map-type'] !== 'atomic')
      errors.push(invalid(`${path}.items.x-kubernetes-map-type`, inner, why));
  }
  if (!['atomic', 'set', 'map'].includes(type))
    errors.push(notSupported(`${path}.${name}`, type, ['atomic', 'set', 'map'], 'given'));
  return errors;
}

function listMap(schema: JsonSchema, path: string): FieldError[] {
  const isRepeat = repeatFinder();
  const type = schema['x-kubernetes-list-type'];
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  const keysPath = `${path}.x-kubernetes-list-map-keys`;
  const { items } = schema;
  const errors: FieldError[] = [];
  const why = 'must be map if x-kubernetes-list-map-keys is non-empty';
  if (keys.length > 0 && type === undefined) errors.push(required(`${path}.x-kubernetes-list-type`, why));
  else if (keys.length > 0 && type !== 'map') errors.push(invalid(`${path}.x-kubernetes-list-type`, type, why));
  if (type !== 'map') return errors;
  if (keys.length === 0) errors.push(required(keysPath, 'must not be empty if x-kubernetes-list-type is map'));
  if (items === undefined)
    return [...errors, required(`${path}.items`, 'must have a schema if x-kubernetes-list-type is map')];
  if (items.type !== 'object')
    return [
      ...errors,
      invalid(`${path}.items.type`, items.type ?? '', "must be object if parent array's x-kubernetes-list-type is map"),
    ];
  for (const key of keys) {
    const field = items.properties?.[key];
    if (field === undefined) errors.push(invalid(keysPath, keys, 'entries must all be names of item properties'));
    else if (field.type === 'array' || field.type === 'object')
      errors.push(
        invalid(
          `${path}.items.properties[${key}].type`,
          items.type,
          "must be a scalar type if parent array's x-kubernetes-list-type is map",
        ),
      );
    if (isRepeat(key)) errors.push(invalid(keysPath, keys, 'must not contain duplicate entries'));
  }
  return errors;
}

/** Items of sets and maps must be there, and the keys of maps must have a value (validateMapListKeysMapSet). */
function keyFields(schema: JsonSchema, path: string): FieldError[] {
  const { items } = schema;
  const type = schema['x-kubernetes-list-type'] ?? '';
  if (items === undefined || (type !== 'set' && type !== 'map')) return [];
  const errors: FieldError[] = [];
  if (items.nullable === true)
    errors.push(forbiddenField(`${path}.items.nullable`, `cannot be nullable when x-kubernetes-list-type is ${type}`));
  if (type === 'set') return errors;
  for (const key of schema['x-kubernetes-list-map-keys'] ?? []) {
    const field = items.properties?.[key];
    if (field === undefined) continue;
    const fieldPath = `${path}.items.properties[${key}]`;
    const why = 'this property is in x-kubernetes-list-map-keys, so it';
    if (items.required?.includes(key) !== true && field.default === undefined)
      errors.push(required(`${fieldPath}.default`, `${why} must have a default or be a required property`));
    if (field.nullable === true) errors.push(forbiddenField(`${fieldPath}.nullable`, `${why} cannot be nullable`));
  }
  return errors;
}

const NO_BREAKS = 'must not contain line breaks';
const NOT_EMPTY = 'must be non-empty if specified';

function hasBreak(text: string): boolean {
  return /[\n\r]/.test(text);
}

/** What can be said of a rule without understanding its expression. */
function ruleErrors(rule: ValidationRule, schema: JsonSchema, path: string): FieldError[] {
  const { message = '', messageExpression = '', reason, fieldPath = '' } = rule;
  const errors: FieldError[] = [];
  const [code, text] = [rule.rule.trim(), message.trim()];
  if (code === '') errors.push(required(`${path}.rule`, 'rule is not specified'));
  else if (message !== '' && text === '') errors.push(invalid(`${path}.message`, message, NOT_EMPTY));
  else if (hasBreak(text)) errors.push(invalid(`${path}.message`, message, NO_BREAKS));
  else if (hasBreak(code) && text === '')
    errors.push(required(`${path}.message`, 'message must be specified if rule contains line breaks'));
  if (messageExpression !== '' && messageExpression.trim() === '')
    errors.push(required(`${path}.messageExpression`, 'messageExpression must be non-empty if specified'));
  if (reason !== undefined && !REASONS.includes(reason)) errors.push(notSupported(`${path}.reason`, reason, REASONS));
  if (fieldPath !== '' && fieldPath.trim() === '') errors.push(invalid(`${path}.fieldPath`, fieldPath, NOT_EMPTY));
  if (hasBreak(fieldPath)) errors.push(invalid(`${path}.fieldPath`, fieldPath, NO_BREAKS));
  if (fieldPath !== '' && findField(schema, fieldPath) === undefined)
    errors.push(invalid(`${path}.fieldPath`, fieldPath, 'must be a valid path'));
  return errors;
}
