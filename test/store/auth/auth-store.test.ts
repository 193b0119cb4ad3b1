import t from 'tap';
import { AuthStore } from '../../../src/store/auth/auth-store.ts';
import { MEMBER, type Caller } from '../../../src/store/auth/auth-change.ts';
import { KeySpans } from '../../../src/store/auth/key-spans.ts';
import { TokenTable } from '../../../src/store/auth/token-table.ts';
import { encodeCheckpoint, restoreCheckpoint } from '../../../src/store/checkpoint.ts';
import { PERMISSION } from '../../../src/store/etcd-api/auth.ts';
import { StateMachine } from '../../../src/store/state-machine.ts';
import { Empty } from '../../empty.ts';

const PLAIN = { prevKv: false, ignoreValue: false, ignoreLease: false };

// What users see of it is in test/cli/twin/etcdctl.test.ts.

const user = (name: string) => ({ userAdd: { name, password: '', hashedPassword: 'aGFzaA==', options: undefined } });
const grant = (name: string, permType: number, key: string, rangeEnd = '') => ({
  roleGrantPermission: { name, perm: { permType, key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd) } },
});

/** `ann` may read a to c and write b; rights are asked for. */
function filled(store = new AuthStore()) {
  for (const change of [
    user('root'),
    user('ann'),
    { roleAdd: { name: 'low' } },
    { roleAdd: { name: 'high' } },
    grant('low', PERMISSION.read, 'a', 'b'),
    grant('high', PERMISSION.readWrite, 'b'),
    grant('high', PERMISSION.read, 'b', 'd'),
    { userGrantRole: { user: 'ann', role: 'low' } },
    { userGrantRole: { user: 'ann', role: 'high' } },
    { userGrantRole: { user: 'root', role: 'root' } },
    { isEnabled: true },
  ])
    store.change(change);
  return store;
}

void t.test('a range may reach over what several roles allow, but over no gap', async (t) => {
  const store = filled();
  t.ok(store.allows('ann', 'read', { key: 'a', end: 'd' }));
  t.notOk(store.allows('ann', 'read', { key: 'a', end: 'd0' }));
  t.notOk(store.allows('ann', 'read', { key: 'a', end: null }));
  t.ok(store.allows('ann', 'write', { key: 'b' }));
  t.notOk(store.allows('ann', 'write', { key: 'b', end: 'c' }));
  t.ok(store.allows('root', 'write', { key: '', end: null }));
  store.change({ userRevokeRole: { name: 'ann', role: 'low' } });
  t.notOk(store.allows('ann', 'read', { key: 'a' }), 'at once');
  const withGap = new KeySpans([
    { key: 'a', end: 'b' },
    { key: 'c', end: null },
  ]);
  t.notOk(withGap.covers({ key: 'a', end: 'z' }));
  t.ok(withGap.covers({ key: 'd', end: null }));
});

void t.test('a checkpoint holds users, and one of release 0.1.0 none', async (t) => {
  const state = new StateMachine();
  filled(state.auth);
  const copy = new StateMachine();
  restoreCheckpoint(copy, encodeCheckpoint(state));
  t.strictSame(copy.auth.store(), state.auth.store());
  t.ok(copy.auth.allows('ann', 'read', { key: 'c' }));
  copy.auth.restore(undefined);
  t.match(copy.auth, { isEnabled: false, isBlank: true });
});

void t.test('a change is judged when it is applied, by the rights of then', async (t) => {
  const state = new StateMachine();
  filled(state.auth);
  const caller = { user: 'ann', authRevision: state.auth.revision, isMember: false };
  const put = (key: string, by?: Caller) =>
    state.apply({ put: { key: Buffer.from(key), value: Buffer.from('1'), lease: 0n, ...PLAIN }, caller: by });
  t.equal(put('b', caller).error, undefined);
  t.match(put('a', caller).error, { reason: 'PermissionDenied' });
  t.match(put('b').error, { reason: 'UserEmpty' });
  state.apply({ leaseGrant: { id: 7n, ttl: 5 } });
  t.match(state.apply({ leaseRevoke: { id: 7n }, caller: MEMBER }), Empty, 'its time is over');
  state.auth.change({ userRevokeRole: { name: 'ann', role: 'high' } });
  t.match(put('b', caller).error, { reason: 'AuthOldRevision' });
});

void t.test('a token is good for five minutes after its last use, and ends with a new password', async (t) => {
  const tokens = new TokenTable();
  tokens.changed({ token: { user: 'ann', token: 'x' } }, 0);
  t.equal(tokens.use('x', 299_000), 'ann');
  t.equal(tokens.use('x', 598_000), 'ann');
  t.equal(tokens.use('x', 900_000), undefined);
  tokens.changed({ token: { user: 'ann', token: 'y' } }, 900_000);
  tokens.changed({ userChangePassword: { name: 'ann', password: '', hashedPassword: '' } }, 900_000);
  t.equal(tokens.use('y', 900_000), undefined);
});
