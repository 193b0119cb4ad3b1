import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';

/** A stream on which nothing moves for this long ends (kubelet's --streaming-connection-idle-timeout). */
const IDLE_MS = 4 * 3_600_000;
const KEEPALIVE_MS = 30_000;
/** After one side has closed, the other has this long to finish. */
const LINGER_MS = 5000;
/** Two pipelines, the HTTP server and a tunnel listen to each socket: more than the ten at which Node suspects a leak. */
const LISTENERS_MAX = 30;

/** Passes bytes both ways, each as fast as the other takes them; settles when both sides are closed. */
export async function passBytes(client: Duplex, backend: Duplex, signal: AbortSignal): Promise<void> {
  for (const one of [client, backend]) {
    keepAlive(one);
    one.setMaxListeners(LISTENERS_MAX);
  }
  let timer: NodeJS.Timeout | undefined;
  const linger = (): void => {
    timer ??= setTimeout(() => {
      client.destroy();
      backend.destroy();
    }, LINGER_MS);
  };
  // Most streams end by breaking off; nobody is left who could be told.
  const pass = async (from: Duplex, to: Duplex): Promise<void> =>
    pipeline(from, to, { signal })
      .catch(() => undefined)
      .finally(linger);
  await Promise.all([pass(client, backend), pass(backend, client)]);
  clearTimeout(timer);
}

/** Notices a peer that is gone, and ends a stream that nobody uses. */
export function keepAlive(socket: Duplex): void {
  if (!(socket instanceof Socket)) return;
  socket.setNoDelay(true);
  socket.setKeepAlive(true, KEEPALIVE_MS);
  socket.setTimeout(IDLE_MS, () => socket.destroy());
}
