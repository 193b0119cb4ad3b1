import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Agent, RequestOptions } from 'node:https';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import type { BoardHandler } from '../wire/board-link.ts';
import { HttpsAgent, httpsRequest } from '../wire/http.ts';
import { listenUntilAborted, makeHttpsServer, renewContext, type ServingContext } from '../wire/https-server.ts';

/** Questions and answers between the agents of two boards: JSON over TLS, each side known by its Node's certificate. */

interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface NeighbourLinkOptions {
  readonly address: string;
  /** NEIGHBOUR_PORT unless set. */
  readonly port?: number;
  /** Paths of PEM files, which are renewed while the agent runs. */
  readonly files: { readonly ca: string; readonly client: KeyPair; readonly server: KeyPair };
  readonly clock: Clock;
  readonly log: Log;
}

export interface Neighbour {
  readonly name: string;
  readonly address: string;
}

/** Answers the question of a board. @throws Error for a question that it does not understand */
export type Answerer = (board: string, question: unknown) => unknown;

const NEIGHBOUR_PORT = 10_254;
const BODY_BYTES_MAX = 256 * 1024;
const CONNECTIONS_MAX = 256;
/** A handshake between two starved boards takes seconds. */
const ASK_MS = 5_000;
const READ_AGAIN_MS = 30_000;
const NODE_PREFIX = 'system:node:';

export class NeighbourLink {
  readonly #options: NeighbourLinkOptions;
  /** Answers GET requests. */
  handler: BoardHandler | undefined;
  #agent: { readonly agent: Promise<Agent>; readonly madeMs: number } | undefined;

  constructor(options: NeighbourLinkOptions) {
    this.#options = options;
  }

  /** @throws Error when the board does not answer in time, or is not the one that was meant */
  async ask(neighbour: Neighbour, question: unknown): Promise<unknown> {
    const options = { method: 'POST', signal: AbortSignal.timeout(ASK_MS) };
    const response = await this.#send(neighbour, options, JSON.stringify(question));
    const answer = await readJson(response);
    if (response.statusCode !== 200) throw new Error(`${neighbour.name} does not answer at ${neighbour.address}`);
    return answer;
  }

  /** As BoardLink has it. */
  async get(neighbour: Neighbour, path: string, signal: AbortSignal): Promise<IncomingMessage> {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), ASK_MS);
    const sent = this.#send(neighbour, { path, signal: AbortSignal.any([signal, late.signal]) });
    return sent.finally(() => clearTimeout(timer));
  }

  async #send({ name, address }: Neighbour, options: RequestOptions, body?: string): Promise<IncomingMessage> {
    const { port = NEIGHBOUR_PORT } = this.#options;
    const request = httpsRequest({ ...options, host: address, port, agent: await this.#currentAgent() });
    request.on('error', () => undefined); // after the response has begun, its body tells of the error
    request.on('timeout', () => request.destroy());
    request.end(body);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    if (boardOf(response.socket as TLSSocket) === name) return response;
    response.destroy();
    throw new Error(`${name} does not answer at ${address}`);
  }

  /** Answers other boards until aborted. */
  async serve(answer: Answerer, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    while (!signal.aborted) {
      await this.#listen(answer, signal).catch((error: unknown) => {
        if (!signal.aborted) log.warn('other boards cannot ask this one while the API is away', { error });
      });
      await pause(clock, READ_AGAIN_MS, signal);
    }
    (await this.#agent?.agent.catch(() => undefined))?.destroy();
  }

  async #listen(answer: Answerer, signal: AbortSignal): Promise<void> {
    const { address, port = NEIGHBOUR_PORT, files, clock } = this.#options;
    let context = await this.#read(files.server);
    const server = makeHttpsServer(context, CONNECTIONS_MAX);
    server.on('request', (request, response) => void respond({ answer, handler: this.handler }, request, response));
    const renew = async (): Promise<void> => {
      for (; !signal.aborted; await pause(clock, READ_AGAIN_MS, signal)) {
        try {
          const now = await this.#read(files.server);
          if (now.cert !== context.cert) renewContext(server, now);
          context = now;
        } catch {
          // Key and certificate are written one after the other: the next look finds both.
        }
      }
    };
    const listen = async (): Promise<void> => {
      await once(server.listen(port, address), 'listening');
      void renew();
    };
    await listenUntilAborted(server, listen, signal);
  }

  /** Connections are kept, since a handshake costs a small board more than a hundred questions. */
  async #currentAgent(): Promise<Agent> {
    const { clock, files } = this.#options;
    if (this.#agent === undefined || clock.monotonicMs() - this.#agent.madeMs > 20 * READ_AGAIN_MS) {
      const agent = this.#read(files.client).then(
        ({ ca, ...pair }) =>
          new HttpsAgent({ ...pair, ca: [...ca], keepAlive: true, timeout: READ_AGAIN_MS, maxCachedSessions: 0 }),
      );
      this.#agent = { agent, madeMs: clock.monotonicMs() };
      agent.catch(() => (this.#agent = undefined));
    }
    return this.#agent.agent;
  }

  async #read(pair: KeyPair): Promise<ServingContext> {
    const paths = [pair.cert, pair.key, this.#options.files.ca];
    const [cert = '', key = '', ca = ''] = await Promise.all(paths.map(async (path) => readFile(path, 'utf8')));
    return { cert, key, ca: [ca] };
  }
}

async function respond(
  { answer, handler }: { readonly answer: Answerer; readonly handler: BoardHandler | undefined },
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const board = boardOf(request.socket as TLSSocket);
  try {
    if (board === undefined) response.writeHead(403, { connection: 'close' }).end('null');
    else if (request.method === 'GET' && handler !== undefined) await handler(board, request.url ?? '', response);
    else response.end(JSON.stringify(answer(board, await readJson(request))));
  } catch {
    if (response.headersSent) response.destroy();
    else response.writeHead(400, { connection: 'close' }).end('null');
  }
}

/** The Node's name of the other side; undefined unless the cluster's authority has signed a Node's certificate for it. */
function boardOf(socket: TLSSocket): string | undefined {
  const { subject } = socket.getPeerCertificate() as Partial<PeerCertificate>;
  const name = subject?.CN;
  const isNode = socket.authorized && [subject?.O].flat().includes('system:nodes');
  return isNode && typeof name === 'string' && name.startsWith(NODE_PREFIX)
    ? name.slice(NODE_PREFIX.length)
    : undefined;
}

async function readJson(message: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of message as AsyncIterable<Buffer>) {
    if ((bytes += chunk.length) > BODY_BYTES_MAX) throw new Error('the message of another board is too long');
    chunks.push(chunk);
  }
  return JSON.parse(Buffer.concat(chunks).toString('utf8'));
}
