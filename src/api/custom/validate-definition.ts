import { isDeepStrictEqual } from 'node:util';
import {
  duplicate,
  type FieldError,
  forbiddenField,
  invalid,
  notSupported,
  required,
  tooMany,
} from '../field-error.ts';
import { dns1035Label, dns1123Subdomain } from '../validation/names.ts';
import { immutable } from '../validation/object-meta.ts';
import {
  type CustomResourceDefinition,
  type DefinitionNames,
  type DefinitionSpec,
  type DefinitionVersion,
  isConditionTrue,
  type PrinterColumn,
  type ScalePaths,
} from './definition.ts';
import { approvalErrors } from './approval.ts';
import { mixedCase } from './embedded-resource.ts';
import { fieldSchema, type JsonSchema } from './json-schema.ts';
import { validateConversion } from './validate-conversion.ts';
import { validateDefaults } from './validate-defaults.ts';
import { validateRules } from './validate-rules.ts';
import { validateSchema } from './validate-schema.ts';
import { validateStructural } from './validate-structural.ts';
import { repeatFinder } from '../repeat-finder.ts';

const COLUMN_TYPES = ['boolean', 'date', 'integer', 'number', 'string'];
const COLUMN_FORMATS = ['byte', 'date', 'date-time', 'double', 'float', 'int32', 'int64', 'password'];
const SELECTABLE_MAX = 8;

/** What is wrong with a definition (apiextensions-apiserver pkg/apis/apiextensions/validation), but for its metadata. */
export function validateDefinition(definition: CustomResourceDefinition, old?: CustomResourceDefinition): FieldError[] {
  const { spec } = definition;
  return [
    ...validateSpec(spec, old),
    ...validateNames(definition.status?.acceptedNames, 'status.acceptedNames'),
    ...storedVersions(definition),
    ...approvalErrors(definition, old),
    ...(spec.preserveUnknownFields === true && old?.spec.preserveUnknownFields !== true
      ? [
          invalid(
            'spec.preserveUnknownFields',
            true,
            'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead',
          ),
        ]
      : []),
  ];
}

/** The name of a definition says what it defines. */
export function definitionName({ spec }: CustomResourceDefinition, name: string): string[] {
  const isRight = name === `${spec.names.plural}.${spec.group}`;
  return [...dns1123Subdomain(name), ...(isRight ? [] : ['must be spec.names.plural+"."+spec.group'])];
}

function validateSpec(spec: DefinitionSpec, old?: CustomResourceDefinition): FieldError[] {
  const { group, scope, names, versions } = spec;
  const errors: FieldError[] = [];
  const groupWrong = dns1123Subdomain(group);
  if (group === '') errors.push(required('spec.group'));
  else if (groupWrong.length > 0) errors.push(invalid('spec.group', group, groupWrong.join(',')));
  else if (!group.includes('.')) errors.push(invalid('spec.group', group, 'should be a domain with at least one dot'));
  if (scope === '') errors.push(required('spec.scope'));
  else if (scope !== 'Cluster' && scope !== 'Namespaced')
    errors.push(notSupported('spec.scope', scope, ['Cluster', 'Namespaced']));
  for (const [i, { schema }] of versions.entries())
    if (schema?.openAPIV3Schema === undefined) errors.push(required(`spec.versions[${i}].schema.openAPIV3Schema`));
  for (const [i, version] of versions.entries()) {
    const before = old?.spec.versions.find(({ name }) => name === version.name);
    errors.push(...validateVersion(version, before, `spec.versions[${i}]`, placesOf(versions, i)));
  }
  if (new Set(versions.map(({ name }) => name)).size < versions.length)
    errors.push(invalid('spec.versions', versions, 'must contain unique version names'));
  if (versions.filter(({ storage }) => storage).length !== 1)
    errors.push(invalid('spec.versions', versions, 'must have exactly one version marked as storage version'));
  for (const field of ['plural', 'singular', 'kind', 'listKind'] as const)
    if (!names[field]) errors.push(required(`spec.names.${field}`));
  errors.push(...validateNames(names, 'spec.names'), ...validateConversion(spec.conversion, 'spec.conversion'));
  return old === undefined ? errors : [...errors, ...fixed(spec, old)];
}

/** What says where objects are stored stays as it is. */
function fixed(spec: DefinitionSpec, old: CustomResourceDefinition): FieldError[] {
  const before = old.spec;
  return [
    ...(isConditionTrue(old, 'Established')
      ? [
          ...immutable('spec.scope', spec.scope, before.scope),
          ...immutable('spec.names.kind', spec.names.kind, before.names.kind),
        ]
      : []),
    ...immutable('spec.group', spec.group, before.group),
    ...immutable('spec.names.plural', spec.names.plural, before.names.plural),
  ];
}

const PARTS = {
  schema: 'validation',
  subresources: 'subresources',
  additionalPrinterColumns: 'additionalPrinterColumns',
  selectableFields: 'selectableFields',
} as const;
type Places = Readonly<Record<keyof typeof PARTS, string | undefined>>;

/**
 * How errors name the parts of a version. What all versions have alike stands in the spec for upstream (v1/conversion.go),
 * and is judged once: undefined for all versions but the first.
 */
function placesOf(versions: readonly DefinitionVersion[], index: number): Places {
  const place = (part: keyof typeof PARTS): string | undefined => {
    const [first, ...others] = versions.map((version) => version[part]);
    const isShared = first !== undefined && others.every((other) => isDeepStrictEqual(other, first));
    if (!isShared) return `spec.versions[${index}].${part}`;
    return index === 0 ? `spec.${PARTS[part]}` : undefined;
  };
  return {
    schema: place('schema'),
    subresources: place('subresources'),
    additionalPrinterColumns: place('additionalPrinterColumns'),
    selectableFields: place('selectableFields'),
  };
}

function validateVersion(
  version: DefinitionVersion,
  old: DefinitionVersion | undefined,
  path: string,
  places: Places,
): FieldError[] {
  const { name, schema, subresources, additionalPrinterColumns = [], selectableFields = [] } = version;
  const root = schema?.openAPIV3Schema;
  const nameWrong = dns1035Label(name);
  // What has been taken once is taken again, whatever rules have come since.
  const isOld = root !== undefined && isDeepStrictEqual(root, old?.schema?.openAPIV3Schema);
  return [
    ...(nameWrong.length > 0 ? [invalid(`${path}.name`, name, nameWrong.join(','))] : []),
    ...deprecation(version, path),
    ...(root === undefined || isOld || places.schema === undefined
      ? []
      : validateRoot(root, subresources?.status !== undefined, `${places.schema}.openAPIV3Schema`)),
    ...(subresources?.scale === undefined || places.subresources === undefined
      ? []
      : scalePaths(subresources.scale, `${places.subresources}.scale`)),
    ...(places.additionalPrinterColumns === undefined
      ? []
      : additionalPrinterColumns.flatMap((column, i) =>
          validateColumn(column, `${places.additionalPrinterColumns}[${i}]`),
        )),
    ...(places.selectableFields === undefined
      ? []
      : selectable(
          selectableFields.map(({ jsonPath }) => jsonPath),
          root,
          places.selectableFields,
        )),
  ];
}

/** What a schema may say beside `properties` when its `status` is validated alone. */
const ALLOWED_AT_ROOT = new Map(
  'Description,Type,Format,Title,Maximum,ExclusiveMaximum,Minimum,ExclusiveMinimum,MaxLength,MinLength,Pattern,MaxItems,MinItems,UniqueItems,MultipleOf,Required,Items,Properties,ExternalDocs,Example,XPreserveUnknownFields,XValidations'
    .split(',')
    .map((name) => [jsonName(name), name]),
);

function jsonName(name: string): string {
  if (name === 'XPreserveUnknownFields') return 'x-kubernetes-preserve-unknown-fields';
  return name === 'XValidations' ? 'x-kubernetes-validations' : name.charAt(0).toLowerCase() + name.slice(1);
}

function validateRoot(schema: JsonSchema, hasStatus: boolean, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (hasStatus && schema.type !== undefined && schema.type !== 'object') {
    const why = 'only "object" is allowed as the type at the root of the schema if the status subresource is enabled';
    errors.push(invalid(`${path}.type`, schema.type, why));
  } else if (hasStatus && !Object.keys(schema).every((key) => ALLOWED_AT_ROOT.has(key))) {
    const fields = [...ALLOWED_AT_ROOT.values()].join(' ');
    const why = `only [${fields}] fields are allowed at the root of the schema if the status subresource is enabled`;
    errors.push(invalid(path, schema, why));
  }
  if (schema.nullable === true) errors.push(forbiddenField(`${path}.nullable`, 'nullable cannot be true at the root'));
  const structural = validateStructural(schema, path);
  const defaults = structural.length > 0 ? [] : validateDefaults(schema, path);
  const all = [...errors, ...structural, ...defaults, ...validateSchema(schema, path)];
  return all.length > 0 ? all : validateRules(schema, path);
}

function deprecation({ deprecated = false, deprecationWarning: text }: DefinitionVersion, path: string): FieldError[] {
  if (text === undefined) return [];
  const wrong = (why: string): FieldError => invalid(`${path}.deprecationWarning`, text, why);
  if (!deprecated) return [wrong('can only be set for deprecated versions')];
  const odd = /[^\P{C}]|(?! )\p{Z}/u.exec(text);
  return [
    ...(text.length > 256 ? [wrong('must be <= 256 characters long')] : []),
    ...(text === '' ? [wrong('must not be an empty string')] : []),
    ...(odd === null
      ? []
      : [wrong(`must only contain printable UTF-8 characters; non-printable character found at index ${odd.index}`)]),
  ];
}

function scalePaths(
  { specReplicasPath, statusReplicasPath, labelSelectorPath }: ScalePaths,
  path: string,
): FieldError[] {
  const simple = (field: string, value: string, below: readonly string[], why: string): FieldError[] => {
    if (!value.startsWith('.'))
      return [invalid(`${path}.${field}`, value, 'must be a simple json path starting with .')];
    return below.some((prefix) => value.startsWith(prefix)) ? [] : [invalid(`${path}.${field}`, value, why)];
  };
  return [
    ...(specReplicasPath === ''
      ? [required(`${path}.specReplicasPath`)]
      : simple('specReplicasPath', specReplicasPath, ['.spec.'], 'should be a json path under .spec')),
    ...(statusReplicasPath === ''
      ? [required(`${path}.statusReplicasPath`)]
      : simple('statusReplicasPath', statusReplicasPath, ['.status.'], 'should be a json path under .status')),
    ...(!labelSelectorPath
      ? []
      : simple(
          'labelSelectorPath',
          labelSelectorPath,
          ['.spec.', '.status.'],
          'should be a json path under either .spec or .status',
        )),
  ];
}

function validateColumn({ name, type, format = '', jsonPath }: PrinterColumn, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const types = `must be one of ${COLUMN_TYPES.join(',')}`;
  if (name === '') errors.push(required(`${path}.name`));
  if (type === '') errors.push(required(`${path}.type`, types));
  else if (!COLUMN_TYPES.includes(type)) errors.push(invalid(`${path}.type`, type, types));
  if (format !== '' && !COLUMN_FORMATS.includes(format))
    errors.push(invalid(`${path}.format`, format, `must be one of ${COLUMN_FORMATS.join(',')}`));
  if (jsonPath === '') errors.push(required(`${path}.JSONPath`));
  else if (!jsonPath.startsWith('.'))
    errors.push(invalid(`${path}.JSONPath`, jsonPath, 'must be a simple json path starting with .'));
  return errors;
}

function selectable(paths: readonly string[], schema: JsonSchema | undefined, path: string): FieldError[] {
  const isRepeat = repeatFinder();
  const errors: FieldError[] = [];
  for (const [i, jsonPath] of paths.entries()) {
    const field = `${path}[${i}].jsonPath`;
    const steps = jsonPath.replace(/^\./, '').split('.');
    const found = steps.reduce<JsonSchema | undefined>((one, step) => fieldSchema(one, step), schema);
    if (jsonPath === '') errors.push(required(field));
    else if (!jsonPath.startsWith('.') || found === undefined)
      errors.push(invalid(field, jsonPath, `is an invalid path: does not refer to a valid field`));
    else if (steps[0] === 'metadata') errors.push(invalid(field, jsonPath, 'must not point to fields in metadata'));
    else if (!['string', 'boolean', 'integer'].includes(found.type ?? ''))
      errors.push(
        invalid(
          field,
          jsonPath,
          'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.',
        ),
      );
    if (isRepeat(jsonPath)) errors.push(duplicate(field, jsonPath));
  }
  const count = new Set(paths).size;
  return count > SELECTABLE_MAX ? [...errors, tooMany(path, count, SELECTABLE_MAX)] : errors;
}

function validateNames(names: DefinitionNames | undefined, path: string): FieldError[] {
  if (names === undefined) return [];
  const { plural, singular = '', kind, listKind = '', shortNames = [], categories = [] } = names;
  const label = (field: string, value: string): FieldError[] => {
    const wrong = value === '' && !field.endsWith(']') ? [] : dns1035Label(value);
    return wrong.length === 0 ? [] : [invalid(`${path}.${field}`, value, wrong.join(','))];
  };
  const mixed = (field: string, value: string): FieldError[] => {
    const wrong = value === '' ? [] : dns1035Label(value.toLowerCase());
    return wrong.length === 0 ? [] : [invalid(`${path}.${field}`, value, mixedCase(wrong))];
  };
  const same = kind !== '' && kind === listKind;
  return [
    ...label('plural', plural),
    ...label('singular', singular),
    ...mixed('kind', kind),
    ...mixed('listKind', listKind),
    ...shortNames.flatMap((one, i) => label(`shortNames[${i}]`, one)),
    ...(same ? [invalid(`${path}.listKind`, listKind, 'kind and listKind may not be the same')] : []),
    ...categories.flatMap((one, i) => label(`categories[${i}]`, one)),
  ];
}

function storedVersions({ spec, status }: CustomResourceDefinition): FieldError[] {
  const path = 'status.storedVersions';
  const stored = status?.storedVersions ?? [];
  if (stored.length === 0) return [invalid(path, stored, 'must have at least one stored version')];
  const missing = spec.versions.filter(({ name, storage }) => storage && !stored.includes(name));
  return [
    ...missing.map(({ name }) => invalid(path, stored, `must have the storage version ${name}`)),
    ...stored.flatMap((name, i) => {
      if (spec.versions.some((one) => one.name === name)) return [];
      const why = `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`;
      return [invalid(`${path}[${i}]`, name, why)];
    }),
  ];
}
