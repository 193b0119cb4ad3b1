import type { KubeObject, Namespace, PriorityClass, ServiceCIDR } from '../../api/objects.ts';
import { ignoring, isReason } from '../../api/status.ts';
import { SYSTEM_PRIORITIES } from '../../api/validation/policy.ts';
import { rfc3339 } from '../../api/time.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pauseInStep } from '../../process/pause.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import { DEFAULT_RANGE } from '../strategies/service-ranges.ts';
import { kubernetesService, type KubernetesServiceOptions } from './kubernetes-service.ts';

const RANGES = 'servicecidrs.networking.k8s.io';
const NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease'];
const PRIORITY_DESCRIPTIONS: Readonly<Record<string, string>> = {
  'system-node-critical': 'Used for system critical pods that must not be moved from their current node.',
  'system-cluster-critical':
    'Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.',
};
/** As often as upstream looks after the `kubernetes` Service. */
const INTERVAL_MS = 10_000;

interface EssentialsOptions {
  readonly registry: RegistryAccess;
  readonly service: KubernetesServiceOptions;
  readonly clock: Clock;
  readonly log: Log;
}

/** Makes what every cluster has: its namespaces, the priorities of its own pods, and the Service by which pods reach the API. */
export async function ensureEssentials(registry: RegistryAccess, service: KubernetesServiceOptions): Promise<void> {
  for (const name of NAMESPACES) {
    const namespace: Namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    await ensure(registry, 'namespaces', namespace);
  }
  for (const [name, value] of Object.entries(SYSTEM_PRIORITIES)) {
    const description = PRIORITY_DESCRIPTIONS[name] ?? '';
    const apiVersion = 'scheduling.k8s.io/v1';
    const priorityClass: PriorityClass = { apiVersion, kind: 'PriorityClass', metadata: { name }, value, description };
    await ensure(registry, 'priorityclasses.scheduling.k8s.io', priorityClass);
  }
  await ensure(registry, 'services', kubernetesService(service));
  await ensureRange(registry, service.ranges);
}

/** Says where Services get their addresses: kube-apiserver, in our place, gives none before (defaultservicecidr). */
async function ensureRange(registry: RegistryAccess, ranges: readonly string[]): Promise<void> {
  const name = DEFAULT_RANGE;
  const apiVersion = 'networking.k8s.io/v1';
  const wanted: ServiceCIDR = { apiVersion, kind: 'ServiceCIDR', metadata: { name }, spec: { cidrs: [...ranges] } };
  await ensure(registry, RANGES, wanted);
  const found = await registry.get<ServiceCIDR>(RANGES, '', name, { freshness: 'cache' }).catch(() => undefined);
  const present = found?.spec?.cidrs?.join();
  if (ranges.length === 2 && present === ranges[0]) {
    const widen = (current: ServiceCIDR): ServiceCIDR => ({ ...current, spec: { cidrs: [...ranges] } });
    await registry.update<ServiceCIDR>(RANGES, '', name, widen).catch(ignoring('NotFound'));
  }
  if (found?.status?.conditions !== undefined || present !== ranges.join()) return;
  const ready = { type: 'Ready', status: 'True', reason: '', message: 'Kubernetes default Service CIDR is ready' };
  const say = (current: ServiceCIDR): ServiceCIDR => ({
    ...current,
    status: { conditions: [{ ...ready, lastTransitionTime: rfc3339(Date.now()) }] },
  });
  await registry.update<ServiceCIDR>(RANGES, '', name, say, 'status').catch(ignoring('NotFound'));
}

/** Makes it again when somebody has deleted it, as `kubectl delete all --all` does (pkg/controlplane/controller). */
export async function runEssentials(options: EssentialsOptions, signal: AbortSignal): Promise<void> {
  const { registry, service, clock, log } = options;
  while (!signal.aborted) {
    await pauseInStep(clock, INTERVAL_MS, signal);
    if (signal.aborted) return;
    await ensureEssentials(registry, service).catch((error: unknown) => {
      if (!signal.aborted) log.warn('could not look after namespaces and the Service kubernetes', { error });
    });
  }
}

/** Looks into the cache first: mostly it is all there, and nothing is written. */
async function ensure(registry: RegistryAccess, resource: string, object: KubeObject): Promise<void> {
  const { namespace = '', name = '' } = object.metadata ?? {};
  try {
    await registry.get(resource, namespace, name, { freshness: 'cache' });
  } catch (error) {
    if (!isReason(error, 'NotFound')) throw error;
    await registry.create(resource, object).catch(ignoring('AlreadyExists')); // of several servers one is first
  }
}
