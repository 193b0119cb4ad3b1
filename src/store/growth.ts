import type { Change } from './command.ts';
import type { PutRequest, RequestOp } from './etcd-api/kv.ts';
import { keyOf } from './mvcc/key-history.ts';
import type { MvccStore } from './mvcc/mvcc-store.ts';

/** Bytes that a value may gain in a full store: enough for a deletion timestamp, or a container's new status. */
const SLACK_BYTES = 4096;
/** Keys that may be made in a full store, if they are small: without them nobody would lead, or compact the history. */
const VITAL = /^(?:\/registry\/(?:master)?leases\/|compact_rev_key$)/;
/** Built-in roles and bindings are taken at any size: an API server is not ready until it has written those of its release. */
const BUILT_IN_ROLE =
  /^\/registry\/(?:clusterrole(?:binding)?s|role(?:binding)?s\/kube-(?:system|public))\/(?:bramble|system):/;

/** Whether a change adds a key or makes a value much longer. A full store refuses these, and takes all others. */
export function isGrowth(store: MvccStore, { put, txn }: Change): boolean {
  const grows = ({ key, value }: PutRequest): boolean => {
    if (BUILT_IN_ROLE.test(keyOf(key))) return false;
    const before = store.get(keyOf(key))?.value.length;
    if (before === undefined && !VITAL.test(keyOf(key))) return true;
    return value.length > (before ?? 0) + SLACK_BYTES;
  };
  const anyGrows = (ops: readonly RequestOp[]): boolean =>
    ops.some(
      ({ requestPut, requestTxn }) =>
        (requestPut !== undefined && grows(requestPut)) ||
        (requestTxn !== undefined && anyGrows([...requestTxn.success, ...requestTxn.failure])),
    );
  return (put !== undefined && grows(put)) || (txn !== undefined && anyGrows([...txn.success, ...txn.failure]));
}
