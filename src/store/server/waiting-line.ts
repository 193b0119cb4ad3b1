import type { ServerCall } from '../../wire/grpc/grpc-server-call.ts';
import type { Backend } from '../backend.ts';
import { COMPARE_RESULT, COMPARE_TARGET, SORT_ORDER, SORT_TARGET } from '../etcd-api/kv.ts';
import type { RangeRequest, RequestOp, TxnResponse } from '../etcd-api/kv.ts';
import type { KeyValue } from '../etcd-api/key-value.ts';
import { queryRange } from '../mvcc/range-query.ts';
import { callerOf, letRead } from './caller-of.ts';
import { randomLeaseId } from './lease-service.ts';

/** A lease that a client does not bring along lives as long as one of etcd's sessions. */
const LEASE_SECONDS = 60;
const NO_BYTES = Buffer.alloc(0);

/** A place in a line. */
export interface Place {
  readonly key: Buffer;
  /** Revision at which the key was created: the lowest is first. */
  readonly revision: number;
  readonly lease: bigint;
  /** What the key holds, if it was there before. */
  readonly known: KeyValue | undefined;
}

/**
 * Those who wait for a lock or an election: one key each below its name, in the order of their creation, as the clients
 * of etcd make them, so that both kinds stand in the same line.
 */
export class WaitingLine {
  readonly #backend: Backend;
  readonly #call: ServerCall;
  readonly #prefix: Buffer;

  constructor(backend: Backend, call: ServerCall, name: Buffer) {
    this.#backend = backend;
    this.#call = call;
    this.#prefix = Buffer.concat([name, Buffer.from('/')]);
  }

  /** Takes a place, or finds the one that the lease has. @throws EtcdError */
  async enter(wantedLease: bigint, value: Buffer): Promise<Place> {
    const lease = wantedLease === 0n ? await this.#newLease() : wantedLease;
    const key = Buffer.concat([this.#prefix, Buffer.from(BigInt.asUintN(64, lease).toString(16))]);
    const { header, succeeded, responses } = await this.change({ key, revision: 0 }, [putOp(key, value, lease)]);
    const known = responses[0]?.responseRange?.kvs[0];
    return { key, lease, known, revision: succeeded ? header.revision : (known?.createRevision ?? 0) };
  }

  /** Settles when nobody stands before this place. @throws GrpcError Cancelled when the client has gone */
  async untilFirst({ revision }: Place): Promise<void> {
    await this.#until(() => {
      const first = this.first();
      return first === undefined || first.createRevision >= revision;
    });
  }

  /** Settles when the first place, or its value, has changed since this revision. @throws GrpcError Cancelled */
  async untilChanged(revision: number): Promise<KeyValue> {
    let first: KeyValue | undefined;
    await this.#until(() => {
      first = this.first();
      return first !== undefined && first.modRevision !== revision;
    });
    if (first === undefined) throw new Error('nobody is first');
    return first;
  }

  /** Lets the caller read the line, as it is now. @throws EtcdError */
  async letRead(): Promise<void> {
    await this.#backend.readBarrier();
    await letRead(this.#backend, this.#call, this.#prefix, endOf(this.#prefix));
  }

  /** Who stands first, as this member knows. */
  first(): KeyValue | undefined {
    const range = { key: this.#prefix, rangeEnd: endOf(this.#prefix), sortTarget: SORT_TARGET.create };
    const request = { ...PLAIN_RANGE, ...range, sortOrder: SORT_ORDER.ascend, limit: 1 };
    return queryRange(this.#backend.state.store, request).kvs[0];
  }

  /** Does `ops` if the key was created at the revision (0: is not there), else reads it. @throws EtcdError */
  async change({ key, revision }: Pick<Place, 'key' | 'revision'>, ops: readonly RequestOp[]): Promise<TxnResponse> {
    const isAsKnown = {
      key,
      rangeEnd: NO_BYTES,
      result: COMPARE_RESULT.equal,
      target: COMPARE_TARGET.create,
      createRevision: revision,
      version: undefined,
      modRevision: undefined,
      value: undefined,
      lease: undefined,
    };
    const read = { ...NO_OP, requestRange: { ...PLAIN_RANGE, key } };
    const caller = await callerOf(this.#backend, this.#call);
    const txn = { compare: [isAsKnown], success: ops, failure: [read] };
    const applied = await this.#backend.propose({ txn, caller });
    if (applied.txn === undefined) throw new Error('a transaction was applied without an answer');
    return applied.txn;
  }

  async #newLease(): Promise<bigint> {
    const id = randomLeaseId();
    await this.#backend.propose({ leaseGrant: { id, ttl: LEASE_SECONDS } });
    return id;
  }

  async #until(holds: () => boolean): Promise<void> {
    const { signal } = this.#call;
    await new Promise<void>((resolve, reject) => {
      const look = (): void => {
        if (signal.aborted) reject(signal.reason as Error);
        else if (holds()) resolve();
        else return;
        unsubscribe();
        signal.removeEventListener('abort', look);
      };
      const unsubscribe = this.#backend.onProgress(look);
      signal.addEventListener('abort', look);
      look();
    });
  }
}

/** Writes a key. */
export function putOp(key: Buffer, value: Buffer, lease: bigint): RequestOp {
  return { ...NO_OP, requestPut: { key, value, lease, prevKv: false, ignoreValue: false, ignoreLease: false } };
}

/** Deletes a key. */
export function deleteOp(key: Buffer): RequestOp {
  return { ...NO_OP, requestDeleteRange: { key, rangeEnd: NO_BYTES, prevKv: false } };
}

const NO_OP: RequestOp = {
  requestRange: undefined,
  requestPut: undefined,
  requestDeleteRange: undefined,
  requestTxn: undefined,
};
const PLAIN_RANGE: RangeRequest = {
  key: NO_BYTES,
  rangeEnd: NO_BYTES,
  limit: 0,
  revision: 0,
  sortOrder: SORT_ORDER.none,
  sortTarget: SORT_TARGET.key,
  serializable: false,
  keysOnly: false,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};

/** The end of all keys that begin with the prefix, which ends in a slash. */
function endOf(prefix: Buffer): Buffer {
  const end = Buffer.from(prefix);
  end[end.length - 1] = '/'.charCodeAt(0) + 1;
  return end;
}
