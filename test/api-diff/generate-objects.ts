import { copyJson } from '../../src/api/copy-json.ts';
import { apiVersionOf, type Kind } from '../../src/api/kinds/kind.ts';
import { isFields, type Fields } from '../../src/api/patch/safe-keys.ts';
import { builtInShapes, loadDefinitions } from '../../src/api/schema/load.ts';
import type { FieldShape } from '../../src/api/schema/shape.ts';
import { BESIDE, SAMPLES, SEEDS, UNIONS } from './seeds.ts';

export type Path = readonly (string | number)[];

/** An object that has a value at `path`, and little else. It is valid as far as the samples make it so. */
export interface Specimen {
  readonly object: Fields;
  readonly path: Path;
  /** The values that the schema lists for the field. */
  readonly choices: readonly string[];
}

const DEFINITIONS = loadDefinitions();
const PLAIN: Readonly<Record<string, unknown>> = {
  string: 'web',
  bytes: 'd2Vi',
  boolean: true,
  int32: 1,
  int64: 1,
  number: 1,
  quantity: '1',
  'int-or-string': 1,
  time: '2026-01-02T03:04:05Z',
  'micro-time': '2026-01-02T03:04:05.000006Z',
  any: { a: 1 },
};
/** The server writes these. */
const SKIPPED = new Set(['status', 'managedFields', 'resourceVersion', 'ephemeralContainers']);
/** Types that many kinds share are gone through whole only in these. */
const HOMES: Readonly<Record<string, readonly string[]>> = {
  Container: ['Pod', 'PodTemplate'],
  ObjectMeta: ['ConfigMap'],
  PersistentVolumeSpec: ['PersistentVolume'],
  PodSpec: ['Pod', 'PodTemplate'],
  ResourceClaimSpec: ['ResourceClaim'],
};
const ELSEWHERE =
  /^(?:name|labels|annotations|restartPolicy|activeDeadlineSeconds|hostNetwork|csi|accessModes|capacity)$/;
/** Schemas hold schemas. */
const SUBSCHEMAS = /^(?:anyOf|oneOf|not|definitions|patternProperties)$/;
const SCHEMA_DEPTH_MAX = 2;

/** One specimen for each field of a kind's schema, at any depth. */
export function* specimensOf(kind: Kind): Generator<Specimen> {
  const apiVersion = apiVersionOf(kind);
  const seed = SEEDS[`${apiVersion} ${kind.kind}`] ?? SEEDS[kind.kind] ?? requiredFields(kind.definition);
  const object = { apiVersion, kind: kind.kind, metadata: { name: 'specimen' }, ...seed };
  yield* inStruct(kind.kind, kind.definition, { object, path: [], choices: [] }, 0);
}

function* inStruct(kind: string, definition: string, at: Specimen, schemaDepth: number): Generator<Specimen> {
  const { name: type = '', fields = new Map<string, never>() } = builtInShapes().get(definition) ?? {};
  const depth = schemaDepth + (type === 'JSONSchemaProps' ? 1 : 0);
  if (depth > SCHEMA_DEPTH_MAX || at.path.some((step) => SUBSCHEMAS.test(String(step)))) return;
  const isAway = HOMES[type]?.includes(kind) === false;
  for (const [name, { shape }] of fields) {
    if (SKIPPED.has(name) || (isAway && !ELSEWHERE.test(name))) continue;
    if (at.path.includes('initContainers') && at.path.length > at.path.indexOf('initContainers') + 2) return;
    if (at.path.length === 0 && (name === 'kind' || name === 'apiVersion')) continue;
    const object = copyJson(at.object);
    const struct = valueAt(object, at.path);
    if (!isFields(struct)) return;
    if (UNIONS.has(type) && shape.type === 'object' && name !== 'nodeAffinity' && name !== 'claimRef')
      for (const other of Object.keys(struct))
        if (other !== name && fields.get(other)?.shape.type === 'object') delete struct[other];
    Object.assign(struct, copyJson(BESIDE[`${type}.${name}`]));
    struct[name] ??= sampleOfField(definition, name, shape);
    yield* inValue(kind, shape, { object, path: [...at.path, name], choices: choicesOf(definition, name) }, depth);
  }
}

function* inValue(kind: string, shape: FieldShape, at: Specimen, depth: number): Generator<Specimen> {
  yield at;
  const value = valueAt(at.object, at.path);
  if (shape.type === 'object') yield* inStruct(kind, shape.definition, at, depth);
  if (shape.type === 'array') yield* inValue(kind, shape.items, { ...at, path: [...at.path, 0] }, depth);
  const [key] = shape.type === 'map' && isFields(value) ? Object.keys(value) : [];
  if (shape.type === 'map' && key !== undefined)
    yield* inValue(kind, shape.values, { ...at, path: [...at.path, key] }, depth);
}

function choicesOf(definition: string, name: string): readonly string[] {
  const property = DEFINITIONS[definition]?.properties?.[name];
  return property?.enum ?? property?.items?.enum ?? [];
}

function sampleOfField(definition: string, name: string, shape: FieldShape): unknown {
  const type = definition.slice(definition.lastIndexOf('.') + 1);
  const isPlain = shape.type !== 'object' && (shape.type !== 'array' || shape.items.type !== 'object');
  const known = SAMPLES[`${type}.${name}`] ?? (isPlain ? SAMPLES[name] : undefined);
  return copyJson(known) ?? sampleOf(shape, choicesOf(definition, name).findLast(Boolean));
}

function sampleOf(shape: FieldShape, choice?: string): unknown {
  switch (shape.type) {
    case 'object':
      return copyJson(SAMPLES[shape.definition.split('.').at(-1) ?? '']) ?? requiredFields(shape.definition);
    case 'array':
      return [sampleOf(shape.items, choice)];
    case 'map':
      return { [shape.values.type === 'quantity' ? 'cpu' : 'web']: sampleOf(shape.values) };
    default:
      return choice ?? copyJson(PLAIN[shape.type]);
  }
}

function requiredFields(definition: string): Fields {
  const required = DEFINITIONS[definition]?.required ?? [];
  // References name what they refer to, though their schemas do not ask for it.
  const isReference = /(Reference|Selector|EnvSource|Projection|ConfigMapVolumeSource)$/.test(definition);
  const fields = [...(builtInShapes().get(definition)?.fields ?? [])];
  return Object.fromEntries(
    fields
      .filter(([name]) => name !== 'metadata' && (required.includes(name) || (isReference && name === 'name')))
      .map(([name, { shape }]) => [name, sampleOfField(definition, name, shape)]),
  );
}

/** Undefined where something is missing on the way. */
export function valueAt(object: unknown, path: Path): unknown {
  return path.reduce((value, step) => (value as Fields | null | undefined)?.[step], object);
}
