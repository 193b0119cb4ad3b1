import { errorText } from '../../api/error-text.ts';
import { StatusError } from '../../api/status.ts';
import { endOfTurn } from '../../process/end-of-turn.ts';
import { EVENT_TYPE, type KeyValue } from '../../store/etcd-api/key-value.ts';
import type { RequestOp } from '../../store/etcd-api/kv.ts';
import type { EtcdClient } from '../../store/client/etcd-client.ts';
import type { EtcdWatch } from '../../store/client/etcd-watch.ts';
import { EMPTY_PUT, NOTHING, operation, rangeOf, revisionIs } from './etcd-request.ts';
import { KeyReads } from './key-reads.ts';
import { LeasePool } from './lease-pool.ts';
import { ProgressSupport } from './progress-support.ts';
import { storageError } from './storage-error.ts';
import { valueText } from './stored-value.ts';
import { type Fence, PLAIN, type ValueCodec } from './value-codec.ts';
import {
  prefixEnd,
  type ListPage,
  type ListRange,
  type PutRequest,
  type Storage,
  type StorageBatch,
  type StorageEvent,
  type StorageWatch,
  type StoredItem,
  type WriteResult,
} from './storage.ts';

/** Read by currentRevision(): any key does, for only the header is looked at. */
const REVISION_KEY = Buffer.from('/registry');
/** How often one write may find that the encryption keys have changed. */
const REFRESHES_MAX = 5;

/** Storage on any etcd v3, in kube-apiserver's request shapes. */
export class EtcdStorage implements Storage {
  readonly #client: EtcdClient;
  readonly #leases: LeasePool;
  readonly #reads: KeyReads;
  #revisionRead: Promise<number> | undefined;
  #nextRevisionRead: Promise<number> | undefined;
  readonly #progress: ProgressSupport;

  readonly #codec: ValueCodec;

  constructor(client: EtcdClient, codec: ValueCodec = PLAIN) {
    this.#client = client;
    this.#codec = codec;
    this.#leases = new LeasePool(client);
    this.#reads = new KeyReads(client);
    this.#progress = new ProgressSupport(client);
  }

  async get(key: string, signal: AbortSignal): Promise<{ item: StoredItem | null; revision: number }> {
    const { found, revision } = await this.#reads.read(key, signal).catch(storageError('read'));
    return { item: found === undefined ? null : await this.#item(found, signal), revision };
  }

  async list(prefix: string, range: ListRange, signal: AbortSignal): Promise<ListPage> {
    const request = {
      key: Buffer.from(range.startKey ?? prefix),
      rangeEnd: Buffer.from(prefixEnd(prefix)),
      ...(range.limit === undefined ? {} : { limit: range.limit }),
      ...(range.revision === undefined ? {} : { revision: range.revision }),
    };
    const { kvs, header, count } = await this.#client.range(request, { signal }).catch(storageError('read'));
    const items: StoredItem[] = [];
    for (const found of kvs) items.push(this.#knownItem(found) ?? (await this.#item(found, signal)));
    return { items, count, revision: range.revision ?? header.revision };
  }

  async currentRevision(signal: AbortSignal): Promise<number> {
    signal.throwIfAborted();
    // A read that is under way may have begun before a write that this caller knows of: all who come meanwhile share the next.
    if (this.#revisionRead === undefined) return this.#startRevisionRead();
    this.#nextRevisionRead ??= this.#revisionRead.then(
      () => this.#startRevisionRead(),
      () => this.#startRevisionRead(),
    );
    return this.#nextRevisionRead;
  }

  async put(
    { key, text, expectedRevision, ttlSeconds, lease: own = 0n }: PutRequest,
    signal: AbortSignal,
  ): Promise<WriteResult> {
    const lease = ttlSeconds === undefined ? own : await this.#leases.lease(ttlSeconds);
    const bytes = Buffer.from(key);
    for (let attempt = 1; ; attempt += 1) {
      const sealed = this.#codec.seal(key, Buffer.from(text));
      if (sealed !== undefined) {
        const { value, fence } = sealed;
        const put = operation({ requestPut: { ...EMPTY_PUT, key: bytes, value, lease } });
        const result = await this.#ifUnchanged(bytes, expectedRevision, put, signal, fence);
        // The key is as expected, so it was the fence: the encryption keys have changed.
        const isFenced = !result.ok && fence !== undefined && (result.current?.revision ?? 0) === expectedRevision;
        if (!isFenced) return result;
      }
      if (attempt > REFRESHES_MAX) throw new StatusError('InternalError', 'the encryption keys change all the time');
      await this.#codec.refresh(signal);
    }
  }

  async delete(key: string, expectedRevision: number, signal: AbortSignal): Promise<WriteResult> {
    const bytes = Buffer.from(key);
    const removal = operation({ requestDeleteRange: { key: bytes, rangeEnd: NOTHING, prevKv: false } });
    return this.#ifUnchanged(bytes, expectedRevision, removal, signal);
  }

  /** The write, if the key's last change is `expectedRevision`; what stands there otherwise. */
  async #ifUnchanged(
    key: Buffer,
    expectedRevision: number,
    write: RequestOp,
    signal: AbortSignal,
    fence?: Fence,
  ): Promise<WriteResult> {
    const request = {
      compare: [
        revisionIs(key, expectedRevision),
        ...(fence === undefined ? [] : [revisionIs(Buffer.from(fence.key), fence.revision)]),
      ],
      success: [write],
      failure: [operation({ requestRange: rangeOf(key) })],
    };
    const { succeeded, header, responses } = await this.#client.txn(request, { signal }).catch(storageError('write'));
    await endOfTurn();
    if (succeeded) return { ok: true, revision: header.revision };
    const found = responses[0]?.responseRange?.kvs[0];
    return { ok: false, current: found === undefined ? null : await this.#item(found, signal) };
  }

  async watch(prefix: string, revision: number, signal: AbortSignal): Promise<StorageWatch> {
    const watch = await this.#client
      .watch(
        {
          key: Buffer.from(prefix),
          rangeEnd: Buffer.from(prefixEnd(prefix)),
          startRevision: revision + 1,
          // Progress is asked for where it is needed: a notice per kind every few seconds would be most of what a cluster at
          // rest does.
          progressNotify: false,
        },
        { signal },
      )
      .catch(storageError('read'));
    return {
      requestProgress: () => watch.requestProgress(),
      [Symbol.asyncIterator]: () => this.#batchesOf(watch, signal),
    };
  }

  hasProgress(signal: AbortSignal): Promise<boolean> {
    return this.#progress.isSupported(signal);
  }

  async #item(found: KeyValue, signal: AbortSignal): Promise<StoredItem> {
    const known = this.#knownItem(found);
    if (known !== undefined) return known;
    await this.#codec.refresh(signal);
    const item = this.#knownItem(found);
    if (item !== undefined) return item;
    throw unreadable(found.key.toString(), 'nobody has its key');
  }

  /** Undefined for a value that was encrypted with a key that is not known here yet. */
  #knownItem({ key, value, modRevision: revision }: KeyValue): StoredItem | undefined {
    const name = key.toString();
    const plain = this.#open(name, value);
    return plain === undefined ? undefined : { key: name, text: valueText(plain), revision };
  }

  #open(key: string, value: Buffer): Buffer | undefined {
    try {
      return this.#codec.open(key, value);
    } catch (error) {
      throw unreadable(key, errorText(error), error);
    }
  }

  async *#batchesOf(watch: EtcdWatch, signal: AbortSignal): AsyncGenerator<StorageBatch, void> {
    try {
      for await (const { revision, events } of watch) {
        const told: StorageEvent[] = [];
        for (const { type, kv } of events) {
          const isDelete = type === EVENT_TYPE.delete || kv === undefined;
          const key = kv?.key.toString() ?? '';
          const text = isDelete ? '' : (this.#knownItem(kv) ?? (await this.#item(kv, signal))).text;
          told.push({ type: isDelete ? 'delete' : 'put', key, text, revision: kv?.modRevision ?? revision });
        }
        yield { revision, events: told };
      }
    } catch (error) {
      storageError('read')(error);
    }
  }

  #startRevisionRead(): Promise<number> {
    this.#nextRevisionRead = undefined;
    const read = this.#client
      .range({ key: REVISION_KEY, limit: 1 })
      .catch(storageError('read'))
      .then(({ header }) => header.revision)
      .finally(() => {
        if (this.#revisionRead === read) this.#revisionRead = undefined;
      });
    this.#revisionRead = read;
    return read;
  }
}

/** One value that cannot be read is named: it may have to be removed from the store by hand. */
function unreadable(key: string, why: string, cause?: unknown): StatusError {
  const message = `Internal error occurred: unable to transform key "${key}": ${why}`;
  return new StatusError('InternalError', message, cause === undefined ? {} : { cause });
}
