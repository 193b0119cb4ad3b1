import type { Entry } from '../../raft/entry.ts';
import { MEMBER } from '../auth/auth-change.ts';
import { command } from '../command.ts';
import type { Change } from '../command.ts';
import { COMPARE_RESULT, COMPARE_TARGET } from '../etcd-api/kv.ts';
import { keyBytes, keyOf } from '../mvcc/key-history.ts';
import type { MvccStore } from '../mvcc/mvcc-store.ts';
import { valueBytes } from '../mvcc/value-heap.ts';

/**
 * Renewals that may be acknowledged beyond Raft's commit index, and so the revisions that a power cut can take along. No
 * release may skip fewer revisions than another acknowledges early.
 */
export const UNFLUSHED_MAX = 500;
/** The key that is written to skip revisions. */
export const FILLER_KEY = 'bramble/skipped-revisions';

const LEASES = { key: '/registry/leases/', end: '/registry/leases0' };
const LEASE_BYTES_MAX = 8192;
/** The time of the renewal, and that of its entry in managedFields. */
const TIMES = /"(?:renewTime|time)":"[^"]*"/g;

/** Whether a change replaces the present version of a Kubernetes Lease by one that differs in its times alone. */
export function isRenewal(store: MvccStore, { txn }: Change): boolean {
  const put = txn?.success.length === 1 ? txn.success[0]?.requestPut : undefined;
  if (txn === undefined || put === undefined || put.value.length > LEASE_BYTES_MAX) return false;
  const key = keyOf(put.key);
  const before = key.startsWith(LEASES.key) ? store.get(key) : undefined;
  if (before?.lease !== 0n || put.lease !== 0n || put.ignoreValue) return false;
  // The comparison makes sure that the value which we look at now is the one that will be replaced.
  const isGuarded = txn.compare.some(
    (one) =>
      one.key.equals(put.key) &&
      one.rangeEnd.length === 0 &&
      one.target === COMPARE_TARGET.mod &&
      one.result === COMPARE_RESULT.equal &&
      one.modRevision === before.main,
  );
  if (!isGuarded || txn.failure.some(({ requestRange }) => requestRange === undefined)) return false;
  return withoutTimes(valueBytes(before.value)) === withoutTimes(put.value);
}

/** Whether the member that proposed an entry found it to be a renewal. */
export function isRenewalEntry({ type, data }: Entry): boolean {
  // The mark is a command's last field, so most entries are told apart without being decoded.
  return type === 'EntryNormal' && data.at(-1) === 1 && command.decode(data).isRenewal;
}

/**
 * The first entries of a leader that may lack acknowledged renewals. They skip every revision that those can have had, then
 * write each Lease anew: caches that saw a lost renewal get the surviving value, and whoever waits for a Lease to stay
 * unchanged begins again. They are plain puts, which every release applies alike.
 */
export function recoveryCommands(store: MvccStore, session: number): Buffer[] {
  const writes = Array.from({ length: UNFLUSHED_MAX }, (): [string, Buffer] => [FILLER_KEY, Buffer.alloc(0)]);
  store.visit(LEASES, 0, ({ history, value }) => writes.push([history.key, withNextTransition(valueBytes(value))]));
  return writes.map(([key, value], i) => {
    const put = {
      key: keyBytes(key),
      value,
      lease: 0n,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: key !== FILLER_KEY,
    };
    return command.encode({ put, caller: MEMBER, session, id: i + 1 });
  });
}

function withoutTimes(value: Buffer): string {
  return value.toString('latin1').replaceAll(TIMES, '');
}

/** client-go's candidates go by the content of a Lease, not by its version. Other forms than JSON stay as they are. */
function withNextTransition(value: Buffer): Buffer {
  const text = value.toString('latin1');
  if (!text.startsWith('{')) return value;
  const next = text.replace(/(?<="leaseTransitions":)\d{1,9}(?=[,}])/, (count) => String(Number(count) + 1));
  return Buffer.from(next, 'latin1');
}
