import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Exchange } from '../apiserver/exchange.ts';
import { Health, type HealthCheck } from '../apiserver/health.ts';
import { sendError, sendNotFound } from '../apiserver/send-error.ts';
import { StatusError } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { AccessReviewer } from '../client/delegated/access-reviewer.ts';
import { Authenticator, type Caller } from '../client/delegated/authenticator.ts';
import { systemClock } from '../process/clock.ts';
import { listenUntilAborted, makeHttpsServer, renewContext } from '../wire/https-server.ts';
import type { Log } from '../process/log.ts';
import type { MetricRegistry } from '../process/metrics.ts';
import { runTogether } from '../process/run-together.ts';
import { PartServerTls, type PartServerTlsFiles } from './part-server-tls.ts';

/** Where a part says how it is, by the flags of its upstream twin. */
export interface PartServerOptions extends PartServerTlsFiles {
  readonly bindAddress: string;
  readonly securePort: number;
  /** Paths that anybody may read; one that ends in `*` stands for all that begin with it (--authorization-always-allow-paths). */
  readonly alwaysAllowPaths: readonly string[];
}

/** What it says. */
export interface PartServerContent {
  /** Registries to show; a metric's name must be in one of them alone. */
  readonly metrics: readonly Pick<MetricRegistry, 'metrics'>[];
  /** Plain texts by path. */
  readonly pages?: ReadonlyMap<string, () => Promise<string>>;
  readonly checks: readonly HealthCheck[];
}

/** What anybody may read, unless told otherwise: load balancers have no token. */
export const HEALTH_PATHS = ['/healthz', '/readyz', '/livez'];

const CONNECTIONS_MAX = 200;
const METRICS = /^\/metrics\/?$/;
const ADMINISTRATORS = 'system:masters';
const ANONYMOUS: Caller = {
  username: 'system:anonymous',
  uid: '',
  groups: ['system:unauthenticated'],
  extra: {},
};

/**
 * Serves /healthz, /livez, /readyz and /metrics over TLS until aborted, as kube-scheduler on port 10259 and
 * kube-controller-manager on 10257: who asks and whether they may is the API server's to say (k8s.io/apiserver delegated
 * authentication and authorization).
 *
 * @throws Error when the address cannot be listened on, or a file not read
 */
export async function runPartServer(
  options: PartServerOptions,
  content: PartServerContent,
  { client, log }: { readonly client: ApiClient; readonly log: Log },
  signal: AbortSignal,
): Promise<void> {
  const tls = await PartServerTls.open(options, client, log);
  const gate = new Gate(options, client);
  const health = new Health(content.checks);
  const server = makeHttpsServer(tls.current, CONNECTIONS_MAX);
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    const exchange = new Exchange(request, response, signal);
    answer(exchange, request, { ...content, gate, health }).catch((error: unknown) => sendError(exchange, error, log));
  });
  const listen = async (): Promise<void> => {
    server.listen(options.securePort, options.bindAddress);
    await once(server, 'listening');
  };
  await runTogether(
    [
      { run: async (stop) => listenUntilAborted(server, listen, stop) },
      { run: async (stop) => tls.follow(renewContext.bind(undefined, server), stop) },
    ],
    signal,
  );
}

interface Answerers extends PartServerContent {
  readonly gate: Gate;
  readonly health: Health;
}

async function answer(
  exchange: Exchange,
  request: IncomingMessage,
  { gate, health, metrics, pages }: Answerers,
): Promise<void> {
  await gate.admit(exchange, request);
  if (METRICS.test(exchange.path)) {
    const texts = await Promise.all(metrics.map(async (registry) => registry.metrics()));
    return exchange.send(200, 'text/plain; version=0.0.4; charset=utf-8', texts.join(''));
  }
  const page = pages?.get(exchange.path);
  if (page !== undefined) return exchange.send(200, 'text/plain; charset=utf-8', await page());
  if (!(await health.handle(exchange))) await sendNotFound(exchange);
}

/** Lets requests in, or not. */
class Gate {
  readonly #always: readonly string[];
  readonly #authenticator: Authenticator;
  readonly #reviewer: AccessReviewer;

  constructor({ alwaysAllowPaths }: PartServerOptions, client: ApiClient) {
    const nowMs = (): number => systemClock.monotonicMs();
    this.#always = alwaysAllowPaths;
    this.#authenticator = new Authenticator(client, nowMs);
    this.#reviewer = new AccessReviewer(client, nowMs);
  }

  /** @throws StatusError Unauthorized, Forbidden, InternalError; upstream's texts */
  async admit({ path, method, signal }: Exchange, request: IncomingMessage): Promise<void> {
    if (this.#always.some((one) => isMatch(one, path))) return;
    const caller = await this.#authenticate(request, signal);
    if (caller.groups.includes(ADMINISTRATORS)) return;
    const verb = method.toLowerCase();
    const isAllowed = await this.#reviewer.isAllowed(caller, { nonResourceAttributes: { path, verb } }, signal);
    if (isAllowed) return;
    const who = JSON.stringify(caller.username);
    throw new StatusError('Forbidden', `forbidden: User ${who} cannot ${verb} path ${JSON.stringify(path)}`, {
      details: {},
    });
  }

  async #authenticate(request: IncomingMessage, signal: AbortSignal): Promise<Caller> {
    const caller = await this.#authenticator.authenticate(request, signal).catch(() => undefined);
    if (caller !== undefined) return caller;
    // An invalid token, or one that cannot be checked now, does not count as anonymous.
    if (/^bearer /i.test(request.headers.authorization ?? '')) throw new StatusError('Unauthorized', 'Unauthorized');
    return ANONYMOUS;
  }
}

function isMatch(allowed: string, path: string): boolean {
  return allowed.endsWith('*') ? path.startsWith(allowed.slice(0, -1)) : path === allowed;
}
