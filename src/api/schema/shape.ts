import type { FieldNumbers } from '../protobuf/field-numbers.ts';
import type { Definitions, Property } from './definition.ts';
import { SCHEMA } from '../protobuf/decode-schemas.ts';

/** The type of one field, as small as it can be kept. */
export type FieldShape =
  | { readonly type: 'string' | 'bytes' | 'boolean' | 'int32' | 'int64' | 'number' }
  | { readonly type: 'quantity' | 'int-or-string' | 'time' | 'micro-time' | 'any' }
  | { readonly type: 'object'; readonly definition: string }
  | { readonly type: 'array'; readonly items: FieldShape }
  | { readonly type: 'map'; readonly values: FieldShape };

/** A field with the rules by which strategic merge patches treat it. */
export interface Field {
  readonly shape: FieldShape;
  readonly mergeKey?: string | undefined;
  readonly patchStrategy?: string | undefined;
  /** An empty list or map is as good as none: Go's `omitempty`, which the published schemas tell by "not required". */
  readonly isOmittedEmpty?: true;
  /** A list whose items server-side apply merges, by these keys; by value where there are none. Absent: it is one value. */
  readonly listKeys?: readonly string[];
  /** Whether server-side apply takes the map or struct for one value; absent: as its type says. */
  readonly isAtomic?: boolean;
  /** What the field is when an object leaves it out. */
  readonly default?: unknown;
  /** `false`, `0` or `""` is as good as no value: Go's `omitempty` on a field that is no pointer. */
  readonly isOmittedZero?: true;
}

/** The fields of one definition. */
export interface ObjectShape {
  /** As `PodSpec`: Go's struct name, which decoding errors cite. */
  readonly name: string;
  readonly fields: ReadonlyMap<string, Field>;
  /** Server-side apply takes it for one value. */
  readonly isAtomic: boolean;
  /** The fields that Go writes with their zero value though nobody has set them: structs, and scalars without `omitempty`. */
  readonly neverAbsent?: readonly string[];
}

const SPECIAL: Readonly<Record<string, FieldShape>> = {
  'io.k8s.apimachinery.pkg.api.resource.Quantity': { type: 'quantity' },
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': { type: 'int-or-string' },
  'io.k8s.apimachinery.pkg.apis.meta.v1.Time': { type: 'time' },
  'io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime': { type: 'micro-time' },
};
const ANY: FieldShape = { type: 'any' };
const REF = '#/definitions/';
const SCALARS: ReadonlySet<FieldShape['type']> = new Set(['string', 'bytes', 'boolean', 'int32', 'int64', 'number']);

const SCHEMA_OBJECT: FieldShape = { type: 'object', definition: SCHEMA };
const SCHEMA_LIST: FieldShape = { type: 'array', items: SCHEMA_OBJECT };
const SCHEMA_MAP: FieldShape = { type: 'map', values: SCHEMA_OBJECT };
/** The fields of a CRD's schema that hold schemas again, which the generated definitions do not say. */
const SUBSCHEMAS: Readonly<Record<string, FieldShape>> = {
  allOf: SCHEMA_LIST,
  anyOf: SCHEMA_LIST,
  oneOf: SCHEMA_LIST,
  not: SCHEMA_OBJECT,
  properties: SCHEMA_MAP,
  patternProperties: SCHEMA_MAP,
  definitions: SCHEMA_MAP,
};

/** `[name, field]` of each field, as JSON. */
type Row = readonly (readonly [string, Field])[];

/**
 * The structure of all definitions without their descriptions: what decoding and patching need of a schema. A definition
 * is unfolded when it is first asked for: most kinds are never written, and all of them unfolded take some megabytes.
 */
export class Shapes {
  readonly #rows = new Map<string, string>();
  readonly #atomic = new Set<string>();
  readonly #shapes = new Map<string, ObjectShape>();
  readonly #numbers: FieldNumbers | undefined;

  /** @param numbers say which zero values Go keeps; without them all are kept */
  constructor(definitions: Definitions, numbers?: FieldNumbers) {
    this.#numbers = numbers;
    for (const [definition, { properties, required = [], ...rest }] of Object.entries(definitions)) {
      if (properties === undefined) continue;
      if (rest['x-kubernetes-map-type'] === 'atomic') this.#atomic.add(definition);
      const row: Row = Object.entries(properties).map(([name, property]) => [
        name,
        fieldOf(property, definitions, required.includes(name)),
      ]);
      this.#rows.set(definition, JSON.stringify(row));
    }
  }

  /** @param definition as `io.k8s.api.core.v1.Pod` */
  get(definition: string): ObjectShape | undefined {
    const known = this.#shapes.get(definition);
    const row = this.#rows.get(definition);
    if (known !== undefined || row === undefined) return known;
    const fields = new Map(JSON.parse(row) as Row);
    const neverAbsent: string[] = [];
    const keepsZero = new Map(this.#keptZeros(definition));
    for (const [name, field] of fields) {
      const subschemas = definition === SCHEMA ? SUBSCHEMAS[name] : undefined;
      if (subschemas !== undefined) fields.set(name, { ...field, shape: subschemas });
      const isScalar = SCALARS.has(field.shape.type);
      if (isScalar && keepsZero.get(name) === false) fields.set(name, { ...field, isOmittedZero: true });
      else if (keepsZero.has(name) && isZeroValue(field.default)) neverAbsent.push(name);
    }
    const name = definition.slice(definition.lastIndexOf('.') + 1);
    const shape = { name, fields, isAtomic: this.#atomic.has(definition), neverAbsent };
    this.#shapes.set(definition, shape);
    this.#rows.delete(definition);
    return shape;
  }

  /** Whether Go keeps the zero value, for each field of a message and of those embedded in it. */
  *#keptZeros(definition: string): Generator<[string, boolean]> {
    for (const { name, isEmbedded, keepsZero } of this.#numbers?.get(definition)?.values() ?? []) {
      if (isEmbedded) yield* this.#keptZeros(`${definition.slice(0, definition.lastIndexOf('.'))}.${name}`);
      else yield [name, keepsZero];
    }
  }
}

function isZeroValue(value: unknown): boolean {
  return value === '' || value === '0' || value === 0 || value === false || typeof value === 'object';
}

function fieldOf(property: Property, definitions: Definitions, isRequired: boolean): Field {
  const shape = shapeOf(property, definitions);
  const isOmittedEmpty = !isRequired && (shape.type === 'array' || shape.type === 'map');
  const listKeys = listKeysOf(property);
  const mapType = property['x-kubernetes-map-type'];
  return {
    shape,
    mergeKey: property['x-kubernetes-patch-merge-key'],
    patchStrategy: property['x-kubernetes-patch-strategy'],
    ...(isOmittedEmpty ? { isOmittedEmpty } : {}),
    ...(listKeys === undefined ? {} : { listKeys }),
    ...(mapType === undefined ? {} : { isAtomic: mapType === 'atomic' }),
    ...(isRequired && shape.type === 'quantity' ? { default: '0' } : {}),
    ...(property.default === undefined ? {} : { default: property.default }),
  };
}

/** A list's keys for apply; where it names none, those of strategic merge patches (kube-openapi's schemaconv). */
function listKeysOf(property: Property): readonly string[] | undefined {
  const mergeKey = property['x-kubernetes-patch-merge-key'];
  switch (property['x-kubernetes-list-type']) {
    case 'map':
      return property['x-kubernetes-list-map-keys'] ?? [];
    case 'set':
      return [];
    case undefined:
      if (property['x-kubernetes-patch-strategy']?.startsWith('merge') !== true) return undefined;
      return mergeKey === undefined ? [] : [mergeKey];
    default:
      return undefined;
  }
}

function shapeOf(property: Property, definitions: Definitions): FieldShape {
  const { $ref, type, format, items, additionalProperties } = property;
  if ($ref !== undefined) return shapeOfReference($ref.slice(REF.length), definitions);
  switch (type) {
    case 'string':
      if (format === 'int-or-string') return { type: 'int-or-string' };
      if (format === 'byte') return { type: 'bytes' };
      return format === 'date-time' ? { type: 'time' } : { type: 'string' };
    case 'boolean':
      return { type: 'boolean' };
    case 'integer':
      return { type: format === 'int64' ? 'int64' : 'int32' };
    case 'number':
      return { type: 'number' };
    case 'array':
      return { type: 'array', items: items === undefined ? ANY : shapeOf(items, definitions) };
    case 'object':
      return additionalProperties === undefined ? ANY : mapOf(additionalProperties, definitions);
    default:
      return ANY;
  }
}

function mapOf(values: Property, definitions: Definitions): FieldShape {
  return { type: 'map', values: shapeOf(values, definitions) };
}

function shapeOfReference(definition: string, definitions: Definitions): FieldShape {
  const special = SPECIAL[definition];
  if (special !== undefined) return special;
  const target = definitions[definition];
  if (target === undefined) return ANY;
  return target.properties === undefined ? shapeOf(target, definitions) : { type: 'object', definition };
}
