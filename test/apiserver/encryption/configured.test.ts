import t from 'tap';
import { parseEncryption } from '../../../src/apiserver/encryption/configuration.ts';
import { encryptionParts } from '../../../src/apiserver/encryption/create-encryption.ts';
import { FileCodec } from '../../../src/apiserver/encryption/file-codec.ts';
import { EtcdStorage } from '../../../src/apiserver/storage/etcd-storage.ts';
import { PLAIN } from '../../../src/apiserver/storage/value-codec.ts';
import { silentLog } from '../../../src/process/log.ts';
import { runTogether } from '../../../src/process/run-together.ts';
import { EtcdClient } from '../../../src/store/client/etcd-client.ts';
import { createFakeClock } from '../../fake/clock.ts';
import { startFakeEtcd } from '../../fake/etcd.ts';

const KEY = '/registry/secrets/default/one';

/** A configuration with these keys, the first one for new values. */
function rulesOf(...names: readonly string[]) {
  const keys = names.map((name) => ({ name, secret: Buffer.alloc(32, name).toString('base64') }));
  const resources = [{ resources: ['secrets'], providers: [{ aesgcm: { keys } }, { identity: {} }] }];
  return parseEncryption(
    JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources }),
  );
}

void t.test('after a change of the configuration all values are written with its first key', async (t) => {
  const etcd = await startFakeEtcd();
  const client = new EtcdClient({ endpoints: [etcd.url] });
  const stop = new AbortController();
  let now = rulesOf('k1');
  const rules = () => now;
  const codec = new FileCodec(rules, PLAIN);
  const storage = new EtcdStorage(client, codec);
  const isSealedWith = async (name: string): Promise<boolean> => {
    const { kvs } = await client.range({ key: Buffer.from(KEY), limit: 1 });
    return kvs[0]?.value.toString('latin1').startsWith(`k8s:enc:aesgcm:v1:${name}:`) === true;
  };
  await storage.put({ key: KEY, text: '{"a":1}', expectedRevision: 0 }, stop.signal);
  t.ok(await isSealedWith('k1'));

  const clock = createFakeClock();
  const parts = encryptionParts({ codec, rules }, { client, address: '10.0.0.1', clock, log: silentLog });
  const running = runTogether(parts, stop.signal);
  now = rulesOf('k2', 'k1');
  while (!(await isSealedWith('k2'))) await clock.advance(30_000);
  t.equal((await storage.get(KEY, stop.signal)).item?.text, '{"a":1}');
  stop.abort();
  await running;
  client.close();
  await etcd.close();
});
