import type { ServerResponse } from 'node:http';
import type { Node } from '../api/objects.ts';
import type { Clock } from '../process/clock.ts';
import { runStatusServer, type StatusServerOptions } from '../wire/status-server.ts';
import type { ProxyMetrics } from './proxy-metrics.ts';

export interface HealthOptions {
  readonly metrics: ProxyMetrics;
  readonly clock: Clock;
  /** This node's object as last seen. */
  readonly node: () => Node | undefined;
}

type Place = Omit<StatusServerOptions, 'respond'>;

/** The taint that the cluster autoscaler puts on a node that it is about to take away (KEP-3836). */
const LEAVING_TAINT = 'ToBeDeletedByClusterAutoscaler';

/**
 * Serves /healthz and /livez until aborted, as kube-proxy on port 10256: /healthz also says no on a node that leaves
 * (KEP-3836), so that load balancers drain it.
 */
export async function runHealthServer(options: HealthOptions, at: Place, signal: AbortSignal): Promise<void> {
  const respond: StatusServerOptions['respond'] = (path, response) => {
    if (path !== '/healthz' && path !== '/livez') return answer(response, 404, 'text/plain', '404 page not found\n');
    const { status, body } = healthAnswer(options, path);
    return answer(response, status, 'application/json', JSON.stringify(body));
  };
  await runStatusServer({ ...at, respond }, signal);
}

/** Serves /metrics and /proxyMode until aborted, as kube-proxy on 127.0.0.1:10249. */
export async function runMetricsServer(metrics: ProxyMetrics, at: Place, signal: AbortSignal): Promise<void> {
  const respond: StatusServerOptions['respond'] = async (path, response) => {
    const { registry } = metrics;
    if (path === '/metrics') return answer(response, 200, registry.contentType, await registry.metrics());
    if (path === '/proxyMode') return answer(response, 200, 'text/plain', 'nftables');
    return answer(response, 404, 'text/plain', '404 page not found\n');
  };
  await runStatusServer({ ...at, respond }, signal);
}

/** What /healthz and /livez say. */
export function healthAnswer(
  { metrics, clock, node }: HealthOptions,
  path: '/healthz' | '/livez',
): { status: number; body: object } {
  const nowMs = clock.nowMs();
  const { metadata, spec } = node() ?? {};
  const isLeaving = spec?.taints?.some(({ key }) => key === LEAVING_TAINT) === true;
  const nodeEligible = metadata?.deletionTimestamp === undefined && !isLeaving;
  const isHealthy = metrics.isHealthy(nowMs);
  const isOk = isHealthy && (nodeEligible || path === '/livez');
  const lastUpdated = new Date(isHealthy ? nowMs : (metrics.syncedMs ?? 0)).toISOString();
  return {
    status: isOk ? 200 : 503,
    body: { lastUpdated, currentTime: new Date(nowMs).toISOString(), nodeEligible },
  };
}

function answer(response: ServerResponse, status: number, type: string, body: string): void {
  response.writeHead(status, { 'content-type': type, 'x-content-type-options': 'nosniff' }).end(body);
}
