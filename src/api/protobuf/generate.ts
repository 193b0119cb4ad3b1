/**
 * Writes field-numbers.json from the `protobuf:` tags of Kubernetes' published Go types. It is only needed to move the project to
 * another Kubernetes version; it reads folders and no network:
 *
 *     # prints a "Dir" each
 *     go mod download -json k8s.io/{api,apimachinery,apiextensions-apiserver,kube-aggregator}@v0.37.3
 *     node src/api/protobuf/generate.ts --from DIR --from DIR --from DIR --from DIR
 *
 * The Go sources and not the .proto files beside them: only the types say which fields are pointers or lack omitempty,
 * and by that a zero on the wire is told from a field that nobody set.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Definition } from '../schema/definition.ts';
import { loadDefinitions } from '../schema/load.ts';
import { goTypesOf } from './go-module.ts';
import { fieldNumbersRow, type GoField } from './go-struct.ts';
import { isDisabledField } from '../schema/disabled-fields.ts';

const OUT = join(import.meta.dirname, 'field-numbers.json');

/** Not what is made of an object on the wire: the frame of a watch's stream, which the watch handler writes itself. */
const NO_OBJECTS: readonly string[] = ['io.k8s.apimachinery.pkg.apis.meta.v1.WatchEvent'];

/**
 * The rows of field-numbers.json: a row per message that has an OpenAPI definition, and per message embedded in one.
 * @param folders unpacked Go modules, in any order
 * @throws Error when a folder holds another one
 */
export function readFieldNumbers(
  folders: readonly string[],
  definitions: Readonly<Record<string, Definition>>,
): Record<string, string> {
  const structs = new Map(folders.flatMap((folder) => [...goTypesOf(folder).fields]));
  const rows = new Map<string, string>();
  const add = (name: string): void => {
    const fields = structs.get(name);
    const { properties = {} } = definitions[name] ?? {};
    // The decoder skips the number of a disabled field that has no definition.
    const isDefined = ({ jsonName }: GoField): boolean => jsonName in properties || !isDisabledField(name, jsonName);
    const row = fieldNumbersRow((fields ?? []).filter(isDefined));
    if (fields === undefined || row === '' || rows.has(name)) return;
    rows.set(name, row);
    for (const { jsonName, type, id } of fields)
      if (jsonName === '' && id !== undefined)
        add(`${name.slice(0, name.lastIndexOf('.'))}.${type.replace(/^\*/, '')}`);
  };
  for (const [name, definition] of Object.entries(definitions))
    if (definition.type === 'object' && !NO_OBJECTS.includes(name)) add(name);
  return Object.fromEntries([...rows].toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

function main(): void {
  const { values } = parseArgs({ options: { from: { type: 'string', multiple: true } } });
  if (values.from === undefined)
    throw new Error('--from names the folder of an unpacked Go module; it may be given several times');
  const rows = readFieldNumbers(values.from, loadDefinitions());
  writeFileSync(OUT, `${JSON.stringify(rows, null, 2)}\n`);
  process.stdout.write(`${Object.keys(rows).length} messages\n`);
}

if (import.meta.main) main();
