import t from 'tap';
import { systemEnvironment } from '../../src/host/environment.ts';
import { EtcdError, isEtcdReason } from '../../src/store/etcd-api/etcd-error.ts';
import { Proposer } from '../../src/store/proposer.ts';
import type { RaftLoop } from '../../src/store/raft-loop.ts';
import { StateMachine } from '../../src/store/state-machine.ts';

/** A proposer of a member that leads term 5, and what it handed to Raft. */
function setup(softQuotaBytes = Infinity) {
  const state = new StateMachine();
  const taken: string[] = [];
  const raft = {
    isConfChangePending: false,
    proposeConfChange: () => {
      taken.push('change');
      return null;
    },
  };
  const loop = {
    isLeading: true,
    term: 5,
    raw: raft,
    schedule: () => undefined,
    propose: () => void taken.push('anywhere'),
    proposeAsLeader: () => void taken.push('here'),
  };
  const proposer = new Proposer({
    environment: systemEnvironment,
    memberId: 1,
    state,
    softQuotaBytes,
    loop: loop as unknown as RaftLoop,
    hasLeader: () => true,
    quotaBytes: 1 << 20,
    requestBytesMax: 1 << 20,
  });
  return { taken, raft, loop, proposer, state };
}

const CHANGE = { transition: 'auto', steps: [], context: Buffer.alloc(0) } as const;
const reasonOf = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: unknown) => error);

void t.test(
  'Proposer leaves with a slow disk what it has proposed as the leader, and proposes it to the next one',
  async (t) => {
    const { taken, loop, proposer } = setup();
    const revoked = reasonOf(proposer.propose({ leaseRevoke: { id: 7n } }));
    const nowMs = performance.now();
    proposer.tick(nowMs + 1500);
    proposer.tick(nowMs + 3000);
    t.same(taken, ['anywhere']);
    loop.isLeading = false;
    proposer.leaderChanged(nowMs + 3100);
    proposer.tick(nowMs + 4500);
    t.same(taken, ['anywhere', 'anywhere', 'anywhere'], 'on the way to another it may be lost');
    proposer.fail(new EtcdError('Stopped'));
    t.ok(isEtcdReason(await revoked, 'Stopped'));
  },
);

// A lease that had ended for the old leader was ended again through the new one, where it had been renewed.
void t.test('Proposer proposes as the leader to nobody else, however the leadership went', async (t) => {
  const { taken, loop, proposer } = setup();
  const revoke = reasonOf(proposer.proposeAsLeader({ leaseRevoke: { id: 7n } }));
  loop.term = 7; // another led term 6
  proposer.leaderChanged(1);
  t.ok(isEtcdReason(await revoke, 'LeaderChanged'));
  t.same(taken, ['here']);
  loop.isLeading = false;
  t.ok(isEtcdReason(await reasonOf(proposer.proposeAsLeader({ leaseRevoke: { id: 7n } })), 'NotLeader'));
});

void t.test('Proposer judges a change of the configuration when the one before it is applied, and again', async (t) => {
  const { taken, raft, proposer } = setup();
  raft.isConfChangePending = true;
  let judged = 0;
  const changed = reasonOf(
    proposer.proposeConfChange(() => {
      judged += 1;
      throw new EtcdError('MemberNotFound');
    }),
  );
  proposer.tick(1);
  t.equal(judged, 0, 'what is in the log may leave another configuration');
  raft.isConfChangePending = false;
  proposer.tick(2);
  t.ok(isEtcdReason(await changed, 'MemberNotFound'));
  t.same(taken, []);
});

void t.test('Proposer proposes a change of the configuration once, and never through another leader', async (t) => {
  const { taken, loop, proposer } = setup();
  const changed = reasonOf(proposer.proposeConfChange(() => CHANGE));
  proposer.tick(performance.now() + 3000);
  t.same(taken, ['change'], 'it stays in the log of a leader');
  loop.isLeading = false;
  proposer.leaderChanged(performance.now() + 3000);
  t.ok(isEtcdReason(await changed, 'LeaderChanged'), 'and may be applied yet');
  t.same(taken, ['change']);
});

void t.test('a store above its soft quota refuses growth alone, and raises no alarm', async (t) => {
  const { taken, proposer, state } = setup(1000);
  const put = (key: string, length: number) => ({
    put: {
      key: Buffer.from(key),
      value: Buffer.alloc(length),
      lease: 0n,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
    },
  });
  state.apply(put('there', 50_000));
  t.ok(isEtcdReason(await reasonOf(proposer.propose(put('new', 1))), 'NoSpace'));
  t.ok(isEtcdReason(await reasonOf(proposer.propose(put('there', 60_000))), 'NoSpace'));
  t.same(taken, [], 'neither they nor an alarm are proposed');
  const deleteRange = { key: Buffer.from('there'), rangeEnd: Buffer.alloc(0), prevKv: false };
  const changes = [put('there', 50_100), put('/registry/leases/a/b', 500), put('compact_rev_key', 5), { deleteRange }];
  const asked = changes.map(async (change) => reasonOf(proposer.propose(change)));
  t.equal(taken.length, changes.length);
  proposer.fail(new EtcdError('Stopped'));
  await Promise.all(asked);
});
