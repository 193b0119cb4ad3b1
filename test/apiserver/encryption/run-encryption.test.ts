import { readFileSync } from 'node:fs';
import t from 'tap';
import { ringCipher, withNewKey } from '../../../src/apiserver/encryption/key-ring.ts';
import { readRing, RingCodec } from '../../../src/apiserver/encryption/ring-codec.ts';
import {
  advanceEncryption,
  finishRewriting,
  sayKnown,
  writeRing,
} from '../../../src/apiserver/encryption/run-encryption.ts';
import { EtcdStorage } from '../../../src/apiserver/storage/etcd-storage.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { silentLog } from '../../../src/process/log.ts';
import { createKey } from '../../../src/pki/pki.ts';
import { EtcdClient } from '../../../src/store/client/etcd-client.ts';
import { startFakeEtcd } from '../../fake/etcd.ts';

const { signal } = new AbortController();
const KEY = '/registry/secrets/default/old';
/** What the first release (f262931) wrote, by the store's keys. */
const OLD = JSON.parse(
  readFileSync(new URL('../../testdata/stored/first-release.json', import.meta.url), 'utf8'),
) as Record<string, string>;

async function start(t: { teardown(work: () => Promise<void>): void }) {
  const etcd = await startFakeEtcd();
  const client = new EtcdClient({ endpoints: [etcd.url] });
  t.teardown(async () => {
    client.close();
    await etcd.close();
  });
  const cipher = ringCipher(await createKey());
  for (const [key, text] of Object.entries(OLD))
    await client.put({ key: Buffer.from(key), value: Buffer.from(text), lease: 0n });
  const board = (address: string) => {
    const codec = new RingCodec(client, cipher);
    const options = { client, codec, cipher, address, clock: systemClock, log: silentLog };
    return { options, codec, storage: new EtcdStorage(client, codec) };
  };
  const raw = async (): Promise<string> =>
    (await client.range({ key: Buffer.from(KEY), limit: 1 })).kvs[0]?.value.toString('latin1') ?? '';
  return { etcd, client, cipher, board, raw };
}

void t.test(
  'Secrets are encrypted once every control board can read that, those of the first release too',
  async (t) => {
    const { etcd, client, board, raw } = await start(t);
    const member = (id: bigint, address: string) => ({
      id,
      name: address,
      peerUrls: [],
      clientUrls: [`https://${address}:2379`],
      isLearner: false,
    });
    etcd.backend.members = [member(1n, '10.0.0.1'), member(2n, '10.0.0.2')];
    const [first, second] = [board('10.0.0.1'), board('10.0.0.2')];
    await sayKnown(client, '10.0.0.1', signal);
    t.equal(await advanceEncryption(first.options, signal), false);
    t.equal(await raw(), OLD[KEY], 'the second board has the old release, or is off: it must go on reading');

    await sayKnown(client, '10.0.0.2', signal);
    await advanceEncryption(first.options, signal);
    t.equal(await advanceEncryption(first.options, signal), true, 'nothing is left to do');
    t.match(await raw(), /^k8s:enc:aesgcm:v1:bramble-/);
    for (const { storage } of [first, second])
      t.equal((await storage.get(KEY, signal)).item?.text, OLD[KEY], 'both read what the first release wrote');
    for (const [key, text] of Object.entries(OLD))
      if (key !== KEY) t.equal((await client.range({ key: Buffer.from(key) })).kvs[0]?.value.toString(), text, key);
  },
);

void t.test('after a change of keys no server writes with the old one, and all read what is there', async (t) => {
  const { client, cipher, board, raw } = await start(t);
  const [first, second] = [board('10.0.0.1'), board('10.0.0.1')];
  await writeRing(client, withNewKey(undefined, cipher), 0, signal);
  const { item } = await second.storage.get(KEY, signal);
  const written = await second.storage.put(
    { key: KEY, text: '{"a":1}', expectedRevision: item?.revision ?? 0 },
    signal,
  );
  t.equal(written.ok, true);
  const before = (await raw()).split(':')[4];

  const { ring, revision } = await readRing(client, signal);
  await writeRing(client, withNewKey(ring, cipher), revision, signal);
  t.equal(await finishRewriting(client, first.codec, signal), 1);
  const after = (await raw()).split(':')[4];
  t.not(after, before);
  const current = (await second.storage.get(KEY, signal)).item;
  t.equal(current?.text, '{"a":1}');
  await second.storage.put({ key: KEY, text: '{"a":2}', expectedRevision: current?.revision ?? 0 }, signal);
  t.equal((await raw()).split(':')[4], after, 'the second server had sealed with the old key until then');
  const lost = await second.storage.put({ key: KEY, text: '{"a":3}', expectedRevision: 1 }, signal);
  t.match(lost, { ok: false, current: { text: '{"a":2}' } }, 'a lost race is told as ever');
});

void t.test('a ring of another cluster is refused in words that say why', async (t) => {
  const { client, cipher } = await start(t);
  await writeRing(client, withNewKey(undefined, cipher), 0, signal);
  const stranger = new RingCodec(client, ringCipher(await createKey()));
  await t.rejects(stranger.refresh(signal), /made by another cluster authority/);
  await client.put({ key: Buffer.from(KEY), value: Buffer.from('k8s:enc:aesgcm:v1:k:x'), lease: 0n });
  await t.rejects(
    new EtcdStorage(client).get(KEY, signal),
    /default\/old": it is encrypted, and this server has no keys/,
  );
});
