import { request } from 'node:https';
import { gunzipSync } from 'node:zlib';
import t from 'tap';
import { decodeEnvelope } from '../../../src/api/protobuf/envelope.ts';
import { builtInDecoder } from '../../../src/api/schema/load.ts';
import { formatYaml, parseYaml, sortedKeys } from '../../../src/api/yaml.ts';
import { prettyJson } from '../../../src/apiserver/negotiation/pretty-json.ts';
import { yamlPieces } from '../../../src/apiserver/negotiation/yaml-pieces.ts';
import { call } from '../http-client.ts';
import { startTestCluster } from '../test-cluster.ts';

const PATH = '/api/v1/namespaces/default/configmaps';
const PROTOBUF = 'application/vnd.kubernetes.protobuf';
const TEXTS = ['', 'a', 'yes', 'ends\n\n', ' begins\nwith a space', 'x\n\n\ny\n', '"{[,:\\', '\n', '- a', 'größer'];
const wide = (count: number): unknown[] => Array.from({ length: count }, (_, i) => TEXTS[i % TEXTS.length]);
const LARGE = {
  list: [wide(3000), { a: wide(2500), b: 'ends\n\n' }, [], {}, [[wide(2100)]]],
  ['long key '.repeat(200)]: wide(2100),
  'a: b': Object.fromEntries(wide(4500).map((text, i) => [`k${i}`, { text }])),
};

void t.test('a large object in pieces is the YAML and the pretty JSON of the whole', (t) => {
  const pieces = [...yamlPieces(LARGE)];
  t.ok(pieces.length > 10);
  t.equal(JSON.stringify(parseYaml(pieces.join(''))), JSON.stringify(sortedKeys(LARGE)));
  t.equal([...prettyJson([JSON.stringify(LARGE)])].join(''), `${JSON.stringify(LARGE, null, 2)}\n`);
  t.equal([...prettyJson(['{"a":[', ']}'])].join(''), '{\n  "a": []\n}\n');
  t.end();
});

void t.test('depth does not multiply the length of YAML and pretty JSON without bound', (t) => {
  const json = `${'['.repeat(290)}${'1,'.repeat(1000)}1${']'.repeat(290)}`;
  t.ok([...prettyJson([json])].join('').length < 250_000);
  t.ok(formatYaml(JSON.parse(json)).length < 10_000);
  t.end();
});

void t.test('a long list is sent while it is made, and says the same in each encoding', async (t) => {
  const cluster = await startTestCluster();
  t.teardown(() => cluster.close());
  await cluster.kubectl(['wait', '--for=jsonpath={.status.phase}=Active', 'ns/default', '--timeout=60s']);
  for (const [i, text] of TEXTS.entries()) {
    const body = { metadata: { name: `m${i}`, labels: { long: 'yes' } }, data: { a: 'x'.repeat(30_000), z: text } };
    await call(cluster, 'POST', PATH, { body });
  }
  const { ca, url, admin } = cluster;
  const get = async (accept: string, query = ''): Promise<Buffer> =>
    new Promise((resolve, reject) => {
      const headers = { accept, 'accept-encoding': 'gzip' };
      const options = { ca, cert: admin.certPem, key: admin.keyPem, agent: false as const, headers };
      request(`${url}${PATH}?labelSelector=long${query}`, options, (response) => {
        t.equal(response.headers['transfer-encoding'], 'chunked', `${accept}${query} has no length beforehand`);
        const isPlain = accept.includes('protobuf');
        t.equal(response.headers['content-encoding'], isPlain ? undefined : 'gzip');
        const open = (bytes: Buffer): Buffer => (isPlain ? bytes : gunzipSync(bytes));
        Array.fromAsync<Buffer>(response).then((chunks) => resolve(open(Buffer.concat(chunks))), reject);
      })
        .on('error', reject)
        .end();
    });
  const itemsOf = (list: unknown): unknown[] => (list as { items: unknown[] }).items;
  const items = itemsOf(JSON.parse(String(await get('application/json'))));
  t.equal(items.length, TEXTS.length);
  t.strictSame(itemsOf(JSON.parse(String(await get('application/json', '&pretty=true')))), items);
  t.strictSame(itemsOf(parseYaml(String(await get('application/yaml')))), items);
  const { raw } = decodeEnvelope(await get(`${PROTOBUF}, application/json`));
  t.strictSame(itemsOf(builtInDecoder().decode('io.k8s.api.core.v1.ConfigMapList', raw)), items);
  const table = JSON.parse(String(await get('application/json;as=Table;v=v1;g=meta.k8s.io'))) as { rows: unknown[] };
  t.equal(table.rows.length, TEXTS.length);
});
