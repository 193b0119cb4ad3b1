import t from 'tap';
import { until } from '../../controller/real-cluster.ts';
import { call } from '../http-client.ts';
import { startTestCluster } from '../test-cluster.ts';

const LONG = '1234567890123456789';
const BELLS = '/apis/example.com/v1/bells';
const YAML = 'application/yaml';
const APPLY = 'application/apply-patch+yaml';

t.setTimeout(120_000);
const cluster = await startTestCluster();
t.teardown(async () => cluster.close());

const send = async (method: string, path: string, body: string | object, type = 'application/json') =>
  call(cluster, method, path, { body, headers: { 'content-type': type } });
const bell = (name: string, rest: string): string =>
  `{"apiVersion":"example.com/v1","kind":"Bell","metadata":{"name":"${name}"},${rest}}`;

const properties = {
  channel: { type: 'integer', 'x-kubernetes-validations': [{ rule: 'self % 2 == 1' }] },
  spec: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  status: { type: 'string' },
};
const version = {
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: 'object', properties } },
  additionalPrinterColumns: [{ name: 'Channel', type: 'integer', jsonPath: '.channel' }],
};
await send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
  metadata: { name: 'bells.example.com' },
  spec: { group: 'example.com', scope: 'Cluster', names: { kind: 'Bell', plural: 'bells' }, versions: [version] },
});
await until(async () => (await call(cluster, 'GET', BELLS)).code === 200);

void t.test('an integer beyond 2^53 comes into a custom object exactly, whichever way', async (t) => {
  await send('POST', BELLS, bell('in', '"channel":1'));
  const path = `${BELLS}/in?dryRun=All&fieldManager=test`;
  const whole = bell('new', `"channel":${LONG}`);
  for (const [method, to, body, type] of [
    ['POST', `${BELLS}?dryRun=All`, whole, 'application/json'],
    ['POST', `${BELLS}?dryRun=All`, `metadata: {name: new}\nchannel: ${LONG}`, YAML],
    ['PATCH', path, `{"channel":${LONG}}`, 'application/merge-patch+json'],
    ['PATCH', path, `[{"op":"replace","path":"/channel","value":${LONG}}]`, 'application/json-patch+json'],
    ['PATCH', `${path}&force=true`, bell('in', `"channel":${LONG}`), APPLY],
    [
      'PATCH',
      `${path}&force=true`,
      `apiVersion: example.com/v1\nkind: Bell\nmetadata: {name: in}\nchannel: ${LONG}`,
      APPLY,
    ],
  ] as const)
    t.match((await send(method, to, body, type)).text, `"channel":${LONG}`, `${method} ${type}`);
  const even = await send('POST', BELLS, bell('even', '"channel":1234567890123456788'));
  t.match(even.text, 'failed rule', 'rules see the last digit');
});

void t.test('an integer beyond 2^53 goes out exactly, whichever way, and outlasts other changes', async (t) => {
  await send('POST', BELLS, bell('out', `"channel":${LONG},"spec":{"ids":[-${LONG}]}`));
  const labelled = await send(
    'PATCH',
    `${BELLS}/out`,
    { metadata: { labels: { a: 'b' } } },
    'application/merge-patch+json',
  );
  t.match(labelled.text, `"ids":[-${LONG}]`);
  t.match(labelled.json, { metadata: { generation: 1 } });
  const table = 'application/json;as=Table;v=v1;g=meta.k8s.io';
  for (const path of [BELLS, `${BELLS}/out`, `${BELLS}?pretty=true`])
    for (const accept of ['application/json', YAML, table])
      t.match((await call(cluster, 'GET', path, { headers: { accept } })).text, new RegExp(`[ :,]${LONG}\\b`), accept);
});

void t.test('a built-in kind refuses an integer that it would round', async (t) => {
  const spec = `{"containers":[{"name":"c","image":"i"}],"terminationGracePeriodSeconds":${LONG}}`;
  const body = `{"metadata":{"name":"p"},"template":{"spec":${spec}}}`;
  const answer = await send('POST', '/api/v1/namespaces/default/podtemplates', body);
  t.equal(answer.code, 400);
  t.match(answer.text, `${LONG} is too large`);
});

void t.test('null, an empty list and a status without a subresource are changes of a custom object', async (t) => {
  const states = ['"spec":{"a":1}', '"spec":{"a":1,"b":null}', '"spec":{"a":1,"b":[]}', '"spec":{"a":1}'];
  for (const [i, rest] of [...states, '"spec":{"a":1},"status":"rung"'].entries()) {
    const answer = await send('PATCH', `${BELLS}/null?fieldManager=test`, bell('null', rest), APPLY);
    t.match(answer.json, { metadata: { generation: i + 1 } }, rest);
  }
});

void t.test('kubectl applies an object whose annotations are null', async (t) => {
  const body = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: trowel\n  annotations:\n';
  const answer = await send('PATCH', '/api/v1/namespaces/default/configmaps/trowel?fieldManager=kubectl', body, APPLY);
  t.equal(answer.code, 201);
});
