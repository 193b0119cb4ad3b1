import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import type { Clock } from '../process/clock.ts';
import { pause } from '../process/pause.ts';
import { createHttpServer } from './http.ts';
import type { Log } from '../process/log.ts';

export interface StatusServerOptions {
  readonly host: string;
  readonly port: number;
  /** Answers one request for a path, given without its query. */
  readonly respond: (path: string, response: ServerResponse) => void | Promise<void>;
  readonly log: Log;
  readonly clock: Clock;
}

/** A client that says nothing for this long is cut off: asking for health or metrics is brief. */
const IDLE_MS = 10_000;
const LISTEN_AGAIN_MS = 30_000;

/**
 * Says by HTTP how a part is, until aborted. A port that another program holds must not cost the board that part, nor
 * those that share its process: it is tried again.
 */
export async function runStatusServer(options: StatusServerOptions, signal: AbortSignal): Promise<void> {
  const { host, port, log, clock } = options;
  while (!signal.aborted) {
    await serve(options, signal).catch((error: unknown) =>
      log.warn('health and metrics are not served', { host, port, error }),
    );
    await pause(clock, LISTEN_AGAIN_MS, signal);
  }
}

async function serve({ host, port, respond }: StatusServerOptions, signal: AbortSignal): Promise<void> {
  const server = createHttpServer({ requestTimeout: IDLE_MS, keepAliveTimeout: IDLE_MS });
  server.on('request', (request, response) => {
    const answering = async (): Promise<void> => respond(request.url?.split('?')[0] ?? '', response);
    void answering().catch(() => response.destroy());
  });
  const close = (): void => {
    server.close();
    server.closeAllConnections();
  };
  signal.addEventListener('abort', close, { once: true });
  server.listen(port, host);
  // Rejects when it cannot listen.
  await once(server, 'close').finally(() => signal.removeEventListener('abort', close));
}
