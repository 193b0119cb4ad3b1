import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiLoad } from './api-load.ts';

/** With their descriptions some 60 KB a definition, as those of large operators are in the middle. */
const FIELDS = 250;
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

/** Installs so many CustomResourceDefinitions, and lists each kind once, as a garbage collector would. */
export async function installKinds(load: ApiLoad, count: number): Promise<void> {
  for (let i = 0; i < count; i += 1) await load.ask({ method: 'POST', path: DEFINITIONS, body: definition(i) });
  for (let i = 0; i < count; i += 1) await listKind(load, i);
}

/** Lists the kind of this number as soon as it is served. */
export async function listKind(load: ApiLoad, i: number): Promise<void> {
  const path = `/apis/group${i % 10}.example.com/v1/kind${i}s`;
  for (let attempt = 0; attempt < 1200; attempt += 1) {
    if (await load.ask({ method: 'GET', path }).then(Boolean, () => false)) return;
    await sleep(50);
  }
  throw new Error(`no answer for ${path}`);
}

function definition(i: number): object {
  const description = 'What this field is for, and what happens when it is left out. '.repeat(3);
  const fields = Array.from({ length: FIELDS }, (_, n) => [`field${n}`, { type: 'string', description, maxLength: n }]);
  const spec = { type: 'object', properties: Object.fromEntries(fields) as object };
  const group = `group${i % 10}.example.com`;
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `kind${i}s.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural: `kind${i}s`, kind: `Kind${i}` },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
}
