import { isDeepStrictEqual } from 'node:util';
import type { DiscoveryEndpointPort, Endpoint, EndpointSlice } from '../../api/objects.ts';

/** Endpoints per slice (upstream's --max-endpoints-per-slice). */
const ENDPOINTS_MAX = 100;

/** Label of a slice: the Service that it is of. */
export const SERVICE_NAME = 'kubernetes.io/service-name';
/** Label of a slice: who writes it. Others' slices are left alone. */
export const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by';
/** Annotation of a slice: the time of the change that it was last written for. */
export const TRIGGER_TIME = 'endpoints.kubernetes.io/last-change-trigger-time';

/** The owner of slices, and what each slice says of it. */
export interface SliceOwner {
  readonly kind: 'Service' | 'Endpoints';
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly labels: Readonly<Record<string, string>>;
  /** All that they have beside the trigger time; absent: whatever others put there stays. */
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Endpoints that share their ports: what one slice may hold. */
export interface EndpointGroup {
  readonly addressType: 'IPv4' | 'IPv6';
  readonly ports: readonly DiscoveryEndpointPort[];
  readonly endpoints: readonly Endpoint[];
}

/** The writes that bring the slices to what is wanted. */
export interface SlicePlan {
  readonly create: readonly EndpointSlice[];
  readonly update: readonly EndpointSlice[];
  readonly delete: readonly EndpointSlice[];
}

/**
 * The fewest writes that make the slices hold these groups: endpoints stay in their slice, changed ones are changed in
 * place, new ones fill up the slices that are written anyway, then those with room, then new slices (KEP-752).
 */
export function planEndpointSlices(
  owner: SliceOwner,
  existing: readonly EndpointSlice[],
  groups: readonly EndpointGroup[],
): SlicePlan {
  const plan = { create: [] as EndpointSlice[], update: [] as EndpointSlice[], delete: [] as EndpointSlice[] };
  const used = new Set<EndpointSlice>();
  // Slices of an earlier owner of this name go with that owner.
  const present = existing.filter((slice) => isOf(owner, slice));
  for (const group of groups) {
    const own = present.filter(
      (slice) => slice.addressType === group.addressType && isSamePorts(slice.ports ?? [], group.ports),
    );
    own.forEach((slice) => used.add(slice));
    planGroup(owner, own, group, plan);
  }
  plan.delete.push(...existing.filter((slice) => !used.has(slice)));
  return recycled(owner, plan);
}

/** A slice that would go is written anew where another would be made: one write less, and the Service never has both. */
function recycled(owner: SliceOwner, plan: SlicePlan): SlicePlan {
  const create = [...plan.create];
  const update = [...plan.update];
  const gone = plan.delete.filter((slice) => {
    const at = isOf(owner, slice) ? create.findIndex(({ addressType }) => addressType === slice.addressType) : -1;
    if (at < 0) return true;
    for (const made of create.splice(at, 1)) update.push({ ...made, metadata: marked(owner, slice) });
    return false;
  });
  return { create, update, delete: gone };
}

function isOf(owner: SliceOwner, slice: EndpointSlice): boolean {
  return slice.metadata?.ownerReferences?.some(({ uid }) => uid === owner.uid) === true;
}

function isSamePorts(a: readonly DiscoveryEndpointPort[], b: readonly DiscoveryEndpointPort[]): boolean {
  const text = (ports: readonly DiscoveryEndpointPort[]): string[] =>
    ports.map(({ name, port, protocol, appProtocol }) => `${name}/${port}/${protocol}/${appProtocol ?? ''}`).sort();
  return isDeepStrictEqual(text(a), text(b));
}

/** Two endpoints are the same one when they are of the same pod at the same address. */
function identity(endpoint: Endpoint): string {
  return `${endpoint.addresses[0]}/${endpoint.targetRef?.uid ?? ''}`;
}

function planGroup(
  owner: SliceOwner,
  slices: readonly EndpointSlice[],
  group: EndpointGroup,
  plan: { create: EndpointSlice[]; update: EndpointSlice[]; delete: EndpointSlice[] },
): void {
  const wanted = new Map(group.endpoints.map((endpoint) => [identity(endpoint), endpoint]));
  const kept = slices.map((slice) => {
    const endpoints = (slice.endpoints ?? []).flatMap((endpoint) => {
      const now = wanted.get(identity(endpoint));
      if (now === undefined) return [];
      wanted.delete(identity(endpoint));
      return [now];
    });
    const changed = !isDeepStrictEqual(endpoints, slice.endpoints ?? []) || !isMarked(owner, slice);
    return { slice, endpoints, changed };
  });
  const rest = [...wanted.values()];
  const byChange = kept.toSorted(
    (a, b) => Number(b.changed) - Number(a.changed) || b.endpoints.length - a.endpoints.length,
  );
  for (const one of byChange) {
    if (rest.length === 0) break;
    const fill = rest.splice(0, Math.max(0, ENDPOINTS_MAX - one.endpoints.length));
    if (fill.length === 0) continue;
    one.endpoints.push(...fill);
    one.changed = true;
  }
  while (rest.length > 0) plan.create.push(newSlice(owner, group, rest.splice(0, ENDPOINTS_MAX)));
  const filled = kept.filter(({ endpoints }) => endpoints.length > 0);
  // One empty slice stays as a sign that the owner was looked at.
  const keepEmpty = filled.length === 0 && plan.create.length === 0 ? kept[0] : undefined;
  if (keepEmpty === undefined && filled.length === 0 && plan.create.length === 0)
    plan.create.push(newSlice(owner, group, []));
  for (const one of kept) {
    if (one.endpoints.length === 0 && one !== keepEmpty) plan.delete.push(one.slice);
    else if (one.changed)
      plan.update.push({ ...one.slice, endpoints: one.endpoints, metadata: marked(owner, one.slice) });
  }
}

/** Whether the slice says what it is to say of its owner. */
function isMarked({ labels, annotations }: SliceOwner, { metadata }: EndpointSlice): boolean {
  const { [TRIGGER_TIME]: _, ...told } = metadata?.annotations ?? {};
  const hasAnnotations = annotations === undefined || isDeepStrictEqual(told, annotations);
  return isDeepStrictEqual({ ...metadata?.labels }, labels) && hasAnnotations;
}

function marked({ labels, annotations }: SliceOwner, { metadata }: EndpointSlice): EndpointSlice['metadata'] {
  return { ...metadata, labels, ...(annotations === undefined ? {} : { annotations }) };
}

function newSlice(owner: SliceOwner, group: EndpointGroup, endpoints: Endpoint[]): EndpointSlice {
  const { kind, namespace, name, uid, labels, annotations = {} } = owner;
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      namespace,
      generateName: `${name}-`,
      labels,
      annotations,
      ownerReferences: [{ apiVersion: 'v1', kind, name, uid, controller: true, blockOwnerDeletion: true }],
    },
    addressType: group.addressType,
    endpoints,
    ports: [...group.ports],
  };
}
