import { createHash } from 'node:crypto';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { openDisk } from '../../src/host/disk.ts';
import { BoltReader } from '../../src/store/bolt/bolt-reader.ts';
import { boltFile } from '../../src/store/bolt/bolt-file.ts';
import { etcdDatabase } from '../../src/store/bolt/etcd-database.ts';
import { hashKv } from '../../src/store/mvcc/hash-kv.ts';
import { openMember, readIdentity } from '../../src/store/open-member.ts';
import { type RestoreOptions, restoreSnapshot } from '../../src/store/restore-snapshot.ts';
import { StateMachine } from '../../src/store/state-machine.ts';

// What is made of etcd's own snapshots is in test/cli/twin/etcdctl.test.ts.

const LEASE = 7n;
const PEERS = ['http://10.0.0.1:2380', 'http://10.0.0.2:2380'];
const MEMBERS = PEERS.map((url, i) => `m${i + 1}=${url}`).join(',');
const own = (
  number: number,
): Pick<RestoreOptions, 'name' | 'advertisePeerUrls' | 'initialCluster' | 'initialClusterToken'> => ({
  name: `m${number}`,
  advertisePeerUrls: [PEERS[number - 1] ?? ''],
  initialCluster: MEMBERS,
  initialClusterToken: 'token',
});

function put(state: StateMachine, key: string, value: string, lease = 0n): void {
  state.apply({
    put: {
      key: Buffer.from(key),
      value: Buffer.from(value),
      lease,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
    },
  });
}

/** Keys with history, one deleted, one on a lease, and a compaction: revision 9, compacted at 4. */
function filled(): StateMachine {
  const state = new StateMachine();
  state.leases.grant(LEASE, 60);
  for (const [key, value] of [
    ['a', '1'],
    ['a', '2'],
    ['b', '1'],
    ['a', '3'],
  ] as const)
    put(state, key, value);
  state.store.compact(4);
  put(state, 'leased', 'x', LEASE);
  put(state, 'big', 'y'.repeat(20_000));
  state.apply({ deleteRange: { key: Buffer.from('b'), rangeEnd: Buffer.alloc(0), prevKv: false } });
  put(state, 'c', '');
  return state;
}

async function folderOf(t: Test): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-restore-'));
  t.teardown(async () => rm(folder, { recursive: true }));
  return folder;
}

async function snapshotOf(t: Test, state: StateMachine, hash?: Buffer): Promise<{ folder: string; snapshot: string }> {
  const folder = await folderOf(t);
  const bytes = Buffer.concat([...(await etcdDatabase(state)).pages()]);
  const snapshot = join(folder, 'snapshot.db');
  await writeFile(snapshot, Buffer.concat([bytes, hash ?? createHash('sha256').update(bytes).digest()]));
  return { folder, snapshot };
}

async function opened(dataDir: string) {
  const disk = await openDisk(join(dataDir, 'member'));
  const identity = await readIdentity(disk);
  if (identity === undefined) throw new Error('no identity');
  const member = await openMember(disk, identity);
  await member.log.close();
  return member;
}

void t.test('restoreSnapshot() gives each member of a new cluster the same keys, history and leases', async (t) => {
  const state = filled();
  const { folder, snapshot } = await snapshotOf(t, state);
  const members = [];
  for (const number of [1, 2]) {
    const dataDir = join(folder, `m${number}`);
    const { keys, revision } = await restoreSnapshot({ ...own(number), snapshot, dataDir });
    t.same({ keys, revision }, { keys: 4, revision: 9 });
    members.push(await opened(dataDir));
  }
  const [first, second] = members;
  t.equal(first?.identity.clusterId, second?.identity.clusterId);
  t.not(first?.identity.memberId, second?.identity.memberId);
  for (const member of members) {
    t.same(hashKv(member.state.store, 0), hashKv(state.store, 0), 'all that etcd counts into its hash');
    t.equal(member.state.store.compactRevision, 4);
    t.same([...(member.state.leases.get(LEASE)?.keys ?? [])], ['leased']);
    t.same(
      [...member.state.members.values()].map(({ name, peerUrls }) => [name, peerUrls]),
      [
        ['m1', [PEERS[0]]],
        ['m2', [PEERS[1]]],
      ],
    );
    t.equal(member.meta.confState.voters.length, 2);
  }
});

void t.test('restoreSnapshot() skips revisions and ends history there, so that clients list again', async (t) => {
  const { folder, snapshot } = await snapshotOf(t, filled());
  const bumped = { bumpRevision: 1000, markCompacted: true };
  await restoreSnapshot({ ...own(1), ...bumped, snapshot, dataDir: join(folder, 'a') });
  const { store } = (await opened(join(folder, 'a'))).state;
  t.same([store.revision, store.compactRevision], [1009, 1009]);
  for (const wrong of [{ bumpRevision: 1 }, { markCompacted: true }])
    await t.rejects(restoreSnapshot({ ...own(1), ...wrong, snapshot, dataDir: join(folder, 'b') }), {
      message: '--mark-compacted required if --bump-revision > 0',
    });
});

void t.test('restoreSnapshot() refuses what is not whole, or in the way, and writes nothing then', async (t) => {
  const { folder, snapshot } = await snapshotOf(t, filled(), Buffer.alloc(32));
  const dataDir = join(folder, 'data');
  const restore = async (more: Partial<RestoreOptions>) => restoreSnapshot({ ...own(1), snapshot, dataDir, ...more });
  await t.rejects(restore({}), { message: /is damaged: expected sha256 0{64}, got / });
  const bare = join(folder, 'bare.db');
  await writeFile(bare, Buffer.concat([...(await etcdDatabase(filled())).pages()]));
  await t.rejects(restore({ snapshot: bare }), { message: /snapshot missing hash but --skip-hash-check=false/ });
  const junk = join(folder, 'junk.db');
  await writeFile(junk, Buffer.alloc(8192));
  await t.rejects(restore({ snapshot: junk, skipHashCheck: true }), {
    message: /cannot be restored: this is no bbolt/,
  });
  await t.rejects(restore({ snapshot: join(folder, 'none') }), { code: 'ENOENT' });
  await t.rejects(restore({ name: 'm3' }), { message: /initialCluster must name "m3"/ });
  await t.rejects(restore({ dataDir: folder }), { message: /data-dir ".*" not empty/ });
  t.notOk((await readdir(folder)).includes('data'));
  t.equal((await restore({ snapshot: bare, skipHashCheck: true })).keys, 4);
});

void t.test('BoltReader takes the newer meta that is whole, and reads buckets of any depth', async (t) => {
  const entries = Array.from({ length: 3000 }, (_, i) => ({
    key: Buffer.from(`key-${String(i).padStart(6, '0')}`),
    value: Buffer.alloc(i % 90, i),
  }));
  const database = await boltFile([
    { name: 'empty', entries: () => [] },
    { name: 'full', entries: () => entries },
  ]);
  const file = Buffer.concat([...database.pages()]);
  const read = (bytes: Buffer) => new BoltReader((position, length) => bytes.subarray(position, position + length));
  for (const torn of [undefined, 0, 4096]) {
    const bytes = Buffer.from(file);
    if (torn !== undefined) bytes.fill(0xff, torn + 16, torn + 40);
    t.same(
      [...read(bytes).entries('full')].map(({ key }) => key),
      entries.map(({ key }) => key),
      `torn at ${torn}`,
    );
  }
  t.same([...read(file).entries('empty')], []);
  t.same([...read(file).entries('none')], []);
  t.throws(() => [...read(file.subarray(0, 6 * 4096)).entries('full')], { message: /is not there/ });
});
