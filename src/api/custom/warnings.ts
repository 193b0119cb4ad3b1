import { byVersionPreference } from '../kinds/version-order.ts';
import type { CustomResourceDefinition, DefinitionVersion } from './definition.ts';
import { isKnownFormat } from './formats.ts';
import type { JsonSchema } from './json-schema.ts';

/** Warning for clients that use a version; undefined while it is not deprecated (defaultDeprecationWarning). */
export function deprecationWarning({ spec }: CustomResourceDefinition, version: DefinitionVersion): string | undefined {
  if (version.deprecated !== true) return undefined;
  if (version.deprecationWarning !== undefined) return version.deprecationWarning;
  const better = spec.versions
    .filter(
      ({ served, deprecated, name }) => served && deprecated !== true && byVersionPreference(name, version.name) < 0,
    )
    .map(({ name }) => name)
    .sort(byVersionPreference)[0];
  const { kind } = spec.names;
  const old = `${spec.group}/${version.name} ${kind} is deprecated`;
  return better === undefined ? old : `${old}; use ${spec.group}/${better} ${kind}`;
}

/** The formats in a definition's schemas that mean nothing for their types. */
export function unknownFormats({ spec }: CustomResourceDefinition): Set<string> {
  const formats = new Set<string>();
  const visit = (schema: JsonSchema | boolean | undefined): void => {
    if (typeof schema !== 'object') return;
    const { type, format, properties = {}, allOf = [], anyOf = [], oneOf = [] } = schema;
    if (format !== undefined && !isKnownFormat(type, format)) formats.add(format);
    const inner = [schema.items, schema.additionalProperties, schema.not, ...Object.values(properties)];
    for (const one of [...inner, ...allOf, ...anyOf, ...oneOf]) visit(one);
  };
  for (const { schema } of spec.versions) visit(schema?.openAPIV3Schema);
  return formats;
}
