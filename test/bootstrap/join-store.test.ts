import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import {
  founderMember,
  memberUrls,
  promoteWhenReady,
  readStoreMember,
  writeStoreMember,
} from '../../src/bootstrap/join-store.ts';
import { silentLog } from '../../src/process/log.ts';
import { StoreCluster, until } from '../store/store-cluster.ts';

t.setTimeout(60_000);

void t.test('readStoreMember() has the member where its board is now', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-member-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  const path = join(folder, 'store-member.json');
  t.equal(await readStoreMember(path, '10.0.0.1'), undefined);
  const made = founderMember({ name: 'c1', ...memberUrls('10.0.0.1') });
  await writeStoreMember(path, made);
  t.same(await readStoreMember(path, '10.0.0.1'), made);
  t.same(await readStoreMember(path, '10.0.0.9'), founderMember({ name: 'c1', ...memberUrls('10.0.0.9') }));
});

for (const names of [['a'], ['a', 'b', 'c']])
  void t.test(`promoteWhenReady() of ${names.length}: a member with another address votes again`, async (t) => {
    const cluster = await StoreCluster.create(names);
    t.teardown(() => cluster.close());
    await Promise.all(cluster.members.map(async (member) => cluster.start(member)));
    const [old, ...others] = [...cluster.members];
    if (old === undefined) throw new Error('a cluster has members');
    const all = cluster.client();
    await until('all are known by name', async () => (await all.memberList()).every(({ name }) => name !== ''));
    await cluster.kill(old);
    const moved = { ...(await cluster.addPlace(old.name)), dataDir: old.dataDir };
    cluster.members.push(moved);
    await cluster.start(moved);

    const local = cluster.client([moved], 2_000);
    const rest = others.length === 0 ? undefined : cluster.client(others);
    const clients = { local, others: () => rest };
    const self = { name: moved.name, peerUrl: moved.peerUrl };
    await promoteWhenReady(clients, self, silentLog, AbortSignal.timeout(30_000));
    const own = (await local.memberList()).find(({ name }) => name === moved.name);
    t.same(own?.peerUrls, [moved.peerUrl]);
    await local.put({ key: Buffer.from('k') });
  });
