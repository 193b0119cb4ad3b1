import { errorText } from '../api/error-text.ts';
import { StatusError } from '../api/status.ts';
import { systemClock, type Clock } from '../process/clock.ts';
import { Hesitation } from '../process/hesitation.ts';
import { createLog, type Log } from '../process/log.ts';
import { unlessAborted } from '../process/until-aborted.ts';
import { probeTcp } from '../wire/tcp-probe.ts';
import { Credentials, type ClientConfig } from './credentials.ts';
import {
  Http2Connection,
  RequestLostError,
  SilenceError,
  type ConnectionLimits,
  type HttpAnswer,
  type HttpRequest,
} from './http2-connection.ts';
import { ServerPool } from './server-pool.ts';

/** Which servers, as whom, and within which limits. */
export interface TransportOptions {
  readonly config: ClientConfig;
  /** For the User-Agent: `bramble-kubelet`. */
  readonly userAgent: string;
  /** The API servers as they are now; asked when none answers, and every REFRESH_MS while in use. */
  readonly refreshServers?: () => Promise<readonly string[]>;
  /** One of them that is nearer than all others, a board's own: gone back to when it is ready again. */
  readonly nearest?: string;
  readonly limits?: Partial<ConnectionLimits>;
  /** Unary requests; watches have none. */
  readonly requestTimeoutMs?: number;
  readonly clock?: Clock;
  readonly log?: Log;
}

/** A request, to whichever server. */
export interface TransportRequest {
  readonly method: string;
  readonly path: string;
  readonly body?: string;
  readonly contentType?: string;
  readonly signal?: AbortSignal;
}

/** A whole answer. */
export interface UnaryAnswer {
  readonly status: number;
  readonly text: string;
}

const DEFAULT_LIMITS: ConnectionLimits = {
  connectTimeoutMs: 1000,
  tlsTimeoutMs: 5000,
  pingEveryMs: 1000,
  pingTimeoutMs: 1900,
};
/** Leaving a server that is only slow costs a handshake and all watches anew, which makes both sides slower still. */
const AFTER_FALSE_ALARM = { firstMs: 2000, maxMs: 16_000, calmMs: 120_000 } as const;
const REQUEST_TIMEOUT_MS = 30_000;
const REFRESH_MS = 30_000;
/** How long the nearest server may take to say that it is ready. */
const READY_MS = 2_000;
/** How long a connection may be unused before it is tried out first. */
const PROBE_AFTER_MS = 5000;
/** Answers and servers tried per request, before the caller decides. */
const TRIES_MAX = 8;
/** A Retry-After longer than this is the caller's to wait. */
const RETRY_AFTER_MAX_MS = 10_000;
/** A unary answer at most; lists are paged. */
const ANSWER_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Requests to whichever API server answers. A server that does not is left at once for the next. A request is sent again
 * only where that is safe: if it only reads, if the server has certainly not acted on it, or if the server itself said so
 * (429 and 503 with Retry-After, 401 after the credentials' renewal).
 */
export class Transport {
  readonly #options: TransportOptions;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #credentials: Credentials;
  readonly #pool: ServerPool;
  readonly #limits: ConnectionLimits;
  readonly #falseAlarms: Hesitation;
  readonly #closing = new AbortController();
  #connection: Http2Connection | undefined;
  /** The one in use, and retired ones whose watches go on. */
  readonly #open = new Set<Http2Connection>();
  #generation = 0;
  #connecting: Promise<Http2Connection> | undefined;
  #refreshedMs: number;
  #isReturning = false;

  constructor(options: TransportOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#log = options.log ?? createLog('client');
    this.#credentials = new Credentials(options.config, this.#clock, this.#log);
    this.#pool = new ServerPool(options.config.servers);
    this.#falseAlarms = new Hesitation(this.#clock, AFTER_FALSE_ALARM);
    this.#limits = { ...DEFAULT_LIMITS, patienceMs: () => this.#falseAlarms.ms, ...options.limits };
    this.#refreshedMs = this.#clock.monotonicMs();
  }

  /** The server in use, for logs and status pages. */
  get server(): string | undefined {
    return this.#connection?.server;
  }

  /** Sends a request and reads the whole answer. @throws StatusError ServiceUnavailable, Timeout */
  async unary(request: TransportRequest): Promise<UnaryAnswer> {
    request.signal?.throwIfAborted();
    // AbortSignal.any() would do the same at several times the cost, and there is one of these per request.
    const ended = new AbortController();
    const end = (): void => ended.abort();
    const timer = setTimeout(end, this.#options.requestTimeoutMs ?? REQUEST_TIMEOUT_MS);
    request.signal?.addEventListener('abort', end, { once: true });
    try {
      return await this.#send(request, ended.signal, async (answer) => ({
        status: answer.status,
        text: await answer.text(ANSWER_BYTES_MAX),
      }));
    } catch (error) {
      request.signal?.throwIfAborted();
      if (ended.signal.aborted)
        throw new StatusError('Timeout', `no answer in time to ${request.method} ${request.path}`, { cause: error });
      throw error;
    } finally {
      clearTimeout(timer);
      request.signal?.removeEventListener('abort', end);
    }
  }

  /** Sends a request and gives the answer as it comes, until the signal is aborted. @throws StatusError */
  async stream(request: TransportRequest & { readonly signal: AbortSignal }): Promise<HttpAnswer> {
    return this.#send({ ...request, isLasting: true }, request.signal, async (answer) => answer);
  }

  /** Ends the connection and all requests. */
  close(): void {
    this.#closing.abort();
    for (const connection of this.#open) connection.destroy();
  }

  async #send<T>(
    request: TransportRequest & Pick<HttpRequest, 'isLasting'>,
    signal: AbortSignal,
    finish: (answer: HttpAnswer) => Promise<T>,
  ): Promise<T> {
    const isRead = request.method === 'GET';
    for (let tries = 1; ; tries += 1) {
      const connection = await this.#connected(signal);
      try {
        const sent = { ...(await this.#withHeaders(request)), isLasting: request.isLasting === true };
        if (connection.isCrowded) {
          // Its watches go on there. This was no try.
          this.#left(connection, false);
          connection.retire();
          tries -= 1;
          continue;
        }
        const answer = await connection.request(sent, signal);
        const delayMs = this.#retryDelayMs(answer, connection, isRead, tries);
        if (delayMs === undefined) return await finish(answer);
        answer.body.destroy();
        await this.#clock.sleepMs(delayMs, signal);
      } catch (error) {
        signal.throwIfAborted();
        if (error instanceof StatusError) throw error;
        if (!connection.isUsable) this.#left(connection, !connection.isGoingAway);
        const isSafe = isRead || (error instanceof RequestLostError && error.isUnprocessed);
        if (isSafe && tries < TRIES_MAX) continue;
        const outcome = isSafe ? '' : '; it may have taken effect';
        const message = `${request.method} ${request.path}: ${errorText(error)}${outcome}`;
        throw new StatusError(isSafe ? 'ServiceUnavailable' : 'Timeout', message, { cause: error });
      }
    }
  }

  /** How long to wait before sending a request again that was answered; undefined: the answer is final. */
  #retryDelayMs(answer: HttpAnswer, connection: Http2Connection, isRead: boolean, tries: number): number | undefined {
    if (tries >= TRIES_MAX) return undefined;
    if (answer.status === 401 && tries === 1) {
      this.#credentials.expire();
      return 0;
    }
    if (answer.status !== 429 && answer.status !== 503) return undefined;
    const seconds = Number(answer.headers['retry-after']);
    if (Number.isFinite(seconds) && seconds >= 0) {
      const delayMs = Math.max(seconds * 1000, 100);
      return delayMs <= RETRY_AFTER_MAX_MS ? delayMs : undefined;
    }
    // A server that cannot serve (its store is away, it is starting) is left for one that can.
    if (answer.status !== 503 || !isRead || tries > this.#pool.order(0).length) return undefined;
    this.#left(connection, true);
    connection.retire();
    return 0;
  }

  async #withHeaders({ method, path, body, contentType }: TransportRequest): Promise<HttpRequest> {
    const { token } = await this.#credentials.current();
    const headers: Record<string, string> = { 'user-agent': this.#options.userAgent, accept: 'application/json' };
    if (token !== undefined) headers['authorization'] = `Bearer ${token}`;
    if (body === undefined) return { method, path, headers };
    return { method, path, body, headers: { ...headers, 'content-type': contentType ?? 'application/json' } };
  }

  /** Forgets the connection in use. A server that was at fault is passed over for a while. */
  #left(connection: Http2Connection, isFault: boolean): void {
    if (this.#connection !== connection) return;
    this.#connection = undefined;
    if (!isFault || this.#closing.signal.aborted) return;
    this.#pool.failed(connection.server, this.#clock.monotonicMs());
    this.#log.info('lost an API server', { server: connection.server, fault: connection.fault?.message });
  }

  /** The connection in use, or a new one. @throws StatusError ServiceUnavailable when no server answers */
  async #connected(signal: AbortSignal): Promise<Http2Connection> {
    this.#closing.signal.throwIfAborted();
    await this.#credentials.current();
    if (this.#generation !== this.#credentials.generation) {
      this.#connection?.retire();
      this.#connection = undefined;
    }
    this.#refreshNowAndThen();
    const connection = this.#connection;
    if (connection?.isUsable === true) {
      // A server may have gone while nobody was talking to it: better to find out before a write is on its way.
      if (connection.quietMs > PROBE_AFTER_MS) await connection.probe();
      if (connection.isUsable) return connection;
    }
    this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined));
    return unlessAborted(this.#connecting, signal);
  }

  async #connect(): Promise<Http2Connection> {
    const failures: string[] = [];
    const tried = new Set<string>();
    const identity = await this.#credentials.current();
    const { generation } = this.#credentials;
    for (const refresh of [false, true]) {
      if (refresh) await this.#refresh();
      for (const server of this.#pool.order(this.#clock.monotonicMs())) {
        if (tried.has(server)) continue;
        tried.add(server);
        try {
          const connection = await Http2Connection.open(server, identity, this.#limits);
          if (this.#closing.signal.aborted) connection.destroy();
          this.#closing.signal.throwIfAborted();
          this.#use(connection, generation);
          return connection;
        } catch (error) {
          this.#closing.signal.throwIfAborted();
          this.#pool.failed(server, this.#clock.monotonicMs());
          failures.push(`${server}: ${errorText(error)}`);
        }
      }
    }
    throw new StatusError('ServiceUnavailable', `no API server answers: ${failures.join('; ')}`);
  }

  #refreshNowAndThen(): void {
    if (this.#clock.monotonicMs() - this.#refreshedMs < REFRESH_MS) return;
    this.#refreshedMs = this.#clock.monotonicMs();
    void this.#refresh();
    void this.#returnToNearest();
  }

  /** Moves new requests to the nearest server if that is ready; open ones, and watches, end where they are. */
  async #returnToNearest(): Promise<void> {
    const { nearest } = this.#options;
    const left = this.#connection;
    if (nearest === undefined || left === undefined || left.server === nearest || this.#isReturning) return;
    this.#isReturning = true;
    try {
      const identity = await this.#credentials.current();
      const { generation } = this.#credentials;
      const connection = await Http2Connection.open(nearest, identity, this.#limits);
      const isStillWanted = (await isReady(connection)) && this.#connection === left && !this.#closing.signal.aborted;
      if (!isStillWanted) return connection.destroy();
      this.#use(connection, generation);
      left.retire();
      this.#log.info('back at the nearest API server', { server: nearest });
    } catch (error) {
      this.#log.debug('the nearest API server is not there yet', { error });
    } finally {
      this.#isReturning = false;
    }
  }

  #use(connection: Http2Connection, generation: number): void {
    this.#pool.worked(connection.server);
    this.#generation = generation;
    this.#connection = connection;
    this.#open.add(connection);
    void connection.ended.finally(() => {
      this.#open.delete(connection);
      this.#left(connection, connection.fault !== undefined);
      if (connection.fault instanceof SilenceError) void this.#noteIfAlive(connection.server);
    });
  }

  /** A silent server whose kernel takes connections was only slow. Never throws. */
  async #noteIfAlive(server: string): Promise<void> {
    const { hostname, port } = new URL(server);
    const result = await probeTcp(hostname, Number(port || 443), this.#limits.connectTimeoutMs);
    if (result === 'answers') this.#falseAlarms.acted();
  }

  async #refresh(): Promise<void> {
    const { refreshServers } = this.#options;
    if (refreshServers === undefined) return;
    this.#refreshedMs = this.#clock.monotonicMs();
    try {
      this.#pool.update(await refreshServers());
    } catch (error) {
      this.#log.debug('cannot tell which API servers there are', { error });
    }
  }
}

/** Whether the server says that it can serve; one that is starting takes connections before. */
async function isReady(connection: Http2Connection): Promise<boolean> {
  try {
    const request = { method: 'GET', path: '/readyz', headers: {} };
    const answer = await connection.request(request, AbortSignal.timeout(READY_MS));
    answer.body.destroy();
    return answer.status === 200;
  } catch {
    return false;
  }
}
