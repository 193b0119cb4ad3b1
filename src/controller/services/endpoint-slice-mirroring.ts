import { isDeleting } from '../../api/object-facts.ts';
import type { DiscoveryEndpointPort, Endpoint, EndpointAddress, Endpoints, EndpointSubset } from '../../api/objects.ts';
import { endpoints, services } from '../../client/resources.ts';
import { type CreateController, queuedController, queueEach, splitKey } from '../controller.ts';
import {
  type EndpointGroup,
  MANAGED_BY,
  planEndpointSlices,
  SERVICE_NAME,
  type SliceOwner,
  TRIGGER_TIME,
} from './endpoint-slice-plan.ts';
import { OwnSlices } from './own-slices.ts';

/** This controller, under upstream's name. */
const MANAGER = 'endpointslicemirroring-controller.k8s.io';
const SKIP_MIRROR = 'endpointslice.kubernetes.io/skip-mirror';
/** Annotation from the days when leaders were elected by Endpoints. */
const LEADER = 'control-plane.alpha.kubernetes.io/leader';
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * Gives Endpoints that a person wrote for a Service without a selector, such as of the router or the NAS, slices of their own:
 * these are what proxies and DNS read (KEP-752).
 */
export const createEndpointSliceMirroringController: CreateController = (context) => {
  const serviceInformer = context.informers.of(services);
  const informer = context.informers.of(endpoints);
  const slices = new OwnSlices(context, MANAGER);

  return queuedController({
    name: 'endpointslicemirroring',
    context,
    workers: 2,
    needs: [serviceInformer, informer, slices.informer],
    connect: (queue) => {
      queueEach(serviceInformer, queue);
      queueEach(informer, queue);
      slices.connect(queue);
    },
    reconcile: async (key, signal, queue) => {
      const waitMs = slices.waitMs(key);
      if (waitMs !== undefined) return queue.addAfter(key, waitMs);
      const { namespace, name } = splitKey(key);
      const service = serviceInformer.lister.get(namespace, name);
      const written = informer.lister.get(namespace, name);
      const isMirrored =
        written !== undefined && isForMirror(written) && service !== undefined && service.spec?.selector === undefined;
      const existing = slices.of(key);
      const plan = isMirrored
        ? planEndpointSlices(ownerOf(written), existing, groupsOf(written))
        : { create: [], update: [], delete: existing };
      await slices.write(key, plan, undefined, signal);
    },
  });
};

function isForMirror(written: Endpoints): boolean {
  const { labels, annotations } = written.metadata ?? {};
  return !isDeleting(written) && labels?.[SKIP_MIRROR] !== 'true' && annotations?.[LEADER] === undefined;
}

function ownerOf({ metadata }: Endpoints): SliceOwner {
  const { namespace = '', name = '', uid = '', labels } = metadata ?? {};
  const { [TRIGGER_TIME]: _time, [LAST_APPLIED]: _applied, ...annotations } = metadata?.annotations ?? {};
  return {
    kind: 'Endpoints',
    namespace,
    name,
    uid,
    labels: { ...labels, [SERVICE_NAME]: name, [MANAGED_BY]: MANAGER },
    annotations,
  };
}

/** What the slices of hand-written Endpoints hold: addresses by family and ports, each once, ready where one subset says so. */
export function groupsOf({ subsets = [] }: Endpoints): readonly EndpointGroup[] {
  const groups = new Map<string, Omit<EndpointGroup, 'endpoints'> & { endpoints: Map<string, Endpoint> }>();
  const add = (subset: EndpointSubset, address: EndpointAddress, ready: boolean): void => {
    const addressType = address.ip.includes(':') ? 'IPv6' : 'IPv4';
    const ports = portsOf(subset);
    const key = `${addressType} ${JSON.stringify(ports)}`;
    const group = groups.get(key) ?? { addressType, ports, endpoints: new Map<string, Endpoint>() };
    if (ready || !group.endpoints.has(address.ip)) group.endpoints.set(address.ip, endpointOf(address, ready));
    groups.set(key, group);
  };
  for (const subset of subsets) {
    for (const address of subset.addresses ?? []) add(subset, address, true);
    for (const address of subset.notReadyAddresses ?? []) add(subset, address, false);
  }
  return [...groups.values()].map((group) => ({ ...group, endpoints: [...group.endpoints.values()] }));
}

function endpointOf({ ip, hostname, nodeName, targetRef }: EndpointAddress, ready: boolean): Endpoint {
  return {
    addresses: [ip],
    conditions: { ready },
    ...(hostname === undefined ? {} : { hostname }),
    ...(nodeName === undefined ? {} : { nodeName }),
    ...(targetRef === undefined ? {} : { targetRef }),
  };
}

function portsOf({ ports = [] }: EndpointSubset): DiscoveryEndpointPort[] {
  return ports.map(({ name = '', port, protocol = 'TCP', appProtocol }) => ({
    name,
    port,
    protocol,
    ...(appProtocol === undefined ? {} : { appProtocol }),
  }));
}
