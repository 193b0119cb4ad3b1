import t, { type Test } from 'tap';
import { GrpcChannel } from '../../../src/wire/grpc/grpc-channel.ts';
import { KV } from '../../../src/store/etcd-api/kv.ts';
import { ELECTION, LOCK } from '../../../src/store/etcd-api/lock.ts';
import { startFakeEtcd } from '../../fake/etcd.ts';

const name = Buffer.from('job');
const value = Buffer.from('me');

async function open(t: Test) {
  const fake = await startFakeEtcd();
  const channel = new GrpcChannel({ url: fake.url });
  t.teardown(async () => {
    channel.close();
    await fake.close();
  });
  for (const id of [1n, 2n, 3n]) fake.backend.state.leases.grant(id, 60);
  return { fake, channel };
}

void t.test('a lock goes from one to the next, in the order in which they came', async (t) => {
  const { fake, channel } = await open(t);
  const order: string[] = [];
  const first = await channel.unary(LOCK.lock, { name, lease: 1n });
  t.equal(first.key.toString(), 'job/1');
  t.equal((await channel.unary(LOCK.lock, { name, lease: 1n })).key.toString(), 'job/1', 'again by its holder');
  const second = channel.unary(LOCK.lock, { name, lease: 2n }).then(() => order.push('second'));
  // Who gives up leaves no gap in which everybody waits.
  const leaves = channel.unary(LOCK.lock, { name, lease: 3n }, { timeoutMs: 300 });
  await t.rejects(leaves, { message: 'context deadline exceeded' });
  const { count } = await channel.unary(KV.range, { key: Buffer.from('job/3') });
  t.equal(count, 0);
  t.strictSame(order, []);
  await channel.unary(LOCK.unlock, { key: first.key });
  await second;
  fake.backend.expireLease(2n);
  t.ok((await channel.unary(LOCK.lock, { name })).key.length > 5, 'with a lease of its own');
});

void t.test('an election has one leader, whose words all can read', async (t) => {
  const { channel } = await open(t);
  await t.rejects(channel.unary(ELECTION.leader, { name }), { message: 'election: no leader' });
  const { leader } = await channel.unary(ELECTION.campaign, { name, lease: 1n, value });
  const observed: string[] = [];
  const stop = new AbortController();
  const watching = (async () => {
    for await (const { kv } of channel.serverStream(ELECTION.observe, { name }, { signal: stop.signal }))
      observed.push(String(kv?.value));
  })().catch(() => undefined);
  const next = channel.unary(ELECTION.campaign, { name, lease: 2n, value: Buffer.from('you') });
  t.match((await channel.unary(ELECTION.leader, { name })).kv, { value, lease: 1n });
  await channel.unary(ELECTION.proclaim, { leader, value: Buffer.from('still me') });
  t.equal(String((await channel.unary(ELECTION.leader, { name })).kv?.value), 'still me');
  await channel.unary(ELECTION.resign, { leader });
  t.match((await next).leader, { lease: 2n });
  await t.rejects(channel.unary(ELECTION.proclaim, { leader, value }), { message: 'election: not leader' });
  await t.rejects(channel.unary(ELECTION.resign, {}), { message: '"leader" field must be provided' });
  while (observed.at(-1) !== 'you') await new Promise((resolve) => setTimeout(resolve, 10));
  t.equal(observed[0], 'me');
  stop.abort();
  await watching;
});
