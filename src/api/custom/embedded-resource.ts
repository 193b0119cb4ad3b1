import { type FieldError, invalid, required } from '../field-error.ts';
import type { MapType } from '../apply/merge-type.ts';
import type { ObjectMeta } from '../objects.ts';
import { BuiltInSchema } from '../schema/built-in-schema.ts';
import { conformObject, TypeMismatch } from '../schema/conform.ts';
import { builtInShapes } from '../schema/load.ts';
import type { Field } from '../schema/shape.ts';
import { strictProblems } from '../schema/strict-scan.ts';
import { dns1035Label, pathSegmentName } from '../validation/names.ts';
import { validateObjectMeta } from '../validation/object-meta.ts';
import { fieldSchema, isFields, type Fields, type JsonSchema } from './json-schema.ts';

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';

/** How metadata is merged when somebody applies an object. */
export function metaType(): MapType {
  return new BuiltInSchema(META).mergeType();
}

/** Brings metadata to its types, in place: fields that it does not have go. @throws TypeMismatch */
export function conformMeta(object: Fields): void {
  const shapes = builtInShapes();
  const shape = shapes.get(META);
  if (object['metadata'] === undefined || shape === undefined) return;
  conformObject(object['metadata'], shape, shapes, 'metadata');
}

/** What strict decoding holds against the metadata of an object, and of the resources that its schema embeds in it. */
export function metaProblems(object: Fields, schema: JsonSchema | undefined): string[] {
  const fields = new Map<string, Field>([['metadata', { shape: { type: 'object', definition: META } }]]);
  const problemsOf = ({ metadata }: Fields, path: string): string[] =>
    strictProblems(JSON.stringify({ metadata }), { name: '', fields, isAtomic: false }, builtInShapes()).map(
      (problem) => (path === '' ? problem : problem.replace('"', () => `${JSON.stringify(path).slice(0, -1)}.`)),
    );
  const problems = problemsOf(object, '');
  eachEmbedded(object, schema, '', (resource, path) => {
    if (path !== '') problems.push(...problemsOf(resource, path));
  });
  return problems;
}

/** Calls `visit` for each resource that a schema embeds in a value, with its path. */
function eachEmbedded(
  value: unknown,
  schema: JsonSchema | undefined,
  path: string,
  visit: (resource: Fields, path: string) => void,
): void {
  if (schema === undefined || typeof value !== 'object' || value === null) return;
  if (Array.isArray(value)) {
    for (const [i, item] of value.entries()) eachEmbedded(item, schema.items, `${path}[${i}]`, visit);
    return;
  }
  if (!isFields(value)) return;
  if (schema['x-kubernetes-embedded-resource'] === true) visit(value, path);
  for (const [field, inner] of Object.entries(value))
    eachEmbedded(inner, fieldSchema(schema, field), path === '' ? field : `${path}.${field}`, visit);
}

/** Whether a schema embeds resources somewhere: without one, objects need not be gone through. */
export function embedsResources(schema: JsonSchema | undefined): boolean {
  if (schema === undefined) return false;
  if (schema['x-kubernetes-embedded-resource'] === true || embedsResources(schema.items)) return true;
  if (typeof schema.additionalProperties === 'object' && embedsResources(schema.additionalProperties)) return true;
  return Object.values(schema.properties ?? {}).some(embedsResources);
}

/** The same as conformMeta(), for the resources that a schema embeds in an object. @throws TypeMismatch */
export function conformEmbedded(object: Fields, schema: JsonSchema): void {
  eachEmbedded(object, schema, '', (resource, path) => {
    for (const field of ['apiVersion', 'kind']) {
      if (resource[field] !== undefined && typeof resource[field] !== 'string')
        throw new TypeMismatch(`${path}.${field}: Invalid value: ${JSON.stringify(resource[field])}: must be a string`);
    }
    conformMeta(resource);
  });
}

/** Type and metadata of the resources that a schema embeds in an object (apiserver/schema/objectmeta). */
export function validateEmbedded(object: Fields, schema: JsonSchema): FieldError[] {
  const errors: FieldError[] = [];
  eachEmbedded(object, schema, '', (resource, path) => errors.push(...validateResource(resource, path)));
  return errors;
}

function validateResource(resource: Fields, path: string): FieldError[] {
  const { apiVersion, kind, metadata } = resource;
  const errors: FieldError[] = [];
  if (apiVersion === undefined) errors.push(required(`${path}.apiVersion`));
  else if (apiVersion === '') errors.push(invalid(`${path}.apiVersion`, '', 'must not be empty'));
  else if (typeof apiVersion === 'string' && apiVersion.split('/').length > 2)
    errors.push(invalid(`${path}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`));
  if (kind === undefined) errors.push(required(`${path}.kind`));
  else if (kind === '') errors.push(invalid(`${path}.kind`, '', 'must not be empty'));
  else if (typeof kind === 'string') {
    const wrong = dns1035Label(kind.toLowerCase());
    if (wrong.length > 0) errors.push(invalid(`${path}.kind`, kind, mixedCase(wrong)));
  }
  if (!isFields(metadata)) return errors;
  const meta = metadata as ObjectMeta;
  const rules = { namespaced: Boolean(meta.namespace), name: (name: string) => pathSegmentName(name) };
  const own = validateObjectMeta({ ...meta, name: meta.name ?? 'unnamed' }, rules);
  return [...errors, ...own.map((error) => ({ ...error, field: `${path}.${error.field}` }))];
}

/** Upstream's words for a kind's name that is no label in lower case. */
export function mixedCase(wrong: readonly string[]): string {
  return `may have mixed case, but should otherwise match: ${wrong.join(',')}`;
}
