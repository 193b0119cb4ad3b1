import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import t from 'tap';
import type { CustomResourceDefinition } from '../../../src/api/custom/definition.ts';
import { KindTable } from '../../../src/api/kinds/kind-table.ts';
import { CustomKinds } from '../../../src/apiserver/custom/custom-kinds.ts';
import type { Catalogue, ServedKind } from '../../../src/apiserver/registry/served-kind.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;
const NO_SOURCES = { read: () => undefined, webhookOf: () => undefined };

function kindAndSchema(): { kind: ServedKind | undefined; schema: WeakRef<object> } {
  const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object' } } };
  const definition: CustomResourceDefinition = {
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'lamps', kind: 'Lamp' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
    status: { conditions: [{ type: 'Established', status: 'True' }] },
  };
  const catalogue: Catalogue = new KindTable([]);
  new CustomKinds(catalogue, NO_SOURCES).onUpsert(definition);
  return { kind: catalogue.byResource('lamps.example.com'), schema: new WeakRef(openAPIV3Schema) };
}

void t.test('a served kind does not keep the definition’s schema, which is most of it', async (t) => {
  const { kind, schema } = kindAndSchema();
  await new Promise((resolve) => setImmediate(resolve)); // a WeakRef holds until the end of its turn
  collectGarbage();

  t.equal(schema.deref(), undefined);
  t.equal(kind?.plural, 'lamps');
});
