import { GATEWAY_GROUP } from '../gateway/gateway-objects.ts';

/** The building blocks of Gateway API's schemas: OpenAPI's forms, and the types that several kinds share. */

export type Schema = Readonly<Record<string, unknown>>;
/** A CEL expression, and the message for an object that fails it. */
export type Check = readonly [rule: string, message: string];

/** An object. A name that ends in `!` is required. */
export function object(fields: Readonly<Record<string, Schema>>, ...checks: Check[]): Schema {
  const plain = (name: string): string => name.replace('!', '');
  const required = Object.keys(fields).filter((name) => name.endsWith('!'));
  const properties = Object.fromEntries(Object.entries(fields).map(([name, schema]) => [plain(name), schema]));
  const own = required.length === 0 ? {} : { required: required.map(plain).toSorted() };
  return checked({ type: 'object', properties, ...own }, ...checks);
}

export function list(items: Schema, maxItems?: number, more: Schema = {}): Schema {
  return {
    type: 'array',
    items,
    ...(maxItems === undefined ? {} : { maxItems }),
    'x-kubernetes-list-type': 'atomic',
    ...more,
  };
}

/** Makes a list one whose entries differ in this field. */
export function keyedBy(field: string): Schema {
  return { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': [field] };
}

export function text(minLength: number | undefined, maxLength: number, pattern?: string): Schema {
  return {
    type: 'string',
    maxLength,
    ...(minLength === undefined ? {} : { minLength }),
    ...(pattern === undefined ? {} : { pattern }),
  };
}

export function choice(...values: string[]): Schema {
  return { type: 'string', enum: values };
}

export function integer(more: Schema = {}): Schema {
  return { type: 'integer', format: 'int32', ...more };
}

export function withDefault(schema: Schema, value: unknown): Schema {
  return { ...schema, default: value };
}

export function checked(schema: Schema, ...checks: Check[]): Schema {
  if (checks.length === 0) return schema;
  return { ...schema, 'x-kubernetes-validations': checks.map(([rule, message]) => ({ rule, message })) };
}

/** The checks that each field is set exactly when `type` names it. @param fields by type */
export function union(fields: Readonly<Record<string, string>>): Check[] {
  return Object.entries(fields).map(([type, field]) => [
    `has(self.${field}) == (self.type == '${type}')`,
    `${field} must be set if the type is ${type}, and only then`,
  ]);
}

/** The check that references to one object differ in their sections. @param isSame compares the references `a` and `b` */
export function distinctSections(isSame: string): Check {
  return [
    `self.all(a, self.exists_one(b, ${isSame} && (!has(a.sectionName) || !has(b.sectionName) || a.sectionName == b.sectionName)))`,
    'each of several references to one object needs a sectionName of its own',
  ];
}

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
export const DOMAIN = String.raw`${LABEL}(\.${LABEL})*`;
export const DOMAIN_PATH = String.raw`${DOMAIN}\/[A-Za-z0-9\/\-._~%!$&'()*+,;=:]+`;
export const HOSTNAME_PATTERN = String.raw`^(\*\.)?${DOMAIN}$`;
export const QUALIFIED_NAME = '([A-Za-z0-9][-A-Za-z0-9_.]{0,61})?[A-Za-z0-9]';

export const STRING: Schema = { type: 'string' };
export const SET: Schema = { 'x-kubernetes-list-type': 'set' };
export const NOT_EMPTY: Schema = { minItems: 1 };
export const NAME = text(1, 253);
export const DOMAIN_NAME = text(1, 253, `^${DOMAIN}$`);
export const HOSTNAME = text(1, 253, HOSTNAME_PATTERN);
export const NAMESPACE = text(1, 63, `^${LABEL}$`);
export const GROUP = text(undefined, 253, `^$|^${DOMAIN}$`);
export const KIND = text(1, 63, '^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$');
export const PORT = integer({ minimum: 1, maximum: 65_535 });
export const CONTROLLER = text(1, 253, `^${DOMAIN_PATH}$`);
export const OPTIONS: Schema = { type: 'object', maxProperties: 16, additionalProperties: text(0, 4096) };
export const LOCAL_REFERENCE = { 'group!': GROUP, 'kind!': KIND, 'name!': NAME };

/** The fields of a reference to an object that is of this group and kind unless it says otherwise. */
export function reference(group: string, kind: string): Record<string, Schema> {
  return { group: withDefault(GROUP, group), kind: withDefault(KIND, kind), 'name!': NAME, namespace: NAMESPACE };
}

export const PARENT = object({ ...reference(GATEWAY_GROUP, 'Gateway'), sectionName: DOMAIN_NAME, port: PORT });

export const CONDITIONS = list(
  object({
    'type!': text(undefined, 316, `^(${DOMAIN}/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$`),
    'status!': choice('True', 'False', 'Unknown'),
    'reason!': text(1, 1024, '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$'),
    'message!': text(undefined, 32_768),
    'lastTransitionTime!': { type: 'string', format: 'date-time' },
    observedGeneration: { type: 'integer', format: 'int64', minimum: 0 },
  }),
  8,
  keyedBy('type'),
);

/** A status that holds each controller's conditions about one parent. */
export function statusByParent(field: string, parent: string, maxItems: number): Schema {
  const entry = {
    [`${parent}!`]: PARENT,
    'controllerName!': CONTROLLER,
    'conditions!': { ...CONDITIONS, ...NOT_EMPTY },
  };
  return object({ [`${field}!`]: list(object(entry), maxItems) });
}
