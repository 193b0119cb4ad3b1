import { constants } from 'node:crypto';
import { once } from 'node:events';
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { createHttpsServer } from './http.ts';
import { untilAborted } from '../process/until-aborted.ts';

/** What TLS is made of, as PEM. */
export interface ServingContext {
  readonly cert: string;
  readonly key: string;
  /** Authorities of client certificates. Never absent: Node would believe all public ones. */
  readonly ca: readonly string[];
}

const HEADER_BYTES_MAX = 16 * 1024;
const HANDSHAKE_MS = 10_000;
/** From the first byte of a request to its last. */
const REQUEST_MS = 10_000;
/** Between two requests of one connection. */
const IDLE_MS = 90_000;
const KEEPALIVE_MS = 30_000;

/**
 * A server that asks for a client certificate and lets clients in without one too: whoever answers a request looks at the
 * certificate, or at a bearer token. Connections beyond the limit are closed.
 */
export function makeHttpsServer(
  context: ServingContext,
  connectionsMax: number,
  headerBytesMax = HEADER_BYTES_MAX,
): Server {
  const server = createHttpsServer({
    ...settings(context),
    requestCert: true,
    rejectUnauthorized: false,
    ALPNProtocols: ['http/1.1'],
    maxHeaderSize: headerBytesMax,
    handshakeTimeout: HANDSHAKE_MS,
    headersTimeout: REQUEST_MS,
    requestTimeout: REQUEST_MS,
    keepAliveTimeout: IDLE_MS,
    keepAlive: true,
    keepAliveInitialDelay: KEEPALIVE_MS,
  });
  server.maxConnections = connectionsMax;
  server.on('clientError', (_error, socket) => socket.destroy());
  return server;
}

/** Serves with another certificate, from the next connection on. */
export function renewContext(server: Server, context: ServingContext): void {
  server.setSecureContext(settings(context));
}

/** @throws Error when key and certificate do not belong together */
export function checkContext(context: ServingContext): void {
  createSecureContext(settings(context));
}

/** No session tickets: each handshake proves the client anew. */
function settings({ cert, key, ca }: ServingContext): SecureContextOptions {
  return { cert, key, ca: [...ca], minVersion: 'TLSv1.2', secureOptions: constants.SSL_OP_NO_TICKET };
}

/**
 * Has the server listen until aborted, then ends every connection, upgraded ones too.
 *
 * @param listen begins to listen; what it throws ends all
 */
export async function listenUntilAborted(
  server: Server,
  listen: () => Promise<unknown> | void,
  signal: AbortSignal,
): Promise<void> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  if (signal.aborted) return;
  await listen();
  await untilAborted(signal);
  const closed = once(server, 'close');
  server.close();
  for (const socket of sockets) socket.destroy();
  await closed;
}
