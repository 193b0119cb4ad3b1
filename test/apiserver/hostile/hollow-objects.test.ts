import t from 'tap';
import { apiVersionOf } from '../../../src/api/kinds/kind.ts';
import { builtInShapes } from '../../../src/api/schema/load.ts';
import type { FieldShape } from '../../../src/api/schema/shape.ts';
import type { StatusError } from '../../../src/api/status.ts';
import { builtInKinds } from '../../../src/apiserver/strategies/built-in-kinds.ts';
import { createHttpApiClient } from '../../../src/client/http-api-client.ts';
import { startTestCluster } from '../test-cluster.ts';

const entered = new Set<string>();

/** Values that hold one empty object, somewhere, and nothing else. A type that several kinds share is entered once. */
function hollows(shape: FieldShape): readonly object[] {
  if (shape.type === 'array') return hollows(shape.items).map((item) => [item]);
  if (shape.type === 'map') return hollows(shape.values).map((key) => ({ key }));
  if (shape.type !== 'object') return [];
  const fields = entered.has(shape.definition) ? [] : [...(builtInShapes().get(shape.definition)?.fields ?? [])];
  entered.add(shape.definition);
  return [{}, ...fields.flatMap(([name, field]) => hollows(field.shape).map((inner) => ({ [name]: inner })))];
}

void t.test('an object that lacks required fields, at any depth, is no failure of the server', async (t) => {
  const cluster = await startTestCluster();
  const identity = { ca: cluster.ca, cert: cluster.admin.certPem, key: cluster.admin.keyPem };
  const config = { servers: [cluster.url], files: [], load: async () => identity };
  const client = createHttpApiClient({ config, userAgent: 'test' });
  t.teardown(async () => {
    client.close();
    await cluster.close();
  });
  await client.request('POST', '/api/v1/namespaces', { metadata: { name: 'cave' } });
  await client.request('POST', '/api/v1/namespaces/cave/serviceaccounts', { metadata: { name: 'default' } });
  const failures: string[] = [];
  let asked = 0;
  for (const kind of builtInKinds(new Map()).all()) {
    if (!kind.verbs.includes('create')) continue;
    const base = `/${kind.group === '' ? 'api' : 'apis'}/${apiVersionOf(kind)}`;
    const path = `${base}${kind.namespaced ? '/namespaces/cave' : ''}/${kind.plural}?dryRun=All`;
    for (const hollow of hollows({ type: 'object', definition: kind.definition })) {
      const { code, message } = await client.request('POST', path, { metadata: { name: 'hollow' }, ...hollow }).then(
        () => ({ code: 201, message: '' }),
        (error: StatusError) => error,
      );
      if (code >= 500) failures.push(`${kind.kind} ${JSON.stringify(hollow)}: ${message}`);
      if (code === 201 || code === 422) asked += 1;
    }
  }
  t.same(failures, []);
  t.ok(asked > 500, `${asked} came as far as validation`);
});
