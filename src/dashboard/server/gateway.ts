import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { type ClientHttp2Session, connect } from 'node:http2';
import { pipeline } from 'node:stream/promises';
import { StatusError } from '../../api/status.ts';
import type { ClientConfig } from '../../client/credentials.ts';
import type { Caller } from '../../client/delegated/authenticator.ts';
import { offeredProtocols, type Upgrade } from '../../wire/accept-websocket.ts';
import { httpsRequest } from '../../wire/http.ts';
import { passUpgrade } from '../../wire/pass-upgrade.ts';
import { KEY_PROTOCOL } from '../messages.ts';
import { readBody, type Request, type Response } from './answers.ts';
import { identityHeaders, requireUsedByPage } from './gateway-rules.ts';

/** A connection to the API that carries nothing for this long is closed. */
const IDLE_MS = 30_000;
/** The API server takes 250 streams on a connection; a browser's tab holds some twenty. */
const STREAMS_MAX = 200;

interface Connection {
  readonly session: ClientHttp2Session;
  streams: number;
  idle?: NodeJS.Timeout;
}

/** Passes the page's requests to the API as an authenticating proxy, so that RBAC and the audit log see the person. */
export class Gateway {
  readonly #api: ClientConfig;
  readonly #connections = new Set<Connection>();

  /** @param api the API server, with the front proxy's certificate */
  constructor(api: ClientConfig) {
    this.#api = api;
  }

  /** Settles when the answer is over. @throws StatusError */
  async pass(user: Caller, request: Request, response: Response, signal: AbortSignal): Promise<void> {
    const { method, url: path } = request;
    requireUsedByPage(method, path);
    const body = method === 'GET' ? undefined : await readBody(request);
    const passed = picked(request.headers, ['content-type', 'accept-encoding', 'user-agent']);
    const headers = { ':method': method, ':path': path, ...passed, ...identityHeaders(user) };
    const connection = await this.#take();
    try {
      const stream = connection.session.request(headers, { signal });
      stream.on('error', () => undefined); // seen below, or the browser has left
      if (body !== undefined) stream.end(body);
      const answer = await new Promise<IncomingHttpHeaders>((resolve, reject) => {
        stream.once('response', resolve);
        stream.once('close', () => reject(new StatusError('ServiceUnavailable', 'the API server does not answer')));
      });
      const type = answer['content-type'] === 'application/json' ? 'application/json' : 'text/plain; charset=utf-8';
      response.writeHead(Number(answer[':status']), { 'content-type': type, ...picked(answer, ['content-encoding']) });
      await pipeline(stream, response, { signal });
    } finally {
      this.#giveBack(connection);
    }
  }

  /** The same for a WebSocket. */
  async passSocket(user: Caller, request: IncomingMessage, upgrade: Upgrade, signal: AbortSignal): Promise<void> {
    const path = request.url ?? '';
    requireUsedByPage('UPGRADE', path);
    const protocols = offeredProtocols(request).filter((one) => !one.startsWith(KEY_PROTOCOL));
    const headers = {
      connection: 'Upgrade',
      upgrade: 'websocket',
      'sec-websocket-protocol': protocols.join(', '),
      ...picked(request.headers, ['sec-websocket-key', 'sec-websocket-version', 'user-agent']),
      ...identityHeaders(user),
    };
    const options = { ...(await this.#api.load()), path, headers, agent: false };
    await passUpgrade(httpsRequest(this.#api.servers[0] ?? '', options), upgrade, signal);
  }

  close(): void {
    for (const { session } of this.#connections) session.destroy();
  }

  async #take(): Promise<Connection> {
    const free = () => this.#connections.values().find((one) => one.streams < STREAMS_MAX && isOpen(one.session));
    const tls = free() === undefined ? await this.#api.load() : {};
    const connection = free() ?? { session: connect(this.#api.servers[0] ?? '', tls), streams: 0 };
    if (!this.#connections.has(connection)) {
      this.#connections.add(connection);
      connection.session.on('error', () => undefined); // its streams close
      connection.session.once('close', () => this.#connections.delete(connection));
    }
    clearTimeout(connection.idle);
    connection.streams += 1;
    return connection;
  }

  #giveBack(connection: Connection): void {
    connection.streams -= 1;
    if (connection.streams === 0) connection.idle = setTimeout(() => connection.session.close(), IDLE_MS).unref();
  }
}

function isOpen({ closed, destroyed }: ClientHttp2Session): boolean {
  return !closed && !destroyed;
}

function picked(headers: IncomingHttpHeaders, names: readonly string[]): IncomingHttpHeaders {
  return Object.fromEntries(names.filter((name) => name in headers).map((name) => [name, headers[name]]));
}
