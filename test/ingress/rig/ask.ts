import { once } from 'node:events';
import { type Agent, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import { text as readText } from 'node:stream/consumers';
import type { PeerCertificate, TLSSocket } from 'node:tls';

export interface Question {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The client's own address on loopback. */
  readonly from?: string;
  readonly isTls?: boolean;
  /** Makes the client check the certificate against this authority. */
  readonly ca?: string;
  /** The client's own certificate. */
  readonly identity?: { readonly cert: string; readonly key: string };
  readonly port?: number;
  /** Each request has a connection of its own unless set. */
  readonly agent?: Agent;
}

/** The answer of the test's apps: which one was asked, and what it saw. */
export interface Echo {
  readonly app: string;
  readonly url: string;
  readonly method: string;
  readonly headers: IncomingHttpHeaders;
  readonly serverName?: string;
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** Undefined when the request reached no app. */
  readonly echo: Echo | undefined;
  readonly certificate: PeerCertificate | undefined;
}

/** Sends the path exactly as it is, one character a byte. */
export async function ask(
  server: { address: string; port: number },
  host: string,
  path: string,
  question: Question = {},
): Promise<Answer> {
  const { method = 'GET', headers = {}, from = '127.0.0.1', isTls = false, ca, port = server.port } = question;
  const options = {
    host: server.address,
    port,
    path,
    method,
    localAddress: from,
    agent: question.agent ?? false,
    maxHeaderSize: 1 << 20,
    headers: { host, ...headers },
  };
  const tls = { servername: host, rejectUnauthorized: ca !== undefined, ...(ca === undefined ? {} : { ca }) };
  const sent = isTls ? secureRequest({ ...options, ...tls, ...question.identity }) : request(options);
  const [response] = (await once(sent.end(), 'response')) as [IncomingMessage];
  const certificate = isTls ? (response.socket as TLSSocket).getPeerCertificate() : undefined;
  const text = await readText(response);
  const echo = text.startsWith('{"app"') ? (JSON.parse(text) as Echo) : undefined;
  return { status: response.statusCode ?? 0, headers: response.headers, text, echo, certificate };
}
