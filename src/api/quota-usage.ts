import type {
  PersistentVolumeClaim,
  Pod,
  PodAffinityTerm,
  ResourceClaim,
  ResourceQuota,
  Service,
  UnknownObject,
} from './objects.ts';
import { podLimits, podRequests, type Resources } from './pod-requests.ts';
import { qosClass } from './qos-class.ts';
import { canonicalQuantity, formatMilli, parseNano } from './quantity.ts';

/** How much of what a quota counts (pkg/quota/v1): canonical quantities by resource name. */
export type Usage = Readonly<Record<string, string>>;

type Scope = NonNullable<NonNullable<NonNullable<ResourceQuota['spec']>['scopeSelector']>['matchExpressions']>[number];

/** Kinds that a quota may also count by their plain name. */
const PLAIN = new Set([
  'configmaps',
  'persistentvolumeclaims',
  'pods',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'services',
]);
const COMPUTE = ['cpu', 'memory', 'ephemeral-storage'];
/** A quota of these needs pods that say them for each container: a rule that upstream regrets and keeps. */
const EXPLICIT = ['cpu', 'memory', 'requests.cpu', 'requests.memory', 'limits.cpu', 'limits.memory'];
const STORAGE_CLASS = '.storageclass.storage.k8s.io/';
const DEVICE_CLASS = '.deviceclass.resource.k8s.io/devices';
const DEVICE_CLAIMS = 'resourceclaims.resource.k8s.io';
/** The most that a claim can be given. */
const ALL_DEVICES = 32;
const NANO = 1_000_000_000n;

/**
 * What one object uses of a namespace's quotas.
 * @param resource the plural with its group, as `pods` or `deployments.apps`
 */
export function usageOf(resource: string, object: UnknownObject, nowMs: number): Usage {
  const counted = { [`count/${resource}`]: '1' };
  if (resource === 'pods')
    return isCharged(object as Pod, nowMs) ? { ...counted, ...podUsage(object as Pod) } : counted;
  const plain = PLAIN.has(resource) ? { [resource]: '1' } : {};
  if (resource === 'services') return { ...counted, ...plain, ...serviceUsage(object as Service) };
  if (resource === 'persistentvolumeclaims')
    return { ...counted, ...plain, ...claimUsage(object as PersistentVolumeClaim) };
  if (resource === DEVICE_CLAIMS) return { ...counted, ...deviceUsage(object as Partial<ResourceClaim>) };
  return { ...counted, ...plain };
}

/** The resource whose objects a quota's entry counts; null for one that nobody counts. */
export function countedBy(name: string): string | null {
  if (name.startsWith('count/')) return name.slice('count/'.length);
  if (name.startsWith('services.')) return 'services';
  if (name === 'requests.storage' || name.includes(STORAGE_CLASS)) return 'persistentvolumeclaims';
  if (name.endsWith(DEVICE_CLASS)) return DEVICE_CLAIMS;
  if (PLAIN.has(name)) return name;
  return /^(?:requests\.|limits\.|hugepages-)/.test(name) || COMPUTE.includes(name) ? 'pods' : null;
}

/** Whether the quota is about this object: its scopes apply, and it counts something of such objects. */
export function quotaMatches({ spec = {} }: ResourceQuota, resource: string, object: UnknownObject): boolean {
  const scopes: readonly Scope[] = [
    ...(spec.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' as const })),
    ...(spec.scopeSelector?.matchExpressions ?? []),
  ];
  return (
    Object.keys(spec.hard ?? {}).some((name) => countedBy(name) === resource) &&
    scopes.every((scope) => isInScope(scope, resource, object))
  );
}

/** What the quota wants said that the pod leaves open, as `limits.cpu for: web; memory for: web`; empty when all is said. */
export function unsaid(names: readonly string[], pod: Pod): string {
  const { containers = [], initContainers = [], resources } = pod.spec ?? {};
  if (resources?.limits !== undefined || resources?.requests !== undefined) return '';
  return names
    .filter((name) => EXPLICIT.includes(name))
    .toSorted()
    .flatMap((name) => {
      const [side, resource = side] = name.replace(/^(cpu|memory)$/, 'requests.$1').split('.');
      const silent = [...containers, ...initContainers]
        .filter((one) => one.resources?.[side === 'limits' ? 'limits' : 'requests']?.[resource ?? ''] === undefined)
        .map((one) => one.name);
      return silent.length === 0 ? [] : [`${name} for: ${[...new Set(silent)].toSorted().join(',')}`];
    })
    .join('; ');
}

/** Adds usages, or takes the second away; what both lack stays out. */
export function addUsage(usage: Usage, more: Usage, sign: 1 | -1 = 1): Usage {
  const names = new Set([...Object.keys(usage), ...Object.keys(more)]);
  return Object.fromEntries(
    Array.from(names, (name) => {
      const nano = parseNano(usage[name] ?? 0) + BigInt(sign) * parseNano(more[name] ?? 0);
      return [name, formatAmount(name, nano)];
    }),
  );
}

/** The entries that `names` holds. */
export function pickUsage(usage: Usage, names: readonly string[]): Usage {
  return Object.fromEntries(Object.entries(usage).filter(([name]) => names.includes(name)));
}

/** Amounts of bytes keep a binary suffix where they have one. */
function formatAmount(name: string, nano: bigint): string {
  const isBinary = /memory|storage|hugepages/.test(name) && nano % (1024n * NANO) === 0n;
  return canonicalQuantity(isBinary ? `${nano / (1024n * NANO)}Ki` : `${nano}n`);
}

/** Pods that have ended, or should have, leave their room to others. */
function isCharged({ metadata, status }: Pod, nowMs: number): boolean {
  if (status?.phase === 'Failed' || status?.phase === 'Succeeded') return false;
  if (metadata?.deletionTimestamp === undefined) return true;
  return nowMs <= Date.parse(metadata.deletionTimestamp) + (metadata.deletionGracePeriodSeconds ?? 0) * 1000;
}

function podUsage(pod: Pod): Usage {
  const usage: Record<string, string> = { pods: '1' };
  for (const [name, amount] of amounts(podRequests(pod))) {
    if (!name.includes('/')) usage[name] = amount;
    usage[`requests.${name}`] = amount;
  }
  for (const [name, amount] of amounts(podLimits(pod))) if (COMPUTE.includes(name)) usage[`limits.${name}`] = amount;
  return usage;
}

function amounts(resources: Resources): (readonly [name: string, amount: string])[] {
  return Array.from(resources, ([name, amount]) => [
    name,
    name === 'cpu' ? formatMilli(amount) : formatAmount(name, BigInt(amount) * NANO),
  ]);
}

function serviceUsage({ spec = {} }: Service): Usage {
  const { type, ports = [], allocateLoadBalancerNodePorts } = spec;
  const isBalanced = type === 'LoadBalancer';
  const hasPorts = type === 'NodePort' || isBalanced;
  const open = isBalanced && allocateLoadBalancerNodePorts === false ? ports.filter(({ nodePort }) => nodePort) : ports;
  return {
    'services.loadbalancers': isBalanced ? '1' : '0',
    'services.nodeports': String(hasPorts ? open.length : 0),
  };
}

/** Devices by their class. Of a request's alternatives only one is given, so each class counts with its largest. */
function deviceUsage({ spec }: Partial<ResourceClaim>): Usage {
  const counts = new Map<string, number>();
  for (const { exactly, firstAvailable = [] } of spec?.devices?.requests ?? []) {
    const ways = [...firstAvailable, ...(exactly === undefined ? [] : [exactly])];
    for (const [name, same] of Map.groupBy(ways, (way) => way.deviceClassName)) {
      const most = Math.max(
        ...same.map(({ allocationMode, count = 1 }) => (allocationMode === 'All' ? ALL_DEVICES : count)),
      );
      counts.set(name, (counts.get(name) ?? 0) + most);
    }
  }
  return Object.fromEntries([...counts].map(([name, count]) => [`${name}${DEVICE_CLASS}`, canonicalQuantity(count)]));
}

function claimUsage({ metadata, spec }: PersistentVolumeClaim): Usage {
  const storageClass = metadata?.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec?.storageClassName;
  const amount = spec?.resources?.requests?.['storage'];
  const size: Usage = amount === undefined ? {} : { 'requests.storage': canonicalQuantity(amount) };
  if (!storageClass) return size;
  const ofClass = { ...size, persistentvolumeclaims: '1' };
  return {
    ...size,
    ...Object.fromEntries(
      Object.entries(ofClass).map(([name, used]) => [`${storageClass}${STORAGE_CLASS}${name}`, used]),
    ),
  };
}

function isInScope(scope: Scope, resource: string, object: UnknownObject): boolean {
  if (resource === 'persistentvolumeclaims' && scope.scopeName === 'VolumeAttributesClass')
    return meets(scope, (object as PersistentVolumeClaim).spec?.volumeAttributesClassName);
  if (resource !== 'pods') return false;
  const pod = object as Pod;
  switch (scope.scopeName) {
    case 'Terminating':
      return pod.spec?.activeDeadlineSeconds !== undefined;
    case 'NotTerminating':
      return pod.spec?.activeDeadlineSeconds === undefined;
    case 'BestEffort':
      return qosClass(pod) === 'BestEffort';
    case 'NotBestEffort':
      return qosClass(pod) !== 'BestEffort';
    case 'PriorityClass':
      return meets(scope, pod.spec?.priorityClassName);
    case 'CrossNamespacePodAffinity':
      return affinityTerms(pod).some(({ namespaces = [], namespaceSelector }) => {
        return namespaces.length > 0 || namespaceSelector !== undefined;
      });
    default:
      return false;
  }
}

function meets({ operator, values = [] }: Scope, value: string | undefined): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'DoesNotExist':
      return !value;
    default:
      return Boolean(value);
  }
}

function affinityTerms({ spec }: Pod): readonly PodAffinityTerm[] {
  return [spec?.affinity?.podAffinity, spec?.affinity?.podAntiAffinity].flatMap((side) => [
    ...(side?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(side?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ]);
}
