import type { IncomingMessage } from 'node:http';
import { once } from 'node:events';
import { badRequest } from '../../api/status.ts';
import { acceptWebSocket, isWebSocket, offeredProtocols } from '../../wire/accept-websocket.ts';
import type { ConnectTransport } from '../connect.ts';

type Upgrade = Extract<ConnectTransport, { type: 'upgrade' }>;

const BASE64 = 'base64.binary.k8s.io';
/** By which a WebSocket carries a text, as a browser reads logs (wsstream's NewDefaultReaderProtocols). */
const PROTOCOLS = ['', 'binary.k8s.io', BASE64];
const NORMAL_CLOSURE = 1000;

/** The protocol that client and server both know. @throws StatusError BadRequest when there is none */
export function textProtocol({ request }: Upgrade): string {
  if (!isWebSocket(request)) throw badRequest('a text is read by a WebSocket, or without an upgrade');
  const offered = offeredProtocols(request);
  const found = offered.length === 0 ? '' : offered.find((name) => PROTOCOLS.includes(name));
  if (found === undefined)
    throw badRequest(`protocols must be of ${PROTOCOLS.slice(1).join(', ')}: got ${offered.join(', ')}`);
  return found;
}

/** Sends a text in messages, as the backend makes it and as fast as the client reads. */
export async function passMessages(
  answer: IncomingMessage,
  transport: Upgrade,
  protocol: string,
  signal: AbortSignal,
): Promise<void> {
  const webSocket = await acceptWebSocket(transport.request, transport, protocol);
  const closed = once(webSocket, 'close');
  const end = (): void => webSocket.terminate();
  signal.addEventListener('abort', end, { once: true });
  webSocket.on('error', end);
  webSocket.once('close', () => answer.destroy());
  const send = async (bytes: Buffer): Promise<void> => {
    const message = protocol === BASE64 ? bytes.toString('base64') : bytes;
    await new Promise<void>((resolve) => webSocket.send(message, () => resolve()));
  };
  try {
    await send(Buffer.alloc(0)); // says that the connection stands, as upstream's
    for await (const bytes of answer as AsyncIterable<Buffer>) await send(bytes);
    webSocket.close(NORMAL_CLOSURE);
  } catch {
    end(); // the text broke off, or the client is gone
  }
  await closed.finally(() => signal.removeEventListener('abort', end));
}
