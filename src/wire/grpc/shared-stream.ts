import type { ClientHttp2Session } from 'node:http2';
import { type CallOptions, GrpcClientCall } from './grpc-client-call.ts';
import { grpcCodeOf, GrpcError } from './grpc-error.ts';
import { encodeFrame } from './grpc-frame.ts';
import { SHARED_CALLS } from './shared-calls.ts';

/** Settles a call. */
type End = (error: unknown, body?: Buffer) => void;

/** The client's end of shared-calls.ts, for the life of one connection. With another maker's server it never opens. */
export class SharedStream {
  readonly #call: GrpcClientCall;
  readonly #waiting = new Map<number, End>();
  #lastId = 0;
  #isOpen = false;

  constructor(session: ClientHttp2Session, messageBytesMax: number) {
    const listener = { onMessage: (bytes: Buffer) => this.#onAnswer(bytes), onEnd: () => this.#onEnd() };
    this.#call = new GrpcClientCall(session, SHARED_CALLS.path, {}, listener, messageBytesMax);
    // A server that stops waits for its streams.
    session.once('goaway', () => this.#call.stream.end());
  }

  /** Whether the server has said that it takes calls here, and still does. */
  get isOpen(): boolean {
    return this.#isOpen && this.#call.stream.writable;
  }

  /** Gives the encoded answer. Only while it is open. @throws GrpcError, or the signal's reason */
  async call(path: string, body: Buffer, { signal, timeoutMs }: CallOptions): Promise<Buffer> {
    signal?.throwIfAborted();
    const id = (this.#lastId += 1);
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
    const onAbort = (): void => end(signal?.reason);
    const onLate = (): void => end(new GrpcError('DEADLINE_EXCEEDED', 'context deadline exceeded'));
    const timer = timeoutMs === undefined ? undefined : setTimeout(onLate, timeoutMs);
    const end: End = (error, answer) => {
      this.#waiting.delete(id);
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      if (answer === undefined) reject(error);
      else resolve(answer);
    };
    signal?.addEventListener('abort', onAbort);
    this.#waiting.set(id, end);
    this.#call.stream.write(encodeFrame(SHARED_CALLS.request, { id, path, body }));
    return promise;
  }

  #onAnswer(bytes: Buffer): void {
    const { id, code, message, body } = SHARED_CALLS.response.decode(bytes);
    this.#isOpen = true;
    if (code === 0) this.#waiting.get(id)?.(undefined, body);
    else this.#waiting.get(id)?.(new GrpcError(grpcCodeOf(code), message));
  }

  #onEnd(): void {
    this.#isOpen = false;
    this.#call.stream.end();
    for (const end of this.#waiting.values())
      end(new GrpcError('UNAVAILABLE', 'error reading from server: connection lost'));
  }
}
