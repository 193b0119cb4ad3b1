import { canonicalIp, type IpFamily } from '../../api/address.ts';
import type { Service, ServiceSpec } from '../../api/objects.ts';
import { invalid, invalidObject } from '../../api/field-error.ts';
import type { ServiceRange } from '../../api/service-range.ts';
import type { Reservation, StrategyContext } from '../registry/strategy.ts';
import type { ClusterIpAllocator, Holder } from './cluster-ip-allocator.ts';
import type { NodePortAllocator } from './node-port-allocator.ts';
import { chooseFamilies } from './service-families.ts';
import { readyRanges } from './service-ranges.ts';
import { addressesOf, needsClusterIp, needsHealthCheckPort, needsNodePorts, nodePortsOf } from './service-fields.ts';

/** What Services are given addresses and ports from. */
export interface ServiceAllocators {
  readonly addresses: ClusterIpAllocator;
  /** The ranges that this server was started with. Services can have their families, and get the first by default. */
  readonly ranges: readonly ServiceRange[];
  readonly ports: NodePortAllocator;
}

/** The first node port that a dry run shows, as upstream's does: it lies outside the usual range. */
const DRY_RUN_PORT = 32_769;

/** This signal never aborts: addresses are given back even when the client has gone. */
const NEVER_ABORTED = new AbortController().signal;

/**
 * Gives a Service what its type needs and it has not yet, in place. Commit gives back what the old object had and the
 * new one has not; rollback gives back what was taken now.
 */
export async function allocate(
  service: Service,
  old: Service | null,
  allocators: ServiceAllocators,
  context: StrategyContext,
): Promise<Reservation> {
  const spec = service.spec ?? {};
  service.spec = spec;
  const before = old?.spec ?? {};
  const holder = holderOf(service);
  const undo: (() => Promise<void>)[] = [];
  const rollback = async (): Promise<void> => {
    for (const step of undo.splice(0)) await step();
  };
  try {
    if (needsClusterIp(spec)) await allocateAddresses(service, before, { allocators, context, holder, undo });
    await allocatePorts(service, before, { allocators, context, holder, undo });
  } catch (error) {
    await rollback();
    throw error;
  }
  return {
    rollback,
    commit: async () => {
      if (context.isDryRun) return;
      const kept = new Set(addressesOf(spec));
      for (const address of addressesOf(before)) {
        if (!kept.has(address)) await allocators.addresses.release(address, holder, NEVER_ABORTED);
      }
      const keptPorts = new Set(nodePortsOf(spec));
      await allocators.ports.release(
        nodePortsOf(before).filter((port) => !keptPorts.has(port)),
        NEVER_ABORTED,
      );
    },
  };
}

/** Gives back all that a Service had. */
export async function releaseAll(service: Service, { addresses, ports }: ServiceAllocators): Promise<void> {
  const spec = service.spec ?? {};
  for (const address of addressesOf(spec)) await addresses.release(address, holderOf(service), NEVER_ABORTED);
  await ports.release(nodePortsOf(spec), NEVER_ABORTED);
}

interface Allocation {
  readonly allocators: ServiceAllocators;
  readonly context: StrategyContext;
  readonly holder: Holder;
  readonly undo: (() => Promise<void>)[];
}

async function allocateAddresses(service: Service, before: ServiceSpec, allocation: Allocation): Promise<void> {
  const spec = service.spec ?? {};
  const configured = allocation.allocators.ranges.map(({ family }) => family);
  const families = chooseFamilies(service, before, configured);
  if (spec.clusterIP === 'None') {
    spec.clusterIPs = ['None'];
    return;
  }
  const addresses = (spec.clusterIPs ?? []).map((address) => canonicalIp(address) ?? address);
  for (const [i, family] of families.entries()) {
    const wanted = addresses[i] ?? '';
    if (!addressesOf(before).includes(wanted))
      addresses[i] = await takeAddress(service, { family, wanted }, allocation);
  }
  spec.clusterIP = canonicalIp(spec.clusterIP ?? '') ?? addresses[0] ?? '';
  spec.clusterIPs = addresses;
}

/** Takes the wanted address, or any of the family when that is empty. */
async function takeAddress(
  service: Service,
  { family, wanted }: { readonly family: IpFamily; readonly wanted: string },
  { allocators, context, holder, undo }: Allocation,
): Promise<string> {
  const { addresses } = allocators;
  const ranges = (await readyRanges(context.registry, allocators.ranges)).filter((range) => range.family === family);
  if (wanted !== '' && !ranges.some((range) => range.includes(wanted)))
    throw refused(service, wanted, 'the provided network does not match the current range');
  if (context.isDryRun) {
    if (wanted !== '' && !(await addresses.isFree(wanted, context.signal)))
      throw refused(service, wanted, 'provided IP is already allocated');
    // As upstream, a dry run shows the range's own address, which no Service ever gets.
    return wanted || ([...ranges, ...allocators.ranges].find((range) => range.family === family)?.at(0) ?? '');
  }
  const taken = wanted === '' ? await addresses.takeAny(ranges, holder, context.signal) : wanted;
  const how = wanted === '' ? 'new' : await addresses.take(wanted, holder, context.signal);
  if (how === 'taken') throw refused(service, wanted, 'provided IP is already allocated');
  if (how === 'new') undo.push(() => addresses.release(taken, holder, NEVER_ABORTED));
  return taken;
}

function refused(service: Service, address: string, why: string): Error {
  return invalidObject('Service', service.metadata?.name ?? '', [
    invalid('spec.clusterIPs', [address], `failed to allocate IP ${address}: ${why}`),
  ]);
}

async function allocatePorts(service: Service, before: ServiceSpec, allocation: Allocation): Promise<void> {
  const spec = service.spec ?? {};
  const { allocators, context, undo } = allocation;
  const { ports } = allocators;
  const own = new Set(nodePortsOf(before));
  const wanted = nodePortsOf(spec).filter((port) => !own.has(port));
  for (const port of wanted) {
    if (!ports.includes(port))
      throw refusedPort(
        service,
        port,
        `provided port is not in the valid range. The range of valid ports is ${ports.text}`,
      );
  }
  // TCP and UDP of one number share one node port, as the DNS Service would have it.
  const open = needsNodePorts(spec) ? (spec.ports ?? []).filter(({ nodePort }) => !nodePort) : [];
  const groups = groupByPort(open);
  const needsCheck = needsHealthCheckPort(spec) && !spec.healthCheckNodePort;
  if (wanted.length + groups.length === 0 && !needsCheck) return;
  const count = groups.length + (needsCheck ? 1 : 0);
  const taken = context.isDryRun
    ? Array.from({ length: count }, (_, i) => DRY_RUN_PORT + i)
    : await ports.take(wanted, count, context.signal);
  if ('taken' in taken) throw refusedPort(service, taken.taken, 'provided port is already allocated');
  if (!context.isDryRun) undo.push(() => ports.release([...wanted, ...taken], NEVER_ABORTED));
  for (const [i, group] of groups.entries()) {
    for (const port of group) port.nodePort = taken[i] ?? 0;
  }
  if (needsCheck) spec.healthCheckNodePort = taken.at(-1) ?? 0;
}

type Ports = NonNullable<ServiceSpec['ports']>;

function groupByPort(ports: Ports): Ports[] {
  const groups = new Map<number, Ports>();
  const rest: Ports[] = [];
  for (const port of ports) {
    const group = groups.get(port.port);
    if (group === undefined) groups.set(port.port, [port]);
    else if (group.some(({ protocol }) => protocol === port.protocol)) rest.push([port]);
    else group.push(port);
  }
  return [...groups.values(), ...rest];
}

function refusedPort(service: Service, port: number, why: string): Error {
  const index = (service.spec?.ports ?? []).findIndex(({ nodePort }) => nodePort === port);
  return invalidObject('Service', service.metadata?.name ?? '', [
    invalid(`spec.ports[${Math.max(index, 0)}].nodePort`, port, why),
  ]);
}

function holderOf({ metadata }: Service): Holder {
  return { namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' };
}
