import type { ServerHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';

/**
 * Ends a connection from which nothing comes, not even the answer to a ping. A board without power closes none of its own, and
 * TCP would try to deliver its watches' events for a quarter of an hour.
 */
export function dropWhenSilent(session: ServerHttp2Session, socket: Socket, pingMs: number): void {
  let heardBytes = 0;
  let isAsked = false;
  const timer = setInterval(() => {
    const isQuiet = socket.bytesRead === heardBytes;
    heardBytes = socket.bytesRead;
    if (isQuiet && isAsked) socket.destroy();
    // One that is closing in good order takes no more pings.
    else isAsked = isQuiet && !session.destroyed && !session.closed && session.ping(() => undefined);
  }, pingMs).unref();
  socket.once('close', () => clearInterval(timer));
}
