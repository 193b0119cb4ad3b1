/**
 * Writes merge-rules.json from the markers and tags of Kubernetes' published Go types: how strategic merge patches and
 * server-side apply treat each list, map and struct, which no npm package says. It is only needed to move the project to another
 * Kubernetes version, as ../protobuf/generate.ts, with the modules k8s.io/api, k8s.io/apimachinery,
 * k8s.io/apiextensions-apiserver and k8s.io/kube-aggregator:
 *
 *     node src/api/schema/generate-merge-rules.ts --from DIR --from DIR ...
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { goTypesOf, type GoTypes } from '../protobuf/go-module.ts';
import type { GoField, Marker } from '../protobuf/go-struct.ts';
import type { Definition, MergeExtensions, MergeRules, Property } from './definition.ts';
import { isDisabledField } from './disabled-fields.ts';

const REF = '#/definitions/';
const OUT = join(import.meta.dirname, 'merge-rules.json');
const DEFINITIONS = join(import.meta.dirname, 'definitions.json');

/** The rules of each definition that has any, by field; those of the whole struct under the empty name. */
export function mergeRulesOf(
  modules: readonly GoTypes[],
  definitions: Readonly<Record<string, Definition>>,
): MergeRules {
  const fields = new Map(modules.flatMap((module) => [...module.fields]));
  const markers = new Map(modules.flatMap((module) => [...module.markers]));
  const rules: [string, Record<string, MergeExtensions>][] = [];
  for (const [name, { properties = {} }] of Object.entries(definitions).toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const own: [string, MergeExtensions][] = [
      ['', mapRule(markers.get(name) ?? [])],
      ...flatFields(name, fields)
        .filter(({ jsonName }) => jsonName in properties || !isDisabledField(name, jsonName))
        .map((field): [string, MergeExtensions] => [
          field.jsonName,
          { ...fieldRule(field), ...defaultOf(field, properties[field.jsonName], definitions) },
        ]),
    ];
    const said = own.filter(([, rule]) => Object.keys(rule).length > 0);
    if (said.length > 0) rules.push([name, Object.fromEntries(said)]);
  }
  return Object.fromEntries(rules);
}

/** The fields of a struct with those of the structs embedded in it. */
function flatFields(name: string, structs: ReadonlyMap<string, readonly GoField[]>): GoField[] {
  const goPackage = name.slice(0, name.lastIndexOf('.'));
  return (structs.get(name) ?? []).flatMap((field) =>
    field.jsonName === '' ? flatFields(`${goPackage}.${field.type.replace(/^\*/, '')}`, structs) : [field],
  );
}

function fieldRule({ tags, markers }: GoField): MergeExtensions {
  const patchStrategy = tags.get('patchStrategy');
  const patchMergeKey = tags.get('patchMergeKey');
  const [listType] = valuesOf(markers, 'listType');
  const keys = valuesOf(markers, 'listMapKey');
  return {
    ...(patchMergeKey === undefined ? {} : { 'x-kubernetes-patch-merge-key': patchMergeKey }),
    ...(patchStrategy === undefined ? {} : { 'x-kubernetes-patch-strategy': patchStrategy }),
    ...(listType === undefined ? {} : { 'x-kubernetes-list-type': listType }),
    ...(keys.length === 0 ? {} : { 'x-kubernetes-list-map-keys': keys }),
    ...mapRule(markers),
  };
}

function mapRule(markers: readonly Marker[]): MergeExtensions {
  const [mapType] = [...valuesOf(markers, 'mapType'), ...valuesOf(markers, 'structType')];
  return mapType === undefined ? {} : { 'x-kubernetes-map-type': mapType };
}

/** What the field is when it is left out: what a marker says, or the zero value where Go always writes one. */
function defaultOf(
  { markers, type, omitsEmpty }: GoField,
  property: Property | undefined,
  definitions: Readonly<Record<string, Definition>>,
): MergeExtensions {
  const [text] = valuesOf(markers, 'default');
  if (text !== undefined && /^["\dtf]/.test(text)) return { default: JSON.parse(text) as unknown };
  if (property === undefined || type.startsWith('*')) return {};
  const { $ref } = property;
  if ($ref !== undefined) return definitions[$ref.slice(REF.length)]?.properties === undefined ? {} : { default: {} };
  if (omitsEmpty || property.format === 'int-or-string' || property.format === 'byte') return {};
  switch (property.type) {
    case 'string':
      return { default: '' };
    case 'boolean':
      return { default: false };
    case 'integer':
    case 'number':
      return { default: 0 };
    default:
      return {};
  }
}

function valuesOf(markers: readonly Marker[], wanted: string): string[] {
  return markers.filter(([name]) => name === wanted).map(([, value]) => value);
}

function main(): void {
  const { values } = parseArgs({ options: { from: { type: 'string', multiple: true } } });
  const definitions = JSON.parse(readFileSync(DEFINITIONS, 'utf8')) as Record<string, Definition>;
  const rules = mergeRulesOf((values.from ?? []).map(goTypesOf), definitions);
  const rows = Object.entries(rules).map(([name, rule]) => `  ${JSON.stringify(name)}: ${JSON.stringify(rule)}`);
  writeFileSync(OUT, `{\n${rows.join(',\n')}\n}\n`);
  process.stdout.write(`${rows.length} definitions with rules\n`);
}

if (import.meta.main) main();
