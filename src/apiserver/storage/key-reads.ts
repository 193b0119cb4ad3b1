import { endOfTurn } from '../../process/end-of-turn.ts';
import { unlessAborted } from '../../process/until-aborted.ts';
import type { EtcdClient } from '../../store/client/etcd-client.ts';
import type { KeyValue } from '../../store/etcd-api/key-value.ts';
import { operation, rangeOf } from './etcd-request.ts';

/** A key as the store had it at `revision`. */
interface KeyRead {
  readonly found: KeyValue | undefined;
  readonly revision: number;
}

/** Far below etcd's 128 operations of a transaction: the answer may hold as many objects of a megabyte. */
const KEYS_MAX = 16;
/** A key as long as a path may be goes alone: with others it could pass the store's limit for a request, and fail them all. */
const SHARED_KEY_LENGTH_MAX = 1024;

/**
 * Linearizable reads of single keys. Those asked for in one turn of the event loop go to the store as one transaction, since a
 * call costs both sides far more than a key does.
 */
export class KeyReads {
  readonly #client: Pick<EtcdClient, 'range' | 'txn'>;
  /** Not sent yet, so that its answer is at least as new as each of its questions. */
  #open: { readonly keys: string[]; readonly answers: Promise<readonly KeyRead[]> } | undefined;

  constructor(client: Pick<EtcdClient, 'range' | 'txn'>) {
    this.#client = client;
  }

  /** @throws EtcdError, GrpcError, or the signal's reason */
  async read(key: string, signal: AbortSignal): Promise<KeyRead> {
    signal.throwIfAborted();
    if (key.length > SHARED_KEY_LENGTH_MAX) return this.#readOne(key, { signal });
    if (this.#open === undefined || this.#open.keys.length >= KEYS_MAX) {
      const keys: string[] = [];
      this.#open = { keys, answers: this.#readSoon(keys) };
    }
    const at = this.#open.keys.push(key) - 1;
    const answer = (await unlessAborted(this.#open.answers, signal))[at];
    if (answer === undefined) throw new Error(`the store's answer lacks "${key}"`);
    return answer;
  }

  async #readSoon(keys: readonly string[]): Promise<readonly KeyRead[]> {
    await endOfTurn();
    if (this.#open?.keys === keys) this.#open = undefined;
    if (keys.length === 1) return [await this.#readOne(keys[0] ?? '', {})];
    const success = keys.map((key) => operation({ requestRange: rangeOf(Buffer.from(key)) }));
    const { responses, header } = await this.#client.txn({ success });
    return responses.map(({ responseRange }) => ({ found: responseRange?.kvs[0], revision: header.revision }));
  }

  async #readOne(key: string, options: { readonly signal?: AbortSignal }): Promise<KeyRead> {
    const { kvs, header } = await this.#client.range({ key: Buffer.from(key), limit: 1 }, options);
    return { found: kvs[0], revision: header.revision };
  }
}
