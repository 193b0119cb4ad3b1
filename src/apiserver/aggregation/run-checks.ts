import type { APIService, EndpointSlice, Service } from '../../api/objects.ts';
import { conditionOf } from '../../api/condition.ts';
import { errorText } from '../../api/error-text.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { rfc3339 } from '../../api/time.ts';
import { backoffMs } from '../../process/backoff.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause } from '../../process/pause.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import type { Aggregator } from './aggregator.ts';
import { API_SERVICES, type RemoteVersion } from './api-services.ts';
import { fetchDocuments } from './remote-documents.ts';

/** A server that answers is asked again after this (kube-aggregator's resync). */
const AGAIN_MS = 30_000;
/** One that does not is asked again after the first, then twice as long each time, up to the second. */
const FAILED_MS = 500;
const FAILED_MAX_MS = 5000;

interface ChecksOptions {
  readonly registry: RegistryAccess;
  readonly aggregator: Aggregator;
  readonly clock: Clock;
  readonly log: Log;
}

interface Verdict {
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

interface Due {
  /** The remote version without its availability, which our own checks change. */
  readonly source: string;
  atMs: number;
  failures: number;
}

/** Asks the servers behind APIServices whether they answer and what they serve, and says so in their status. */
export async function runChecks(options: ChecksOptions, signal: AbortSignal): Promise<void> {
  const { registry, aggregator, clock } = options;
  const due = new Map<string, Due>();
  let wake = new AbortController();
  aggregator.services.onChange(() => wake.abort());
  await registry.observe<APIService>(API_SERVICES, aggregator.services, signal);
  while (!signal.aborted) {
    wake = new AbortController();
    aggregator.prune();
    const remotes = aggregator.services.all();
    for (const name of due.keys()) if (!remotes.some((remote) => remote.name === name)) due.delete(name);
    await Promise.all(remotes.map((remote) => checkWhenDue(options, remote, due, signal)));
    const nextMs = Math.min(...[...due.values()].map(({ atMs }) => atMs)) - clock.monotonicMs();
    const until = AbortSignal.any([signal, wake.signal]);
    await pause(clock, Math.max(0, Math.min(nextMs, AGAIN_MS)), until);
  }
}

async function checkWhenDue(
  { registry, aggregator, clock, log }: ChecksOptions,
  remote: RemoteVersion,
  all: Map<string, Due>,
  signal: AbortSignal,
): Promise<void> {
  const { isAvailable: _, ...rest } = remote;
  const source = JSON.stringify(rest);
  const known = all.get(remote.name);
  const due = known?.source === source ? known : { source, atMs: 0, failures: 0 };
  all.set(remote.name, due);
  if (due.atMs > clock.monotonicMs()) return;
  try {
    const verdict = await check({ registry, aggregator }, remote, signal);
    due.failures = verdict.status === 'True' ? 0 : due.failures + 1;
    await say(registry, remote.name, { ...verdict, nowMs: clock.nowMs() });
  } catch (error) {
    if (signal.aborted) return;
    due.failures = Infinity;
    log.warn('could not check an APIService', { name: remote.name, error });
  }
  due.atMs = clock.monotonicMs() + (due.failures === 0 ? AGAIN_MS : backoffMs(due.failures, FAILED_MS, FAILED_MAX_MS));
}

async function check(
  { registry, aggregator }: Pick<ChecksOptions, 'registry' | 'aggregator'>,
  remote: RemoteVersion,
  signal: AbortSignal,
): Promise<Verdict> {
  const missing = await whyUnreachable(registry, remote);
  if (missing !== null) {
    aggregator.remember(remote, null);
    return missing;
  }
  try {
    aggregator.remember(remote, await fetchDocuments(aggregator.backends, remote, signal));
    return { status: 'True', reason: 'Passed', message: 'all checks passed' };
  } catch (error) {
    signal.throwIfAborted();
    aggregator.remember(remote, null);
    return { status: 'False', reason: 'FailedDiscoveryCheck', message: errorText(error) };
  }
}

/** What the cluster's own objects say against it; null: nothing. */
async function whyUnreachable(registry: RegistryAccess, { service }: RemoteVersion): Promise<Verdict | null> {
  const { namespace, name, port } = service;
  const no = (reason: string, message: string): Verdict => ({ status: 'False', reason, message });
  const where = `service/${name} in ${JSON.stringify(namespace)}`;
  const found = await registry
    .get<Service>('services', namespace, name, { freshness: 'cache' })
    .catch((error: unknown) => {
      if (isReason(error, 'NotFound')) return null;
      throw error;
    });
  if (found === null) return no('ServiceNotFound', `${where} is not present`);
  if (found.spec?.type !== 'ClusterIP') return null;
  const wanted = found.spec.ports?.find((one) => one.port === port);
  if (wanted === undefined) return no('ServicePortError', `${where} is not listening on port ${port}`);
  const slices = await registry.list<EndpointSlice>('endpointslices.discovery.k8s.io', namespace, {
    freshness: 'cache',
    labelSelector: `kubernetes.io/service-name=${name}`,
  });
  if (slices.length === 0)
    return no('EndpointsNotFound', `cannot find endpointslices for service/${name} in ${JSON.stringify(namespace)}`);
  const portName = wanted.name ?? '';
  const isServed = slices.some(
    ({ ports = [], endpoints = [] }) =>
      ports.some((one) => (one.name ?? '') === portName) &&
      endpoints.some(({ conditions }) => conditions?.ready !== false),
  );
  if (isServed) return null;
  const message = `endpointslices for ${where} have no addresses with port name ${JSON.stringify(portName)}`;
  return no('MissingEndpoints', message);
}

/** Writes only what is new: messages that name another endpoint each time are no reason to write to a card. */
async function say(
  registry: RegistryAccess,
  name: string,
  { status, reason, message, nowMs }: Verdict & { readonly nowMs: number },
): Promise<void> {
  const isSaid = (service: APIService): boolean => {
    const before = conditionOf(service, 'Available');
    return before?.status === status && before.reason === reason;
  };
  const write = registry.update<APIService>(
    API_SERVICES,
    '',
    name,
    (current) => {
      if (isSaid(current)) return null;
      const before = conditionOf(current, 'Available');
      const lastTransitionTime = before?.status === status ? before.lastTransitionTime : rfc3339(nowMs);
      const condition = { type: 'Available', status, lastTransitionTime, reason, message };
      const others = (current.status?.conditions ?? []).filter(({ type }) => type !== 'Available');
      return { ...current, status: { ...current.status, conditions: [...others, condition] } };
    },
    'status',
  );
  await write.catch(ignoring('NotFound')); // gone meanwhile
}
