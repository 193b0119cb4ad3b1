import { connect, type Socket } from 'node:net';

/**
 * `answers`: something listens. `refuses`: the host lives but nothing listens. `silent`: no host answers. `unasked`: nothing
 * could be sent, which says nothing of the host.
 */
export type ProbeResult = 'answers' | 'refuses' | 'silent' | 'unasked';

/** What the kernel says in time of a host that gives no answer; other errors (no descriptors left, no route) are our own. */
const SILENCE = new Set(['ETIMEDOUT', 'EHOSTUNREACH', 'EHOSTDOWN']);

/** Knocks once. Never throws. */
export async function probeTcp(address: string, port: number, timeoutMs: number): Promise<ProbeResult> {
  const { promise, resolve } = Promise.withResolvers<ProbeResult>();
  let socket: Socket;
  try {
    socket = connect({ host: address, port });
  } catch {
    // Each board writes its Node's address and port itself, and may write anything.
    return 'unasked';
  }
  // Look at the sockets once more: a process that was held up sees its timers first, and only then answers that have
  // long been there.
  const timer = setTimeout(() => setImmediate(() => resolve('silent')), timeoutMs);
  socket.once('connect', () => resolve('answers'));
  socket.once('error', ({ code = '' }: NodeJS.ErrnoException) => {
    if (code === 'ECONNREFUSED' || code === 'ECONNRESET') resolve('refuses');
    else resolve(SILENCE.has(code) ? 'silent' : 'unasked');
  });
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}
