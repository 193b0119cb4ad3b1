import { runStatusServer, type StatusServerOptions } from '../wire/status-server.ts';

/** Serves /health (always well) and /ready until aborted, in the words of CoreDNS. */
export async function runHealth(
  options: Omit<StatusServerOptions, 'respond'>,
  isReady: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  const respond: StatusServerOptions['respond'] = (path, response) => {
    const isOk = path === '/health' || (path === '/ready' && isReady());
    if (path !== '/health' && path !== '/ready') response.writeHead(404).end();
    else response.writeHead(isOk ? 200 : 503, { 'content-type': 'text/plain' }).end(isOk ? 'OK' : 'not ready');
  };
  await runStatusServer({ ...options, respond }, signal);
}
