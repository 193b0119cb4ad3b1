import t from 'tap';
import { until } from '../controller/real-cluster.ts';
import { call, type Answer } from './http-client.ts';
import { startTestCluster } from './test-cluster.ts';

/** Rules that take more than one changed field to see; test/api-diff holds the others. */

const CORE = '/api/v1/namespaces/default';
const APPS = '/apis/apps/v1/namespaces/default';
const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const MERGE = 'application/merge-patch+json';
const APPLY = 'application/apply-patch+yaml';

t.setTimeout(180_000);
const cluster = await startTestCluster();
t.teardown(async () => cluster.close());
await until(async () => (await call(cluster, 'GET', CORE)).code === 200);

const send = async (method: string, path: string, body: object, type = 'application/json'): Promise<Answer> =>
  call(cluster, method, path, { body, headers: { 'content-type': type } });
const causesOf = ({ json }: Answer): unknown[] => (json as { details: { causes: unknown[] } }).details.causes;
const many = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const labels = { app: 'web' };
const templateWith = (container: object = {}, spec: object = {}): object => ({
  metadata: { labels },
  spec: { containers: [{ name: 'c', image: 'i', ...container }], ...spec },
});
const definitionWith = (plural: string, spec: object): object => ({
  metadata: { name: `${plural}.example.com` },
  spec: {
    group: 'example.com',
    scope: 'Cluster',
    names: { kind: 'Bed', plural },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
      },
    ],
  },
});

void t.test('the same amount in another unit changes neither an immutable field nor the generation', async (t) => {
  const sized = (storage: string): object => ({
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
  });
  await send('POST', `${CORE}/persistentvolumeclaims`, { metadata: { name: 'sack' }, ...sized('1Gi') });
  t.equal((await send('PATCH', `${CORE}/persistentvolumeclaims/sack`, sized('1073741824'), MERGE)).code, 200);
  t.equal((await send('PATCH', `${CORE}/persistentvolumeclaims/sack`, sized('1073741825'), MERGE)).code, 422);

  const limited = (memory: string, value: string): object => ({
    template: templateWith({ resources: { limits: { memory } }, env: [{ name: 'A', value }] }),
  });
  await send('POST', `${CORE}/podtemplates`, { metadata: { name: 'units' }, ...limited('1Ki', '1Ki') });
  const generationAfter = async (patch: object): Promise<unknown> =>
    (await send('PATCH', `${CORE}/podtemplates/units`, patch, MERGE)).json?.['metadata'];
  t.match(await generationAfter(limited('1024', '1Ki')), { generation: 1 });
  t.match(await generationAfter(limited('1024', '1024')), { generation: 2 }, 'a text is no amount');
});

void t.test('a StatefulSet that names RollingUpdate can change to OnDelete', async (t) => {
  const spec = {
    selector: { matchLabels: labels },
    template: templateWith(),
    updateStrategy: { type: 'RollingUpdate' },
  };
  await send('POST', `${APPS}/statefulsets`, { metadata: { name: 'hoe' }, spec });
  const patch = { spec: { updateStrategy: { type: 'OnDelete' } } };
  t.equal((await send('PATCH', `${APPS}/statefulsets/hoe`, patch, MERGE)).code, 200);
});

void t.test('a ReplicationController leaves its pods unless the delete says otherwise', async (t) => {
  for (const name of ['old', 'told'])
    await send('POST', `${CORE}/replicationcontrollers`, { metadata: { name }, spec: { template: templateWith() } });
  const kept = await call(cluster, 'DELETE', `${CORE}/replicationcontrollers/old`);
  t.same((kept.json?.['metadata'] as { finalizers?: string[] } | undefined)?.finalizers, ['orphan']);
  await call(cluster, 'DELETE', `${CORE}/replicationcontrollers/told?propagationPolicy=Background`);
  t.equal((await call(cluster, 'GET', `${CORE}/replicationcontrollers/told`)).code, 404);
});

void t.test('a search path of DNS may hold underscores', async (t) => {
  const codeOf = async (search: string): Promise<number> => {
    const template = templateWith({}, { dnsConfig: { searches: [search] } });
    return (await send('POST', `${CORE}/podtemplates?dryRun=All`, { metadata: { name: 'dns' }, template })).code;
  };
  t.equal(await codeOf('_sip._tcp.abc_d.example.com'), 201);
  t.equal(await codeOf('abc_.example.com'), 422);
});

void t.test('the schema of a definition is decoded as a type at every depth', async (t) => {
  const create = async (spec: object): Promise<Answer> =>
    send('POST', `${DEFINITIONS}?dryRun=All`, definitionWith('pots', spec));
  t.equal((await create({ type: 'object', properties: null, oneOf: null, default: null })).code, 201);
  t.equal((await create({ type: 'array', items: { type: 'string', minLength: '3' } })).code, 400);
  t.notMatch(
    (await create({ type: 'object', additionalProperties: { type: 'string', examples: ['a'] } })).text,
    'examples',
  );
});

void t.test('a custom kind refuses an applied null, and unknown fields in embedded metadata', async (t) => {
  const template = {
    type: 'object',
    'x-kubernetes-embedded-resource': true,
    'x-kubernetes-preserve-unknown-fields': true,
  };
  await send(
    'POST',
    DEFINITIONS,
    definitionWith('beds', { type: 'object', properties: { size: { type: 'string' }, template } }),
  );
  const beds = '/apis/example.com/v1/beds';
  await until(async () => (await call(cluster, 'GET', beds)).code === 200);
  const bed = (spec: object): object => ({
    apiVersion: 'example.com/v1',
    kind: 'Bed',
    metadata: { name: 'one' },
    spec,
  });
  const apply = async (spec: object): Promise<Answer> =>
    send('PATCH', `${beds}/one?fieldManager=test`, bed(spec), APPLY);

  const refused = await apply({ size: null });
  t.equal(refused.code, 422);
  t.equal(causesOf(refused).length, 1, 'a kind without rules says nothing of rules');
  t.equal((await send('POST', `${beds}?dryRun=All`, bed({ size: null }))).code, 201, 'a create drops the null');
  const odd = { template: { apiVersion: 'v1', kind: 'Pod', metadata: { odd: 1 } } };
  t.match((await apply(odd)).text, '.spec.template.metadata.odd: field not declared in schema');
  t.match(
    (await send('POST', `${beds}?fieldValidation=Strict`, bed(odd))).json?.['message'],
    'unknown field "spec.template.metadata.odd"',
  );
});

void t.test('an object with very many faults gets a bounded answer', async (t) => {
  const wrong = Object.fromEntries(many(40_000, (i) => [`k ${i}`, 'v v']));
  const refused = await send('POST', `${CORE}/configmaps`, { metadata: { name: 'many', labels: wrong } });
  t.equal(refused.code, 422);
  t.equal(causesOf(refused).length, 1000);

  const keyed = (value: string): object => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'keys' },
    data: Object.fromEntries(many(3000, (i) => [`k${i}`, value])),
  });
  await send('PATCH', `${CORE}/configmaps/keys?fieldManager=one`, keyed('a'), APPLY);
  const conflict = await send('PATCH', `${CORE}/configmaps/keys?fieldManager=two`, keyed('b'), APPLY);
  t.match(conflict.text, 'Apply failed with 3000 conflicts');
  t.equal(causesOf(conflict).length, 1000);

  const volumes = [{ name: 'v', configMap: { name: 'c', items: many(20_000, () => ({ key: 'k', path: 'p' })) } }];
  const overlapping = { metadata: { name: 'overlap' }, template: templateWith({}, { volumes }) };
  t.match((await send('POST', `${CORE}/podtemplates?dryRun=All`, overlapping)).headers.warning, 'overlapping paths');
});

void t.test('a pod that gets a deadline is counted by the quota of terminating pods', async (t) => {
  const hard = { pods: '0' };
  await send('POST', '/api/v1/namespaces', { metadata: { name: 'timed' } });
  const root = '/api/v1/namespaces/timed';
  await send('POST', `${root}/serviceaccounts`, { metadata: { name: 'default' } });
  await send('POST', `${root}/resourcequotas`, { metadata: { name: 'q' }, spec: { hard, scopes: ['Terminating'] } });
  await send('PATCH', `${root}/resourcequotas/q/status`, { status: { hard, used: hard } }, MERGE);
  t.equal((await send('POST', `${root}/pods`, { ...templateWith(), metadata: { name: 'web' } })).code, 201);
  const change = async (body: object): Promise<Answer> => send('PATCH', `${root}/pods/web?dryRun=All`, body, MERGE);
  await until(async () =>
    /exceeded quota/.test(JSON.stringify((await change({ spec: { activeDeadlineSeconds: 9 } })).json)),
  );
  t.equal((await change({ metadata: { labels } })).code, 200);
});

void t.test("a custom object's finalizer needs no domain", async (t) => {
  await send('POST', DEFINITIONS, {
    metadata: { name: 'hedges.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { kind: 'Hedge', plural: 'hedges' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
    },
  });
  const path = '/apis/example.com/v1/hedges';
  await until(async () => (await call(cluster, 'GET', path)).code === 200);
  const metadata = { name: 'box', finalizers: ['trim'] };
  t.equal((await send('POST', path, { apiVersion: 'example.com/v1', kind: 'Hedge', metadata })).code, 201);
});
