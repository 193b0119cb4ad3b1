import { StatusError } from '../api/status.ts';
import { unlessAborted } from '../process/until-aborted.ts';
import type { ApiClient } from './api-client.ts';

/** Says whether a leader may write now. It is open while the lease is known to be the leader's. */
export class LeadGate {
  /** Aborted when the gate closes. */
  #term = new AbortController();
  #opened = Promise.withResolvers<void>();
  #isOver = false;

  get isOpen(): boolean {
    return !this.#term.signal.aborted;
  }

  open(): void {
    if (!this.isOpen) this.#term = new AbortController();
    this.#opened.resolve();
  }

  close(): void {
    if (!this.isOpen) return;
    this.#opened = Promise.withResolvers<void>();
    this.#term.abort();
  }

  /** The lead is over: writes that wait, and all later ones, fail. */
  end(): void {
    this.open();
    this.#isOver = true;
  }

  /** Runs a write once the gate is open. @throws StatusError Timeout when the gate closes while the write is under way */
  async pass<T>(write: (signal: AbortSignal) => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    while (!this.isOpen)
      await (signal === undefined ? this.#opened.promise : unlessAborted(this.#opened.promise, signal));
    signal?.throwIfAborted();
    if (this.#isOver) throw new StatusError('ServiceUnavailable', 'this process leads no longer');
    const term = this.#term.signal;
    try {
      return await write(signal === undefined ? term : AbortSignal.any([signal, term]));
    } catch (error) {
      if (!term.aborted || signal?.aborted === true) throw error;
      throw new StatusError('Timeout', 'the lease ran out during a write; it may have taken effect', { cause: error });
    }
  }
}

/** `client` with its writes behind the gate. Reads and watches go on, so that a leader that is late keeps its caches. */
export function leadingClient(client: ApiClient, gate: LeadGate): ApiClient {
  return {
    get: async (...args) => client.get(...args),
    list: async (...args) => client.list(...args),
    watch: (...args) => client.watch(...args),
    create: async (resource, object, options) =>
      gate.pass(async (signal) => client.create(resource, object, { ...options, signal }), options?.signal),
    update: async (resource, object, options) =>
      gate.pass(async (signal) => client.update(resource, object, { ...options, signal }), options?.signal),
    patch: async (resource, key, patch, options) =>
      gate.pass(async (signal) => client.patch(resource, key, patch, { ...options, signal }), options?.signal),
    delete: async (resource, key, options) =>
      gate.pass(async (signal) => client.delete(resource, key, { ...options, signal }), options?.signal),
    request: async (method, path, body, given) =>
      method === 'GET'
        ? client.request(method, path, body, given)
        : gate.pass(async (signal) => client.request(method, path, body, signal), given),
  };
}
