import { createServer, type Server, type Socket } from 'node:net';
import { createInformer } from '../client/informer.ts';
import { pods } from '../client/resources.ts';
import { runTogether } from '../process/run-together.ts';
import { untilAborted } from '../process/until-aborted.ts';
import { createHttpServer } from '../wire/http.ts';
import { listenWhenFree } from '../wire/listen-when-free.ts';
import type { DashboardOptions } from './dashboard-options.ts';
import { Recorder } from './history/recorder.ts';
import type { PageServer } from './server/page-server.ts';

const CONNECTIONS_MAX = 100;
/** One device cannot take all connections. */
const CONNECTIONS_OF_ONE_MAX = 24;
const KEEPALIVE_MS = 30_000;
const REDIRECT_IDLE_MS = 5000;

/** Serves the page and records the last day until aborted. The server's code and files are loaded with the first visitor. */
export async function runDashboard(options: DashboardOptions, signal: AbortSignal): Promise<void> {
  const { bindAddress: host, port, log } = options;
  const recorder = new Recorder(options);
  const sockets = new Set<Socket>();
  let loaded: Promise<PageServer> | undefined;
  const serve = async (socket: Socket): Promise<void> => {
    loaded ??= import('./server/page-server.ts').then(async (code) => code.createPageServer(options, recorder));
    const server = await loaded.catch((error: unknown) => {
      loaded = undefined;
      throw error;
    });
    await server.take(socket);
  };
  const accept = (socket: Socket): void => {
    socket.on('error', () => socket.destroy());
    const ofOne = [...sockets].filter(({ remoteAddress }) => remoteAddress === socket.remoteAddress);
    if (sockets.size >= CONNECTIONS_MAX || ofOne.length >= CONNECTIONS_OF_ONE_MAX) return void socket.destroy();
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    serve(socket).catch((error: unknown) => {
      log.warn('the page cannot be served', { error });
      socket.destroy();
    });
  };
  const listener = (): Server =>
    createServer({ pauseOnConnect: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEPALIVE_MS }, accept);
  const own = listener();
  listenWhenFree(own, { host, port }, log);
  try {
    await runTogether([recorder, { run: async (stop) => holdUsualPorts(options, listener, stop) }], signal);
  } finally {
    own.close();
    for (const socket of sockets) socket.destroy();
    (await loaded?.catch(() => undefined))?.close();
  }
}

/** Listens at 443 and 80, but leaves each to a pod in the board's own network that names it: the owner's Ingress controller. */
async function holdUsualPorts(options: DashboardOptions, listener: () => Server, signal: AbortSignal): Promise<void> {
  const { client, usualPorts, nodeName, bindAddress: host, clock, log } = options;
  if (usualPorts === undefined) return untilAborted(signal);
  const fieldSelector = `spec.nodeName=${nodeName},spec.hostNetwork=true`;
  const rivals = createInformer(client, pods, { fieldSelector, clock, log });
  const open = new Map<number, Server>();
  const hold = (port: number, isWanted: boolean, make: () => Server): void => {
    if (isWanted === open.has(port)) return;
    open.get(port)?.close();
    open.delete(port);
    if (!isWanted) return;
    const server = make();
    open.set(port, server);
    listenWhenFree(server, { host, port }, log);
  };
  const sync = (): void => {
    const containers = rivals.lister.list().flatMap(({ spec }) => spec?.containers ?? []);
    const taken = new Set(containers.flatMap(({ ports = [] }) => ports.map(({ containerPort }) => containerPort)));
    const hasHttps = !signal.aborted && !taken.has(usualPorts.https);
    hold(usualPorts.https, hasHttps, listener);
    hold(usualPorts.http, hasHttps && !taken.has(usualPorts.http), redirector);
  };
  const follow = async (stop: AbortSignal): Promise<void> => {
    await rivals.synced(stop);
    rivals.onChange(sync);
    sync();
    await untilAborted(stop);
  };
  try {
    await runTogether([rivals, { run: follow }], signal);
  } finally {
    for (const server of open.values()) server.close();
  }
}

/** Sends people who leave out `https://` to the page. */
function redirector(): Server {
  const server = createHttpServer(({ headers }, response) => {
    const [name] = /^[\w.-]+/.exec(headers.host ?? '') ?? [];
    response.writeHead(name ? 302 : 400, { connection: 'close', ...(name ? { location: `https://${name}/` } : {}) });
    response.end();
  });
  server.maxConnections = CONNECTIONS_OF_ONE_MAX;
  return server.setTimeout(REDIRECT_IDLE_MS).unref();
}
