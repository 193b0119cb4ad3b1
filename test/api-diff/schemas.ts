/**
 * Holds our definitions and kinds to the OpenAPI and the discovery in upstream's Go module, and prints each difference.
 *
 *   node test/api-diff/schemas.ts <folder of test/conformance/build.sh>
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { KINDS } from '../../src/api/kinds/rows.ts';
import type { Definitions, Property } from '../../src/api/schema/definition.ts';
import { isDisabledField } from '../../src/api/schema/disabled-fields.ts';
import { loadDefinitions } from '../../src/api/schema/load.ts';

interface Discovery {
  readonly items: readonly {
    readonly metadata: { readonly name?: string };
    readonly versions: readonly {
      readonly version: string;
      readonly resources: readonly { resource: string; subresources?: readonly { subresource: string }[] }[];
    }[];
  }[];
}

/** Served upstream and not here. */
const NOT_SERVED = new Map([
  ['/v1 componentstatuses', 'deprecated since 1.19'],
  ['storage.k8s.io/v1 csinodes/status', 'its one field belongs to a feature that is off'],
]);
/** Its fields hold schemas again, which `schema/shape.ts` knows and the definitions do not. */
const RECURSIVE = /\.JSONSchemaProps$/;

const folder = process.argv[2];
if (folder === undefined) throw new Error('the folder that test/conformance/build.sh has filled must be given');
const read = (path: string): unknown => JSON.parse(readFileSync(join(folder, 'kubernetes/api', path), 'utf8'));
const theirs = (read('openapi-spec/swagger.json') as { definitions: Definitions }).definitions;
const ours = loadDefinitions();
const differences: string[] = [];
const seen = new Set<string>();

function typeOf({ $ref, items, additionalProperties, type, format }: Property): string {
  if (items !== undefined) return `${typeOf(items)}[]`;
  if (additionalProperties !== undefined) return `map of ${typeOf(additionalProperties)}`;
  return $ref?.replace('#/definitions/', '') ?? format ?? type ?? '';
}

/** Compares a definition and all that its fields lead to. */
function compare(name: string): void {
  if (seen.has(name) || RECURSIVE.test(name)) return;
  seen.add(name);
  const [own, other] = [ours[name]?.properties ?? {}, theirs[name]?.properties ?? {}];
  for (const field of new Set([...Object.keys(own), ...Object.keys(other)])) {
    if (isDisabledField(name, field)) continue;
    const [here, there] = [own[field], other[field]].map((property) =>
      property === undefined ? 'missing' : typeOf(property),
    );
    if (here === there) compare(here?.replace(/^map of |\[\]$/g, '') ?? '');
    else differences.push(`${name}.${field}: ${here} here, ${there} upstream`);
  }
}

for (const { definition } of KINDS) for (const name of [definition, `${definition}List`]) compare(name);
const served = new Set(
  KINDS.flatMap(({ group, version, plural, subresources }) =>
    ['', ...subresources.map(({ name }) => `/${name}`)].map((rest) => `${group}/${version} ${plural}${rest}`),
  ),
);
for (const { metadata, versions } of (read('discovery/aggregated_v2.json') as Discovery).items)
  for (const { version, resources } of versions.filter((one) => /^v\d+$/.test(one.version)))
    for (const { resource, subresources = [] } of resources)
      for (const rest of ['', ...subresources.map(({ subresource }) => `/${subresource}`)]) {
        const path = `${metadata.name ?? ''}/${version} ${resource}${rest}`;
        if (!served.has(path) && !NOT_SERVED.has(path)) differences.push(`${path}: not served here`);
      }
for (const line of [...differences, `${seen.size} types, ${differences.length} differences`])
  process.stdout.write(`${line}\n`);
process.exitCode = differences.length === 0 ? 0 : 1;
