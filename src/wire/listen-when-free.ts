import type { ListenOptions, Server } from 'node:net';
import type { Log } from '../process/log.ts';

const AGAIN_MS = 5_000;

/**
 * Listens as soon as it can: a port that another program holds, or an interface that is away, must not cost the board the
 * part that wants to listen, nor those that share its process. Ends when the server is closed.
 */
export function listenWhenFree(server: Server, address: ListenOptions, log: Log, againMs = AGAIN_MS): void {
  let timer: NodeJS.Timeout | undefined;
  let told = '';
  server.on('error', (error) => {
    if (error.message !== told) log.warn('cannot listen: trying again', { ...address, error });
    told = error.message;
    timer = setTimeout(() => server.listen(address), againMs);
  });
  server.once('close', () => clearTimeout(timer));
  server.listen(address);
}
