import t from 'tap';
import { GrpcChannel } from '../../../src/wire/grpc/grpc-channel.ts';
import { LEASE } from '../../../src/store/etcd-api/lease.ts';
import { startFakeEtcd } from '../../fake/etcd.ts';
import { Empty } from '../../empty.ts';

// A member that lagged a little said of a lease that had just been granted through another that there is none.
void t.test('timeToLive answers from a state that holds what the leader knew', async (t) => {
  const fake = await startFakeEtcd();
  const channel = new GrpcChannel({ url: fake.url });
  t.teardown(async () => {
    channel.close();
    await fake.close();
  });
  fake.backend.leaseRemainingMs = async () => 3000;
  fake.backend.readBarrier = async () => void fake.backend.state.apply({ leaseGrant: { id: 7n, ttl: 5 } });
  t.match(await channel.unary(LEASE.timeToLive, { id: 7n, keys: true }), {
    id: 7n,
    ttl: 3,
    grantedTtl: 5,
    keys: Empty,
  });
});
