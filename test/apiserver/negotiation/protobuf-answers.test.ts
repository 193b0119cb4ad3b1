import { request } from 'node:https';
import t from 'tap';
import { decodeEnvelope } from '../../../src/api/protobuf/envelope.ts';
import { builtInDecoder } from '../../../src/api/schema/load.ts';
import { ProtobufReader } from '../../../src/protobuf/protobuf-reader.ts';
import { startTestCluster } from '../test-cluster.ts';

const accept = 'application/vnd.kubernetes.protobuf';

void t.test('who takes nothing but protobuf gets it: objects, lists and events', async (t) => {
  const cluster = await startTestCluster();
  t.teardown(() => cluster.close());
  const { ca, url, admin } = cluster;
  /** The answer's type and first bytes. */
  const get = (path: string, as = ''): Promise<[type: string, body: Buffer]> =>
    new Promise((resolve, reject) => {
      const headers = { accept: as === '' ? accept : `${accept};as=${as};g=meta.k8s.io;v=v1` };
      const options = { ca, cert: admin.certPem, key: admin.keyPem, agent: false as const, headers };
      const asked = request(`${url}${path}`, options, (response) => {
        response.once('data', (body: Buffer) => {
          resolve([`${response.statusCode} ${response.headers['content-type']}`, body]);
          response.destroy();
        });
      });
      asked.on('error', reject);
      asked.end();
    });
  const path = '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas';
  while ((await get(`${path}/exempt`))[0].startsWith('404'));
  const [type, one] = await get(`${path}/exempt`);
  t.equal(type, `200 ${accept}`);
  const read = (definition: string, bytes: Uint8Array): unknown => {
    const { apiVersion, kind, raw } = decodeEnvelope(bytes);
    return { apiVersion, kind, ...builtInDecoder().decode(`io.k8s.api.flowcontrol.v1.${definition}`, raw) };
  };
  const exempt = { metadata: { name: 'exempt' }, spec: { priorityLevelConfiguration: { name: 'exempt' } } };
  t.match(read('FlowSchema', one), { kind: 'FlowSchema', apiVersion: 'flowcontrol.apiserver.k8s.io/v1', ...exempt });
  t.match(read('FlowSchemaList', (await get(`${path}?fieldSelector=metadata.name=exempt`))[1]), {
    kind: 'FlowSchemaList',
    items: [exempt],
  });
  const [watched, events] = await get(`${path}?watch=true&fieldSelector=metadata.name=exempt`);
  t.equal(watched, `200 ${accept};stream=watch`);
  /** A frame is a WatchEvent without an envelope: `type=1 object=2`, and in that `raw=1`. */
  const eventOf = (frame: Buffer): [type: string, object: Buffer] => {
    const event = new ProtobufReader(frame.subarray(4, 4 + frame.readUInt32BE()));
    t.same(event.tag(), { id: 1, wireType: 2 });
    const name = event.string();
    event.tag();
    const object = new ProtobufReader(event.bytes());
    object.tag();
    return [name, object.bytes()];
  };
  const [added, object] = eventOf(events);
  t.equal(added, 'ADDED');
  t.match(read('FlowSchema', object), exempt);

  const partial = { apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata', metadata: exempt.metadata };
  const only = `${path}?fieldSelector=metadata.name=exempt`;
  const metadata = read('FlowSchema', (await get(`${path}/exempt`, partial.kind))[1]);
  t.match(metadata, partial, 'metadata alone, as controllers ask for it');
  t.notMatch(JSON.stringify(metadata), '"priorityLevelConfiguration"');
  t.match(read('FlowSchemaList', (await get(only, `${partial.kind}List`))[1]), {
    kind: `${partial.kind}List`,
    items: [{ metadata: exempt.metadata }],
  });
  t.match(read('FlowSchema', eventOf((await get(`${only}&watch=true`, partial.kind))[1])[1]), partial);

  const [failed, status] = eventOf((await get('/api/v1/secrets?watch=true&resourceVersion=1'))[1]);
  t.equal(failed, 'ERROR');
  const definition = 'io.k8s.apimachinery.pkg.apis.meta.v1.Status';
  t.match(builtInDecoder().decode(definition, decodeEnvelope(status).raw), { code: 410, reason: 'Expired' });
});
