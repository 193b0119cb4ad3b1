import { isFields } from '../patch/safe-keys.ts';
import { ANY, ANY_ATOMIC, type MapType, type MergeType } from './merge-type.ts';

/** What merging reads of a structural schema (CustomResourceDefinition, `openAPIV3Schema`). */
export interface MergeSchema {
  readonly type?: string | undefined;
  readonly format?: string | undefined;
  readonly properties?: Readonly<Record<string, MergeSchema>> | undefined;
  readonly additionalProperties?: MergeSchema | boolean | undefined;
  readonly items?: MergeSchema | undefined;
  readonly default?: unknown;
  readonly 'x-kubernetes-list-type'?: string | undefined;
  readonly 'x-kubernetes-list-map-keys'?: readonly string[] | undefined;
  readonly 'x-kubernetes-map-type'?: string | undefined;
  readonly 'x-kubernetes-embedded-resource'?: boolean | undefined;
  readonly 'x-kubernetes-int-or-string'?: boolean | undefined;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean | undefined;
}

/**
 * The type of a custom kind's objects (kube-openapi's schemaconv).
 * @param metadata the type of `metadata`, which no such schema describes: `ShapeTypes.get()` has it
 */
export function customType(schema: MergeSchema, metadata: MergeType): MapType {
  const own = mergeTypeOf(schema, false, metadata);
  return asResource(own.type === 'map' ? own : mapOf({ type: 'object' }, false, metadata), metadata);
}

/** A resource has type and metadata, whatever its schema says. */
function asResource(map: MapType, metadata: MergeType): MapType {
  const system: Readonly<Record<string, MergeType>> = { apiVersion: STRING, kind: STRING, metadata };
  return {
    ...map,
    field: (name) => (Object.hasOwn(system, name) ? system[name] : map.field(name)),
    isNamed: (name) => Object.hasOwn(system, name) || map.isNamed(name),
  };
}

const STRING: MergeType = { type: 'scalar', scalar: 'string' };
const UNTYPED: MergeType = { type: 'scalar', scalar: 'untyped' };

/** @param keepsUnknown whether a schema above lets fields be that it does not name */
function mergeTypeOf(schema: MergeSchema, keepsUnknown: boolean, metadata: MergeType): MergeType {
  const keeps = keepsUnknown || schema['x-kubernetes-preserve-unknown-fields'] === true;
  switch (schema.type) {
    case 'object': {
      const map = mapOf(schema, keeps, metadata);
      return schema['x-kubernetes-embedded-resource'] === true ? asResource(map, metadata) : map;
    }
    case 'array': {
      const merge = schema['x-kubernetes-list-type'];
      const items = schema.items === undefined ? ANY_ATOMIC : mergeTypeOf(schema.items, keeps, metadata);
      const keys = schema['x-kubernetes-list-map-keys'] ?? [];
      return { type: 'list', merge: merge === 'map' || merge === 'set' ? merge : 'atomic', keys, items };
    }
    case 'string':
      return schema.format === undefined || schema.format === 'byte' ? STRING : UNTYPED;
    case 'boolean':
      return { type: 'scalar', scalar: 'boolean' };
    case 'integer':
    case 'number':
      return { type: 'scalar', scalar: 'numeric' };
    default:
      return schema['x-kubernetes-int-or-string'] === true ? UNTYPED : ANY;
  }
}

function mapOf(schema: MergeSchema, keepsUnknown: boolean, metadata: MergeType): MapType {
  const { properties = {}, additionalProperties: others } = schema;
  const types = new Map<string, MergeType>();
  const isFree = others === undefined ? keepsUnknown || Object.keys(properties).length === 0 : others !== false;
  const values = isFields(others) ? mergeTypeOf(others, keepsUnknown, metadata) : isFree ? ANY : undefined;
  return {
    type: 'map',
    isAtomic: schema['x-kubernetes-map-type'] === 'atomic',
    field: (name) => {
      const property = Object.hasOwn(properties, name) ? properties[name] : undefined;
      if (property === undefined) return values;
      const known = types.get(name) ?? mergeTypeOf(property, keepsUnknown, metadata);
      types.set(name, known);
      return known;
    },
    isNamed: (name) => Object.hasOwn(properties, name),
    // An object that leaves out a struct does not have it, even if the schema says what it would be.
    defaultOf: (name) => {
      const absent = Object.hasOwn(properties, name) ? properties[name]?.default : undefined;
      return isFields(absent) ? undefined : absent;
    },
  };
}
