import { connect as connectHttp2, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { reasonOfCode, StatusError } from '../api/status.ts';
import type { ClientIdentity } from './credentials.ts';
import { checkApiServer } from './server-identity.ts';

/** How long a server may be silent. */
export interface ConnectionLimits {
  /** For TCP, which the server's kernel answers however busy it is; for TLS again unless `tlsTimeoutMs` is set. */
  readonly connectTimeoutMs: number;
  readonly tlsTimeoutMs?: number;
  /** Silence, while requests are open, after which the server is asked for a sign of life. */
  readonly pingEveryMs: number;
  /** How long that sign may take before the connection is dead. Both together bound how late a pulled plug is noticed. */
  readonly pingTimeoutMs: number;
  /** Time that handshakes and signs of life get on top of their limits now, for servers that have proved slow. */
  readonly patienceMs?: () => number;
}

/** A connection was ended because its server gave no sign of life in time. */
export class SilenceError extends Error {}

/** A request as it is sent. */
export interface HttpRequest {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  /** A watch, which holds its stream for minutes. */
  readonly isLasting?: boolean;
}

/** The head of an answer; its body comes as it is read. */
export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | number | undefined>>;
  /** To be read to its end or destroyed. */
  readonly body: AsyncIterable<Uint8Array> & { destroy(): unknown };
  /** Reads the whole body. @throws StatusError when it is larger, RequestLostError when it was cut off */
  readonly text: (bytesMax: number) => Promise<string>;
}

/** A request that got no answer. `isUnprocessed`: the server has certainly not acted on it. */
export class RequestLostError extends Error {
  override readonly name = 'RequestLostError';
  readonly isUnprocessed: boolean;

  constructor(message: string, isUnprocessed: boolean, options?: ErrorOptions) {
    super(message, options);
    this.isUnprocessed = isUnprocessed;
  }
}

/** Bytes that the server may send ahead of the reader, per stream. Bounds the memory of a slow reader. */
const WINDOW_BYTES = 256 * 1024;
/** The same for the connection as a whole. */
const CONNECTION_WINDOW_BYTES = 1024 * 1024;
/** The board's own server is asked this many times less often, and has as much longer: no plug is between it and this process. */
const LOOPBACK_FACTOR = 5;
/** How long the open requests may go on after the server's GOAWAY. */
const DRAIN_MAX_MS = 10_000;

/** The share of a connection's streams that watches may hold. */
const LASTING_SHARE = 0.8;

/** One HTTP/2 connection to one API server. */
export class Http2Connection {
  readonly server: string;
  /** Settles when the connection has ended, for whatever reason. */
  readonly ended: Promise<void>;
  readonly #session: ClientHttp2Session;
  readonly #socket: TLSSocket;
  readonly #limits: ConnectionLimits;
  #isRetired = false;
  #openStreams = 0;
  #lastingStreams = 0;
  /** The server's limit; until it has told, the least that RFC 9113 section 6.5.2 advises. */
  #streamsMax = 100;
  /** Since when no request is open. */
  #quietSinceMs = performance.now();
  /** Streams above this were not processed, says the server's GOAWAY. */
  #lastStreamId = Infinity;
  #pingTimer: NodeJS.Timeout | undefined;
  #deadTimer: NodeJS.Timeout | undefined;
  #drainTimer: NodeJS.Timeout | undefined;
  #error: Error | undefined;

  private constructor(server: string, socket: TLSSocket, limits: ConnectionLimits) {
    this.server = server;
    this.#socket = socket;
    this.#limits = limits;
    this.#session = connectHttp2(server, {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: WINDOW_BYTES },
    });
    this.#session.once('connect', () => {
      if (!this.#session.destroyed) this.#session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    });
    this.#session.on('error', (error) => (this.#error ??= error));
    this.#session.on(
      'remoteSettings',
      ({ maxConcurrentStreams = Infinity }) => (this.#streamsMax = maxConcurrentStreams),
    );
    this.#session.on('goaway', (_code, lastStreamId) => {
      this.#isRetired = true;
      this.#lastStreamId = lastStreamId;
      // Node pings no session that is closing, so nobody would notice a plug that is pulled now.
      this.#drainTimer = setTimeout(() => this.destroy(), DRAIN_MAX_MS).unref();
    });
    const ended = Promise.withResolvers<void>();
    this.ended = ended.promise;
    this.#session.on('close', () => {
      clearInterval(this.#pingTimer);
      clearTimeout(this.#deadTimer);
      clearTimeout(this.#drainTimer);
      ended.resolve();
    });
    this.#session.unref();
  }

  /** Settles when TLS stands. @throws Error saying why not */
  static async open(server: string, identity: ClientIdentity, limits: ConnectionLimits): Promise<Http2Connection> {
    const { hostname, port } = new URL(server);
    const { ca, cert, key, serverName, insecureSkipVerify = false } = identity;
    const socket = connectTls({
      host: hostname.replace(/^\[|\]$/g, ''),
      port: port === '' ? 443 : Number(port),
      ALPNProtocols: ['h2'],
      minVersion: 'TLSv1.2',
      rejectUnauthorized: !insecureSkipVerify,
      checkServerIdentity: checkApiServer,
      ...(ca === undefined ? {} : { ca }),
      ...(cert === undefined ? {} : { cert }),
      ...(key === undefined ? {} : { key }),
      ...(serverName === undefined ? {} : { servername: serverName }),
    });
    socket.setNoDelay(true);
    await new Promise<void>((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined;
      const limit = (ms: number): void => {
        clearTimeout(timer);
        // What has come meanwhile is read first: this process may have had no processor time.
        const check = (): void => {
          if (timer === mine) socket.destroy(new Error(`no connection within ${ms} ms`));
        };
        const mine = setTimeout(() => setImmediate(check), ms);
        timer = mine;
      };
      const end = (): void => {
        clearTimeout(timer);
        timer = undefined;
      };
      limit(limits.connectTimeoutMs);
      socket.once('connect', () =>
        limit((limits.tlsTimeoutMs ?? limits.connectTimeoutMs) + (limits.patienceMs?.() ?? 0)),
      );
      socket.once('secureConnect', () => {
        end();
        socket.off('error', reject);
        resolve();
      });
      socket.once('error', (error) => {
        end();
        reject(error);
      });
      socket.once('close', () => reject(new Error('the server closed the connection')));
    });
    if (socket.alpnProtocol !== 'h2') {
      socket.destroy();
      throw new Error('the server does not speak HTTP/2');
    }
    return new Http2Connection(server, socket, limits);
  }

  /** Whether new requests may be sent. */
  get isUsable(): boolean {
    return !this.#isRetired && !this.#session.closed && !this.#session.destroyed;
  }

  /** Whether watches hold so many streams that other requests would have to wait behind them. */
  get isCrowded(): boolean {
    return this.#lastingStreams >= Math.max(1, this.#streamsMax * LASTING_SHARE);
  }

  /** Whether the server said goodbye. */
  get isGoingAway(): boolean {
    return this.#lastStreamId !== Infinity;
  }

  /** Why the connection ended, if it broke. */
  get fault(): Error | undefined {
    return this.#error;
  }

  /** How long no request was open, and so nobody has asked the server for a sign of life. */
  get quietMs(): number {
    return this.#openStreams > 0 ? 0 : performance.now() - this.#quietSinceMs;
  }

  /** Asks the server for a sign of life; without one in time the connection is ended. */
  async probe(
    limitMs = this.#limits.connectTimeoutMs * this.#factor + (this.#limits.patienceMs?.() ?? 0),
  ): Promise<void> {
    const { promise: isAnswered, resolve } = Promise.withResolvers<boolean>();
    // An answer that has come meanwhile is read first: this process may have had no processor time.
    const timer = setTimeout(() => setImmediate(() => resolve(false)), limitMs);
    if (!this.isUsable || !this.#session.ping(() => resolve(true))) resolve(true);
    if (!(await isAnswered)) this.destroy(new SilenceError('no sign of life from an idle connection'));
    clearTimeout(timer);
  }

  /** Takes no new requests; closes when the open ones have ended. */
  retire(): void {
    this.#isRetired = true;
    if (this.#openStreams === 0 && !this.#session.destroyed) this.#session.close();
  }

  /** Ends the connection and all its requests. */
  destroy(error?: Error): void {
    this.#isRetired = true;
    this.#error ??= error;
    this.#session.destroy(error);
    this.#socket.destroy();
  }

  /** Settles when the head of the answer is in. @throws RequestLostError, or the signal's reason */
  async request(request: HttpRequest, signal: AbortSignal): Promise<HttpAnswer> {
    signal.throwIfAborted();
    if (!this.isUsable) throw new RequestLostError(`the connection to ${this.server} is closed`, true);
    const { method, path, headers, body } = request;
    const stream = this.#session.request(
      { ':method': method, ':path': path, ...headers },
      { endStream: body === undefined },
    );
    this.#opened();
    if (request.isLasting === true) {
      this.#lastingStreams += 1;
      stream.once('close', () => (this.#lastingStreams -= 1));
    }
    const onAbort = (): void => stream.close(constants.NGHTTP2_CANCEL);
    signal.addEventListener('abort', onAbort, { once: true });
    if (body !== undefined) stream.end(body);
    return new Promise<HttpAnswer>((resolve, reject) => {
      let isAnswered = false;
      stream.once('response', (answer) => {
        isAnswered = true;
        const text = async (bytesMax: number): Promise<string> => readText(stream, bytesMax);
        resolve({ status: answer[':status'] ?? 0, headers: answer, body: stream, text });
      });
      stream.on('error', (error) => reject(this.#lost(stream, error)));
      stream.once('close', () => {
        signal.removeEventListener('abort', onAbort);
        this.#closed();
        if (!isAnswered) reject(signal.aborted ? (signal.reason as Error) : this.#lost(stream));
      });
    });
  }

  #lost(stream: ClientHttp2Stream, error?: Error): RequestLostError {
    const isUnprocessed =
      stream.id === undefined || stream.id > this.#lastStreamId || stream.rstCode === constants.NGHTTP2_REFUSED_STREAM;
    const cause = this.#error ?? error;
    const why = cause === undefined ? 'the server ended the request' : cause.message;
    return new RequestLostError(`no answer from ${this.server}: ${why}`, isUnprocessed, { cause });
  }

  get #factor(): number {
    return this.#socket.remoteAddress === '127.0.0.1' ? LOOPBACK_FACTOR : 1;
  }

  #opened(): void {
    this.#openStreams += 1;
    if (this.#openStreams > 1) return;
    this.#session.ref();
    this.#watchOver();
  }

  #closed(): void {
    this.#openStreams -= 1;
    if (this.#openStreams > 0) return;
    this.#quietSinceMs = performance.now();
    clearInterval(this.#pingTimer);
    if (this.#session.destroyed) return;
    this.#session.unref();
    if (this.#isRetired) this.#session.close();
  }

  /** Pings while nothing comes in, and ends the connection when the answer stays out. */
  #watchOver(): void {
    const factor = this.#factor;
    const pingEveryMs = this.#limits.pingEveryMs * factor;
    let bytesSeen = this.#socket.bytesRead;
    let isAsked = false;
    clearInterval(this.#pingTimer);
    this.#pingTimer = setInterval(() => {
      const bytes = this.#socket.bytesRead;
      const isQuiet = bytes === bytesSeen;
      bytesSeen = bytes;
      if (!isQuiet || isAsked || this.#session.closed || this.#session.destroyed) return;
      isAsked = true;
      const pingTimeoutMs = this.#limits.pingTimeoutMs * factor + (this.#limits.patienceMs?.() ?? 0);
      const check = (): void => {
        if (isAsked) this.destroy(new SilenceError(`no sign of life within ${pingTimeoutMs} ms`));
      };
      // What has come meanwhile is read first: this process may have had no processor time.
      this.#deadTimer = setTimeout(() => setImmediate(check), pingTimeoutMs);
      const accepted = this.#session.ping((error) => {
        clearTimeout(this.#deadTimer);
        isAsked = false;
        if (error !== null && !this.#session.closed && !this.#session.destroyed) this.destroy(error);
      });
      if (accepted) return;
      clearTimeout(this.#deadTimer);
      isAsked = false;
    }, pingEveryMs);
    this.#pingTimer.unref();
  }
}

/** By events: an iterator over the stream costs as much as the request itself. */
async function readText(stream: ClientHttp2Stream, bytesMax: number): Promise<string> {
  return new Promise<string>((resolve, reject) => {
    const chunks: Buffer[] = [];
    let size = 0;
    stream.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      size += chunk.length;
      if (size <= bytesMax) return;
      reject(new StatusError(reasonOfCode(413), `the answer is larger than ${bytesMax} bytes: ask for pages`));
      stream.destroy();
    });
    const finish = (): void => {
      // A reset looks like an end.
      const isWhole = stream.readableEnded && stream.rstCode === constants.NGHTTP2_NO_ERROR && !stream.aborted;
      if (isWhole) resolve(Buffer.concat(chunks, size).toString('utf8'));
      else reject(new RequestLostError('the answer was cut off', false));
    };
    if (stream.destroyed) finish();
    else stream.once('close', finish);
  });
}
