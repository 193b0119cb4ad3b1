import t from 'tap';
import { systemEnvironment } from '../../src/host/environment.ts';
import { silentLog } from '../../src/process/log.ts';
import type { Change } from '../../src/store/command.ts';
import { isEtcdReason } from '../../src/store/etcd-api/etcd-error.ts';
import { Member } from '../../src/store/member.ts';
import { BOARD_SIZES } from '../../src/store/member-sizes.ts';
import { foundMember, openMember } from '../../src/store/open-member.ts';
import type { Link } from '../../src/store/peer/peer-link.ts';
import type { LinkTarget } from '../../src/store/peer/peers.ts';
import { FakeDisk } from '../fake/disk.ts';

t.setTimeout(120_000);

const IDENTITY = { clusterId: 9, memberId: 1 };
const OPTIONS = {
  name: 'a',
  clientUrls: [],
  openLink: () => {
    throw new Error('a lone member has nobody to speak to');
  },
  environment: systemEnvironment,
  sizes: BOARD_SIZES,
  quotaBytes: 2 ** 31,
  requestBytesMax: 1_572_864,
  log: silentLog,
};
const FOUNDER = { id: 1, name: 'a', peerUrls: ['http://127.0.0.1:1'], clientUrls: [] };

function put(key: string, value: Buffer) {
  return { put: { key: Buffer.from(key), value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false } };
}

function seeded(seed: number): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

void t.test('a member whose plug is pulled again and again keeps every acknowledged write', async (t) => {
  for (let seed = 1; seed <= 8; seed += 1) {
    const random = seeded(seed);
    let disk = new FakeDisk();
    await foundMember(disk, IDENTITY, [FOUNDER]);
    const acknowledged = new Map<string, number>();
    const attempted = new Map<string, number>();
    for (let life = 0; life < 6; life += 1) {
      const stop = new AbortController();
      const member = new Member(await openMember(disk, IDENTITY), OPTIONS);
      const running = member.run(stop.signal).catch(() => undefined);
      await member.readBarrier();
      for (const [key, version] of acknowledged) {
        const found = member.state.store.get(key)?.version ?? 0;
        if (found < version || found > (attempted.get(key) ?? 0))
          t.fail(`seed ${seed}, life ${life}: "${key}" has version ${found}, acknowledged ${version}`);
      }
      const writes = Array.from({ length: Math.floor(random() * 60) }, async (_, i) => {
        const key = `k${i % 7}`;
        attempted.set(key, (attempted.get(key) ?? 0) + 1);
        const applied = await member
          .propose(put(key, Buffer.alloc(Math.floor(random() * 100_000))))
          .catch(() => undefined);
        if (applied !== undefined) acknowledged.set(key, member.state.store.get(key)?.version ?? 0);
      });
      for (let i = Math.floor(random() * 40); i > 0; i -= 1) await new Promise((resolve) => setImmediate(resolve));
      disk = disk.crash(random);
      stop.abort();
      await running;
      await Promise.all(writes);
    }
    t.ok(acknowledged.size > 0, `seed ${seed}`);
  }
});

void t.test('checkpoints are written and segments used again: the disk holds a bounded log', async (t) => {
  const disk = new FakeDisk();
  await foundMember(disk, IDENTITY, [FOUNDER]);
  const stop = new AbortController();
  const member = new Member(await openMember(disk, IDENTITY), OPTIONS);
  const running = member.run(stop.signal);
  for (let i = 0; i < 80; i += 1) await member.propose(put(`k${i % 3}`, Buffer.alloc(1 << 20, i)));
  await member.propose({ compact: { revision: member.state.store.revision, physical: false } });
  for (let i = 0; i < 40; i += 1) await member.propose(put('k', Buffer.alloc(1 << 20, i)));
  stop.abort();
  await running;
  const names = [...disk.files.keys()];
  t.equal(names.filter((name) => name.startsWith('checkpoint-')).length, 1);
  const segments = names.filter((name) => /^(segment|spare)-/.test(name));
  t.ok(segments.length <= 18, `${segments.length} segments`);
  const again = await openMember(disk, IDENTITY);
  t.ok(again.meta.index > 50, `checkpoint at ${again.meta.index}`);
  const next = new AbortController();
  const restarted = new Member(again, OPTIONS);
  const second = restarted.run(next.signal);
  await restarted.readBarrier();
  t.equal(restarted.state.store.revision, member.state.store.revision);
  next.abort();
  await second;
});

void t.test('many starts with little to write in between do not fill the disk', async (t) => {
  const disk = new FakeDisk();
  await foundMember(disk, IDENTITY, [FOUNDER]);
  for (let life = 0; life < 30; life += 1) {
    const stop = new AbortController();
    const member = new Member(await openMember(disk, IDENTITY), OPTIONS);
    const running = member.run(stop.signal);
    await member.propose(put('k', Buffer.from([life])));
    stop.abort();
    await running;
  }
  const segments = [...disk.files.keys()].filter((name) => /^(segment|spare)-/.test(name));
  t.ok(segments.length <= 8, `${segments.length} segments of 8 MiB`);
});

void t.test(
  'a member goes on while its disk has no room for a checkpoint, or for the next part of the log',
  async (t) => {
    const sizes = { ...BOARD_SIZES, checkpointLogBytes: 1 << 20 };
    const disk = new FakeDisk();
    await foundMember(disk, IDENTITY, [FOUNDER]);
    const member = new Member(await openMember(disk, IDENTITY, sizes), { ...OPTIONS, sizes });
    const stop = new AbortController();
    const running = member.run(stop.signal);
    const write = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i += 1) await member.propose(put('k', Buffer.alloc(1 << 20, i)));
    };
    disk.isFull = true;
    await write(6);
    t.ok(disk.files.has('checkpoint-1'), 'the last one is still there');
    disk.isFull = false;
    await write(6);
    stop.abort();
    await running;
    t.notOk(disk.files.has('checkpoint-1'));
  },
);

void t.test(
  'beyond its quota a member only reads and deletes, until there is room and the alarm is disarmed',
  async (t) => {
    const disk = new FakeDisk();
    await foundMember(disk, IDENTITY, [FOUNDER]);
    const member = new Member(await openMember(disk, IDENTITY), { ...OPTIONS, quotaBytes: 100_000 });
    const stop = new AbortController();
    const running = member.run(stop.signal);
    const isRefused = async (change: Change): Promise<boolean> =>
      member.propose(change).then(
        () => false,
        (error: unknown) => isEtcdReason(error, 'NoSpace'),
      );
    for (let i = 0; i < 9; i += 1) await member.propose(put(`k${i}`, Buffer.alloc(10_000)));
    t.ok(await isRefused(put('k9', Buffer.alloc(10_000))));
    while (!member.state.isOutOfSpace) await new Promise((resolve) => setTimeout(resolve, 5));
    t.ok(await isRefused(put('small', Buffer.alloc(1))));
    const everything = { key: Buffer.from('k'), rangeEnd: Buffer.from('l'), prevKv: false };
    t.equal((await member.propose({ deleteRange: everything })).deleteRange?.deleted, 9);
    await member.propose({ compact: { revision: member.state.store.revision, physical: false } });
    t.ok(member.state.store.bytes < 10_000);
    t.ok(await isRefused(put('small', Buffer.alloc(1))), 'not by itself');
    await member.propose({ alarm: { action: 2, memberId: 0n, alarm: 0 } });
    await member.propose(put('small', Buffer.alloc(1)));
    stop.abort();
    await running;
  },
);

void t.test('a member that was removed before its last start ends, and says so', async (t) => {
  const disk = new FakeDisk();
  await foundMember(disk, IDENTITY, [{ ...FOUNDER, id: 2 }]);
  const nothing = (): void => undefined;
  const refuse = (): Promise<never> => Promise.reject(new Error('nobody is there'));
  const openLink = ({ url }: LinkTarget): Link => ({
    url,
    send: nothing,
    keepOpen: nothing,
    close: nothing,
    sendSnapshot: refuse,
    askLeader: refuse,
    askInfo: refuse,
  });
  const member = new Member(await openMember(disk, IDENTITY), { ...OPTIONS, openLink });
  await t.rejects(member.run(new AbortController().signal), { message: 'this member was removed from the cluster' });
});

void t.test('a member ends when its disk fails, and acknowledges nothing after it', async (t) => {
  const disk = new FakeDisk();
  await foundMember(disk, IDENTITY, [FOUNDER]);
  const member = new Member(await openMember(disk, IDENTITY), OPTIONS);
  const running = member.run(new AbortController().signal);
  await member.propose(put('k', Buffer.from('1')));
  disk.failure = new Error('EIO');
  const write = member.propose(put('k', Buffer.from('2'))).catch((error: unknown) => error);
  await t.rejects(running, { message: 'EIO' });
  t.match(await write, { reason: 'Stopped' });
});

void t.test('users are made only when all members know of users', async (t) => {
  const disk = new FakeDisk();
  await foundMember(disk, IDENTITY, [FOUNDER, { ...FOUNDER, id: 2, peerUrls: ['https://old:2380'] }]);
  const nothing = (): void => undefined;
  const refuse = (): Promise<never> => Promise.reject(new Error('nobody is there'));
  const old = async () => ({ clusterId: 1, members: [], learners: [], knowsUsers: false });
  const answers = [old, refuse];
  const openLink = ({ url }: LinkTarget): Link => ({
    url,
    send: nothing,
    keepOpen: nothing,
    close: nothing,
    sendSnapshot: refuse,
    askLeader: refuse,
    askInfo: async () => (answers.shift() ?? refuse)(),
  });
  const member = new Member(await openMember(disk, IDENTITY), { ...OPTIONS, openLink });
  const stop = new AbortController();
  const running = member.run(stop.signal);
  const auth = { roleAdd: { name: 'r' } };
  await t.rejects(member.propose({ auth }), { message: 'etcdserver: not capable' });
  await t.rejects(member.propose({ auth }), { message: 'etcdserver: unhealthy cluster' });
  stop.abort();
  await running;
});
