import type { Field, FieldShape, ObjectShape, Shapes } from '../schema/shape.ts';
import { ANY, ANY_ATOMIC, type MapType, type MergeType } from './merge-type.ts';
import { isDisabledField } from '../schema/disabled-fields.ts';

/** The types of the built-in kinds. One that was asked for is kept. */
export class ShapeTypes {
  readonly #shapes: Shapes;
  readonly #structs = new Map<string, MapType>();

  constructor(shapes: Shapes) {
    this.#shapes = shapes;
  }

  /** @param definition as `io.k8s.api.core.v1.Pod`; undefined where there is no such definition */
  get(definition: string): MapType | undefined {
    const known = this.#structs.get(definition);
    if (known !== undefined) return known;
    const shape = this.#shapes.get(definition);
    if (shape === undefined) return undefined;
    const struct = this.#structOf(shape);
    this.#structs.set(definition, struct);
    return struct;
  }

  #structOf({ name: struct, fields, isAtomic }: ObjectShape): MapType {
    const types = new Map<string, MergeType>();
    return {
      type: 'map',
      isAtomic,
      field: (name) => {
        const known = types.get(name);
        const field = fields.get(name);
        if (known !== undefined) return known;
        if (field === undefined) return isDisabledField(struct, name) ? ANY_ATOMIC : undefined;
        const type = this.#fieldType(field);
        types.set(name, type);
        return type;
      },
      isNamed: (name) => fields.has(name),
      defaultOf: (name) => defaultOf(fields.get(name)),
    };
  }

  #fieldType({ shape, listKeys, isAtomic }: Field): MergeType {
    if (shape.type === 'array') {
      const merge = listKeys === undefined ? 'atomic' : listKeys.length === 0 ? 'set' : 'map';
      return { type: 'list', merge, keys: listKeys ?? [], items: this.#typeOf(shape.items) };
    }
    const type = this.#typeOf(shape);
    return isAtomic === undefined || type.type !== 'map' || type.isAtomic === isAtomic ? type : { ...type, isAtomic };
  }

  #typeOf(shape: FieldShape): MergeType {
    switch (shape.type) {
      case 'object':
        return this.get(shape.definition) ?? ANY;
      case 'array':
        return { type: 'list', merge: 'atomic', keys: [], items: this.#typeOf(shape.items) };
      case 'map': {
        const values = this.#typeOf(shape.values);
        return {
          type: 'map',
          isAtomic: false,
          field: () => values,
          isNamed: () => false,
          defaultOf: () => undefined,
        };
      }
      case 'any':
        return ANY_ATOMIC;
      case 'boolean':
        return { type: 'scalar', scalar: 'boolean' };
      case 'int32':
      case 'int64':
      case 'number':
        return { type: 'scalar', scalar: 'numeric' };
      case 'string':
      case 'bytes':
        return { type: 'scalar', scalar: 'string' };
      default:
        return { type: 'scalar', scalar: 'untyped' };
    }
  }
}

/** Go writes a list or map that is not optional though nobody has set it. */
function defaultOf(field: Field | undefined): unknown {
  if (field?.isOmittedEmpty === true || field?.default !== undefined) return field.default;
  if (field?.shape.type === 'array') return [];
  return field?.shape.type === 'map' ? {} : undefined;
}
