import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { StatusError } from '../api/status.ts';
import { type AnswerBody, CHUNK_BYTES, chunksOf, isLong, type LongBody } from './answer-body.ts';
import type { AuditRecord } from './audit/auditor.ts';
import { ANONYMOUS, type UserInfo } from './authentication/authenticator.ts';
import { nextTurn } from './next-turn.ts';
import { readBody } from './read-body.ts';
import { pathOf } from './request-form.ts';

/** Bodies up to here are read; upstream's limit for resource requests. */
const BODY_BYTES_MAX = 3 * 1024 * 1024;
/** Answers below this are sent as they are: upstream's threshold. */
const GZIP_BYTES_MIN = 128 * 1024;
const GZIP = { level: 1, chunkSize: CHUNK_BYTES };
/** How long the rest of a body is still taken after the answer (net/http's rstAvoidanceDelay). */
const DISCARD_MS = 500;
/** Longest text of all warnings in the headers (apimachinery's limit for all Warning headers of an answer). */
const WARNINGS_LENGTH_MAX = 4096;

/** One for all: every request ends with it, and a trace of the stack costs a tenth of a small request. */
const CLIENT_GONE = new Error('the client is gone');

export type HttpRequest = IncomingMessage | Http2ServerRequest;
export type HttpResponse = ServerResponse | Http2ServerResponse;

/** One request and its answer, over HTTP/1.1 or HTTP/2 alike. */
export class Exchange {
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  readonly method: string;
  /** Without the query, as it was sent. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** Aborted when the client is gone, its time is over, or the server ends. */
  readonly signal: AbortSignal;
  /** Aborted when the server is about to end: what lasts has to end now. */
  readonly drain: AbortSignal;
  user: UserInfo = ANONYMOUS;
  /** Present: this request is written into the audit log. */
  audit: AuditRecord | undefined;
  /** Present: whole bodies are kept here, for the audit log. */
  bodies: { readonly hasResponse: boolean; request?: Buffer; response?: Buffer } | undefined;
  /** Bytes that a long answer keeps in memory until its client has taken it; 0 for a short one. */
  weight = 0;
  readonly #warnings = new Set<string>();
  readonly #abort: AbortController;

  /** @param drain the server is about to end: streams have to go, requests under way may finish */
  constructor(request: HttpRequest, response: HttpResponse, drain: AbortSignal) {
    this.request = request;
    this.response = response;
    this.method = request.method ?? 'GET';
    const url = pathOf(request.url ?? '/') ?? '/';
    const mark = url.indexOf('?');
    this.path = mark < 0 ? url : url.slice(0, mark);
    this.query = new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1));
    this.drain = drain;
    this.#abort = new AbortController();
    this.signal = this.#abort.signal;
    response.once('close', () => this.abort(CLIENT_GONE));
  }

  get headers(): IncomingHttpHeaders {
    return this.request.headers;
  }

  /** Ends what is being done for this request. */
  abort(reason: unknown): void {
    if (!this.#abort.signal.aborted) this.#abort.abort(reason);
  }

  /** Adds a `Warning: 299` header (RFC 7234 section 5.5); said once each. */
  warn(text: string): void {
    this.#warnings.add(text);
  }

  /** The whole body. @throws StatusError RequestEntityTooLarge */
  async readBody(bytesMax = BODY_BYTES_MAX): Promise<Buffer> {
    const isTooLarge = Number(this.headers['content-length'] ?? 0) > bytesMax;
    const whole = isTooLarge ? undefined : await readBody(this.request, bytesMax);
    if (whole === undefined)
      throw new StatusError('RequestEntityTooLarge', `Request entity too large: limit is ${bytesMax}`);
    if (this.bodies !== undefined) this.bodies.request = whole;
    if (whole.length > CHUNK_BYTES) await nextTurn(); // many may have come in one turn, and each takes its time
    return whole;
  }

  /** Sends the whole answer, compressed when it is big and the client takes it. Nothing is sent to a client that is gone. */
  async send(code: number, contentType: string, body: AnswerBody, headers: OutgoingHttpHeaders = {}): Promise<void> {
    const all: OutgoingHttpHeaders = { 'cache-control': 'no-cache, private', 'content-type': contentType, ...headers };
    const sent = typeof body === 'string' ? Buffer.from(body) : body;
    if (!isLong(sent) && this.bodies !== undefined) this.bodies.response = sent;
    if (isLong(sent) || sent.length > CHUNK_BYTES) return this.#sendInChunks(code, sent, all);
    all['content-length'] = sent.length;
    this.writeHead(code, all);
    const { response } = this;
    if (this.method !== 'HEAD' && 'stream' in response && !response.headersSent) return endAtOnce(response, sent);
    if (this.method !== 'HEAD') (response as ServerResponse).write(sent);
    if (this.request.httpVersionMajor === 1 && !this.request.complete) await this.#discardRest();
    response.end();
  }

  /** The answer goes on after this returns, as the client takes it; UnsentAnswers limits how much may wait. */
  #sendInChunks(code: number, body: Buffer | LongBody, headers: OutgoingHttpHeaders): void {
    const { pieces, weight } = isLong(body) ? body : { pieces: [body], weight: body.length };
    const takesGzip = /\bgzip\b/.test(this.headers['accept-encoding']?.toString() ?? '');
    // Protobuf goes to programs in the cluster, and a board sends to them faster than it compresses.
    const isWorthIt = weight > GZIP_BYTES_MIN && !String(headers['content-type']).includes('vnd.kubernetes.protobuf');
    const compresses = takesGzip && isWorthIt && headers['content-encoding'] === undefined;
    const length = isLong(body) ? {} : { 'content-length': weight };
    this.writeHead(code, {
      ...headers,
      ...(compresses ? { 'content-encoding': 'gzip', vary: 'Accept-Encoding' } : length),
    });
    const response = this.response as ServerResponse;
    if (this.method === 'HEAD' || response.destroyed) return void response.end();
    this.weight = weight;
    this.flushHead();
    const chunks = Symbol.iterator in pieces ? chunksOf(pieces) : pieces;
    // A failure destroys the response, so that the client cannot take half a list for a whole one.
    const sending = compresses ? pipeline(chunks, createGzip(GZIP), response) : pipeline(chunks, response);
    sending.catch(() => undefined);
  }

  /** A connection closed over bytes that nobody read is reset, and the answer lost with it: Go's server waits so, too. */
  async #discardRest(): Promise<void> {
    const { request } = this;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, DISCARD_MS);
      for (const event of ['end', 'error', 'close'] as const) request.once(event, resolve);
      request.once('close', () => clearTimeout(timer));
      request.resume();
    });
  }

  /** Sends the head with the warnings so far; for answers that stream. */
  writeHead(code: number, headers: OutgoingHttpHeaders): void {
    const { response } = this;
    if (response.headersSent || response.destroyed) return;
    const warnings = this.#warningHeaders();
    // Where a body was not read to its end, nobody knows where the next request would begin.
    if (this.request.httpVersionMajor === 1 && !this.request.complete) response.setHeader('connection', 'close');
    if (warnings.length > 0) response.setHeader('warning', warnings);
    for (const [name, value] of Object.entries(headers)) if (value !== undefined) response.setHeader(name, value);
    response.statusCode = code;
  }

  /** Sends the head now, before there is anything of the body. */
  flushHead(): void {
    // Both have it, but the types of HTTP/2's compatibility API do not say so.
    (this.response as ServerResponse).flushHeaders();
    this.audit?.started();
  }

  /** A part of a streamed body; false when the client has to catch up first. */
  write(bytes: Buffer): boolean {
    return (this.response as ServerResponse).write(bytes);
  }

  #warningHeaders(): string[] {
    let length = 0;
    const found: string[] = [];
    for (const text of this.#warnings) {
      const header = `299 - ${JSON.stringify(text.replaceAll(/[^\x20-\x7e]/g, ' '))}`;
      length += header.length;
      if (length > WARNINGS_LENGTH_MAX) break;
      found.push(header);
    }
    return found;
  }
}

/** Past Node's compatibility API, which ends each answer with trailers: another turn, frame and packet. */
function endAtOnce(response: Http2ServerResponse, body: Buffer): void {
  const { stream } = response;
  if (stream.destroyed || stream.closed) return;
  const headers = response.getHeaders();
  headers[':status'] = response.statusCode;
  stream.respond(headers);
  if (!stream.writableEnded) stream.end(body); // a status such as 304 has none
}
