import type { IncomingMessage } from 'node:http';
import { createSecureServer, type Http2SecureServer } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { StatusError } from '../../api/status.ts';
import type { Log } from '../../process/log.ts';
import { STATUS_CODES } from '../../wire/http.ts';
import type { DashboardOptions } from '../dashboard-options.ts';
import type { Recorder } from '../history/recorder.ts';
import { type Request, type Response, SAFE_HEADERS, sendJson } from './answers.ts';
import { readAssets } from './assets.ts';
import { PageRoutes } from './page-routes.ts';

/** Speaks TLS and HTTP on connections that somebody else has accepted. */
export interface PageServer {
  take(socket: Socket): Promise<void>;
  close(): void;
}

const HANDSHAKE_MS = 10_000;
/** A page that is looked at gets two pulses a second. Terminals have a longer limit of their own. */
const IDLE_MS = 60_000;
/** All tabs of a browser share one connection, and each holds some twenty watches. */
const STREAMS_MAX = 200;

export async function createPageServer(options: DashboardOptions, recorder: Recorder): Promise<PageServer> {
  const [assets, first] = await Promise.all([readAssets(options.assetFolder), options.certificate()]);
  let certificate = first;
  const routes = new PageRoutes({ ...options, recorder, assets, authorityPem: () => certificate.authorityPem });
  const tls = () => ({ cert: certificate.pem, key: certificate.pem, minVersion: 'TLSv1.2' }) as const;
  const server = createSecureServer({
    ...tls(),
    allowHTTP1: true,
    handshakeTimeout: HANDSHAKE_MS,
    settings: { maxConcurrentStreams: STREAMS_MAX },
  });
  serve(server, routes, options.log);
  return {
    async take(socket) {
      const now = await options.certificate();
      if (now.pem !== certificate.pem) {
        certificate = now;
        server.setSecureContext(tls());
      }
      if (!socket.destroyed) server.emit('connection', socket);
    },
    close: () => routes.close(),
  };
}

function serve(server: Http2SecureServer, routes: PageRoutes, log: Log): void {
  const statusOf = (error: unknown): StatusError => {
    if (error instanceof StatusError) return error;
    log.warn('a request of the page failed', { error });
    return new StatusError('InternalError', "the page's server failed: see journalctl -u bramble-server");
  };
  server.setTimeout(IDLE_MS);
  server.on('session', (session) => session.on('error', () => session.destroy()));
  server.on('request', (request: Request, response: Response) => {
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    for (const [name, value] of Object.entries(SAFE_HEADERS)) response.setHeader(name, value);
    routes.answer(request, response, gone.signal).catch((error: unknown) => {
      if (response.headersSent || gone.signal.aborted) return void response.destroy();
      const status = statusOf(error);
      return sendJson(response, status, status.code);
    });
  });
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    const gone = new AbortController();
    socket.once('close', () => gone.abort());
    socket.on('error', () => socket.destroy());
    routes.upgrade(request, { socket, head }, gone.signal).catch((error: unknown) => {
      if (gone.signal.aborted) return;
      const { code } = statusOf(error);
      socket.end(`HTTP/1.1 ${code} ${STATUS_CODES[code]}\r\nConnection: close\r\n\r\n`, () => socket.destroy());
    });
  });
}
