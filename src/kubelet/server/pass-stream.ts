import { dialStream } from './dial-stream.ts';
import type { Dialled } from './dial-stream.ts';
import type { Upgrade } from '../../wire/accept-websocket.ts';
import { passBytes } from '../../wire/pass-bytes.ts';
import type { KubeletCall } from './kubelet-call.ts';

/** Headers that are between the client and us. */
const DROPPED = new Set(['host', 'authorization', 'content-length', 'transfer-encoding', 'keep-alive']);

/** Lets client and runtime speak to each other as they are: SPDY, and WebSocket where no translation is wanted. */
export async function passStream({ request, signal }: KubeletCall, url: string, upgrade: Upgrade): Promise<void> {
  // Without a length Node would send an empty chunked body, and the runtime read that as the first frame.
  const headers: string[] = ['Host', new URL(url).host, 'Content-Length', '0'];
  for (let i = 0; i + 1 < request.rawHeaders.length; i += 2) {
    const [name = '', value = ''] = request.rawHeaders.slice(i, i + 2);
    if (!DROPPED.has(name.toLowerCase())) headers.push(name, value);
  }
  const dialled = await dialStream(url, request.method ?? 'POST', headers, signal);
  upgrade.socket.write(headOf(dialled));
  if (upgrade.head.length > 0) dialled.socket.write(upgrade.head);
  if (dialled.head.length > 0) upgrade.socket.write(dialled.head);
  await passBytes(upgrade.socket, dialled.socket, signal);
}

function headOf({ response }: Dialled): string {
  const lines = [`HTTP/1.1 ${response.statusCode} ${response.statusMessage}`];
  for (let i = 0; i + 1 < response.rawHeaders.length; i += 2)
    lines.push(`${response.rawHeaders[i]}: ${response.rawHeaders[i + 1]}`);
  return `${lines.join('\r\n')}\r\n\r\n`;
}
