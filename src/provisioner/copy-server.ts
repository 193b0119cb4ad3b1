import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { CALLS_PATH } from '../api/board-calls.ts';
import { COPIES_PORT } from '../api/volume-copies.ts';
import { pause } from '../process/pause.ts';
import { createHttpsServer } from '../wire/http.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { type Caller, type Calls, CallServer } from './call-server.ts';
import { answerFromFolder, end, parseRestPath, type RestExchange } from './rest-folder.ts';

/** What the server of copies works with. */
export interface CopyServerOptions {
  readonly host: string;
  /** The folders with copies; new repositories go to the first. Empty until the board's disk is known. */
  readonly folders: () => readonly string[];
  readonly calls: Calls;
  /** On control boards. */
  readonly relay?: ((exchange: RestExchange, caller: Caller) => Promise<void>) | undefined;
  readonly servingCertFile: string;
  readonly servingKeyFile: string;
  readonly caFile: string;
  readonly clock: Clock;
  readonly log: Log;
}

/** Below this path a control board passes a board's requests on to a repository: `/_relay/TICKET/data/3f2a…`. */
export const RELAY_PATH = '/_relay';
const API_SERVER = 'kube-apiserver-kubelet-client';
const NODE_USER = 'system:node:';
/** Certificates are renewed, that of a new board within a minute: it begins with one that no other board believes. */
const READ_AGAIN_MS = 30_000;
/** A new board signs its own certificate until the cluster has issued one, and no caller accepts that. */
const UNISSUED_MS = 2_000;
const RETRY_MS = 10_000;
const CONNECTIONS_MAX = 256;

/** Keeps copies of other boards' volumes on this board's disk, by restic's REST protocol, and answers calls, until aborted. */
export async function runCopyServer(options: CopyServerOptions, signal: AbortSignal): Promise<void> {
  const { clock, log, host } = options;
  while (!signal.aborted) {
    await serve(options, signal).catch((error: unknown) => {
      if (!signal.aborted) log.debug('copies of other boards are not taken yet', { host, error });
    });
    await pause(clock, RETRY_MS, signal);
  }
}

async function serve(options: CopyServerOptions, signal: AbortSignal): Promise<void> {
  const { host, clock, log } = options;
  const calls = new CallServer(options.calls, signal);
  let tls = await readTls(options);
  const server = createHttpsServer({ ...tls, requestCert: true, rejectUnauthorized: true });
  server.maxConnections = CONNECTIONS_MAX;
  // A block to a slow disk takes its time.
  server.requestTimeout = 0;
  server.on('request', (request, response) => {
    route(options, calls, { request, response }).catch((error: unknown) => {
      // restic leaves when it has seen enough.
      if (!request.socket.destroyed) log.warn('a request for copies failed', { path: request.url, error });
      if (response.headersSent) response.destroy();
      else void end(response, 500);
    });
  });
  // The abort may have come while the keys were read.
  if (signal.aborted) return;
  const stop = new AbortController();
  const close = (): void => {
    stop.abort();
    server.close();
    server.closeAllConnections();
  };
  signal.addEventListener('abort', close, { once: true });
  const renewing = (async () => {
    for (;;) {
      const isIssued = new X509Certificate(tls.cert).checkIssued(new X509Certificate(tls.ca));
      await clock.sleepMs(isIssued ? READ_AGAIN_MS : UNISSUED_MS, stop.signal);
      server.setSecureContext((tls = await readTls(options)));
    }
  })().catch(close);
  try {
    server.listen(COPIES_PORT, host);
    await once(server, 'close');
  } finally {
    stop.abort();
    signal.removeEventListener('abort', close);
    await renewing;
  }
}

async function readTls(options: CopyServerOptions): Promise<{ cert: Buffer; key: Buffer; ca: Buffer }> {
  const [cert, key, ca] = await Promise.all(
    [options.servingCertFile, options.servingKeyFile, options.caFile].map((path) => readFile(path)),
  );
  if (cert === undefined || key === undefined || ca === undefined) throw new Error('unreachable');
  return { cert, key, ca };
}

/** Undefined for users of the cluster who are neither boards nor administrators. */
function callerOf(socket: TLSSocket): Caller | undefined {
  const { subject, valid_from: validFrom } = socket.getPeerCertificate();
  const [name, groups] = [String(subject?.CN ?? ''), [subject?.O ?? []].flat()];
  const notBeforeMs = Date.parse(validFrom);
  if (groups.includes('system:masters')) return { kind: 'administrator', name, notBeforeMs };
  if (name === API_SERVER) return { kind: 'api', name, notBeforeMs };
  if (!groups.includes('system:nodes') || !name.startsWith(NODE_USER)) return undefined;
  return { kind: 'board', name: name.slice(NODE_USER.length), notBeforeMs };
}

async function route(
  { folders, relay }: CopyServerOptions,
  calls: CallServer,
  { request, response }: Omit<RestExchange, 'path'>,
): Promise<void> {
  const caller = callerOf(request.socket as TLSSocket);
  const { url = '' } = request;
  if (caller === undefined) return end(response, 403);
  if (url.startsWith(CALLS_PATH)) return calls.answer(request, response, caller);
  const isRelayed = url.startsWith(`${RELAY_PATH}/`);
  const path = parseRestPath(isRelayed ? url.slice(RELAY_PATH.length) : url);
  if (path === undefined) return end(response, 404);
  if (isRelayed) return relay === undefined ? end(response, 404) : relay({ request, response, path }, caller);
  // Boards reach their own claims' copies through a control board, which knows whose they are.
  if (caller.kind !== 'administrator') return end(response, 403);
  const places = folders().map((folder) => join(folder, path.repository));
  const folder = places.find((place) => existsSync(place)) ?? places[0];
  return folder === undefined ? end(response, 503) : answerFromFolder({ request, response, path }, folder);
}
