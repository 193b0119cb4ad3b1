import type { Definition, Property } from './definition.ts';
import { DROPPED_FIELDS, META, NEWER_TYPES, type NewerFields } from './newer-types.ts';

const PLAIN: Readonly<Record<string, Property>> = {
  string: { type: 'string' },
  byte: { type: 'string', format: 'byte' },
  boolean: { type: 'boolean' },
  int32: { type: 'integer', format: 'int32' },
  int64: { type: 'integer', format: 'int64' },
  labels: { type: 'object', additionalProperties: { type: 'string' } },
};

/**
 * Lays NEWER_TYPES over the definitions, in place.
 * @param typeMeta the descriptions of `apiVersion` and `kind`
 */
export function addNewerTypes(
  definitions: Record<string, Definition>,
  typeMeta: Readonly<Record<string, string>>,
): void {
  const header: NewerFields = Object.fromEntries(
    Object.entries(typeMeta).map(([name, text]) => [name, ['string', text]]),
  );
  for (const [name, field] of Object.entries(DROPPED_FIELDS)) {
    const definition = definitions[name];
    delete definition?.properties?.[field];
    if (definition?.required !== undefined) definition.required = definition.required.filter((one) => one !== field);
  }
  for (const [home, types] of Object.entries(NEWER_TYPES)) {
    const version = home.slice(home.lastIndexOf('.') + 1);
    const packageOf = (name: string): string => (name in types || `${home}.${name}` in definitions ? home : META);
    const define = (name: string, rest: Definition, fields: NewerFields): void => {
      const definition = (definitions[`${home}.${name}`] ??= { type: 'object', ...rest });
      for (const [field, [type, description]] of Object.entries(fields)) {
        (definition.properties ??= {})[field] = { description, ...propertyOf(type.replace('!', ''), packageOf) };
        if (type.endsWith('!')) (definition.required ??= []).push(field);
      }
    };
    for (const [name, { description = '', group, fields }] of Object.entries(types)) {
      if (group === undefined) {
        define(name, { description }, fields);
        continue;
      }
      const ofKind = (kind: string): Definition => ({ 'x-kubernetes-group-version-kind': [{ group, kind, version }] });
      define(
        name,
        { description, ...ofKind(name) },
        { ...header, metadata: ['ObjectMeta', "The object's metadata."], ...fields },
      );
      define(
        `${name}List`,
        { description: `A list of ${name} objects.`, ...ofKind(`${name}List`) },
        { ...header, metadata: ['ListMeta', "The list's metadata."], items: [`${name}[]!`, 'The objects.'] },
      );
    }
  }
}

function propertyOf(type: string, packageOf: (name: string) => string): Property {
  if (type.endsWith('[]')) return { type: 'array', items: propertyOf(type.slice(0, -2), packageOf) };
  return PLAIN[type] ?? { $ref: `#/definitions/${packageOf(type)}.${type}` };
}
