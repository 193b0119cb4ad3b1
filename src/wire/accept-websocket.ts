import type { IncomingMessage } from 'node:http';
import type * as Ws from 'ws';
import type { Duplex } from 'node:stream';

/** A connection that a client wants to speak another protocol on. */
export interface Upgrade {
  readonly socket: Duplex;
  /** What came with the client's request already. */
  readonly head: Buffer;
}

/** Longest message: clients send what they read at once, which is tens of kilobytes. */
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
/**
 * A client that does not answer our goodbye is gone after this. It hears it when it has read all that was sent before, which
 * is megabytes on the way through an API server.
 */
const CLOSE = { closeTimeout: 300_000 } as const; // the types of the library lack it

/** A WebSocket connection, as much of it as is needed here. */
export type AcceptedWebSocket = Ws.WebSocket;

/** Whether the request asks for a WebSocket (RFC 6455 section 4.1). */
export function isWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket';
}

/** The subprotocols that the client offers, its favourite first. */
export function offeredProtocols({ headers }: IncomingMessage): readonly string[] {
  const offered = headers['sec-websocket-protocol'] ?? '';
  return offered
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '');
}

/** Finishes the handshake with this subprotocol, or with none when it is empty. */
export async function acceptWebSocket(
  request: IncomingMessage,
  upgrade: Upgrade,
  protocol: string,
): Promise<AcceptedWebSocket> {
  const { WebSocketServer } = await load();
  const { socket, head } = upgrade;
  const left = new Error('the client left during the handshake');
  if (socket.destroyed) throw left;
  const server = new WebSocketServer({
    ...CLOSE,
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: MESSAGE_BYTES_MAX,
  });
  // kubectl's name for a tunnel has a slash, which is no token (RFC 6455 section 4.1), and the library insists on those.
  delete request.headers['sec-websocket-protocol'];
  if (protocol !== '') server.on('headers', (headers) => headers.push(`Sec-WebSocket-Protocol: ${protocol}`));
  return new Promise((resolve, reject) => {
    socket.once('close', () => reject(left));
    server.handleUpgrade(request, socket, head, resolve);
  });
}

/** The same as a stream: each message its bytes. */
export async function acceptByteStream(request: IncomingMessage, upgrade: Upgrade, protocol: string): Promise<Duplex> {
  // Loaded before the handshake: a message must find its listener.
  const { createWebSocketStream } = await load();
  return createWebSocketStream(await acceptWebSocket(request, upgrade, protocol));
}

/** Begins to connect as a client. */
export async function newWebSocket(url: string, protocols: string[], options: Ws.ClientOptions): Promise<Ws.WebSocket> {
  const { WebSocket } = await load();
  return new WebSocket(url, protocols, { maxPayload: MESSAGE_BYTES_MAX, perMessageDeflate: false, ...options });
}

/** The library is loaded with the first WebSocket: most boards never see one. */
async function load(): Promise<typeof Ws> {
  return import('ws');
}
