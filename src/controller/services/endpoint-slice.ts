import { isDeleting } from '../../api/object-facts.ts';
import type { Pod, Service } from '../../api/objects.ts';
import { matchesLabels, selectorOfMap } from '../../api/selector.ts';
import { nodes, pods, services } from '../../client/resources.ts';
import type { ControllerContext, CreateController } from '../controller.ts';
import { keyOf, queuedController, queueEach, splitKey } from '../controller.ts';
import {
  type EndpointGroup,
  MANAGED_BY,
  planEndpointSlices,
  SERVICE_NAME,
  type SliceOwner,
} from './endpoint-slice-plan.ts';
import { OwnSlices } from './own-slices.ts';
import { addressOf, endpointOf, endpointPorts, isEndpointPod, triggerTime } from './service-endpoints.ts';
import { WritePace } from '../write-pace.ts';
import type { WorkQueue } from '../../client/work-queue.ts';

/** This controller, under upstream's name. */
const MANAGER = 'endpointslice-controller.k8s.io';
const HEADLESS = 'service.kubernetes.io/headless';
const ZONE = 'topology.kubernetes.io/zone';

/** Keeps the EndpointSlices of each Service that has a selector. */
export const createEndpointSliceController: CreateController = (context) => {
  const serviceInformer = context.informers.of(services);
  const podInformer = context.informers.of(pods);
  const nodeInformer = context.informers.of(nodes);
  const slices = new OwnSlices(context, MANAGER);
  const pace = new WritePace(context.clock);

  return queuedController({
    name: 'endpointslice',
    context,
    workers: 5,
    needs: [serviceInformer, podInformer, nodeInformer, slices.informer],
    connect: (queue) => {
      queueEach(serviceInformer, queue);
      queueServicesOfPods(context, queue);
      slices.connect(queue);
    },
    reconcile: async (key, signal, queue) => {
      const waitMs = slices.waitMs(key);
      if (waitMs !== undefined) return queue.addAfter(key, waitMs);
      const { namespace, name } = splitKey(key);
      const service = serviceInformer.lister.get(namespace, name);
      // The slices of a Service that is gone go by their owner reference.
      if (service === undefined || isDeleting(service)) return pace.forget(key);
      const selector = service.spec?.selector;
      if (selector === undefined || service.spec?.type === 'ExternalName') return;
      const labels = selectorOfMap(selector);
      const matching = podInformer.lister
        .list(namespace)
        .filter((pod) => matchesLabels(labels, pod.metadata?.labels) && isEndpointPod(pod));
      const zoneOf = (node: string | undefined): string | undefined =>
        nodeInformer.lister.get('', node ?? '')?.metadata?.labels?.[ZONE];
      const plan = planEndpointSlices(ownerOf(service), slices.of(key), groupsOf(service, matching, zoneOf));
      if (plan.create.length + plan.update.length + plan.delete.length === 0) return;
      const paceMs = pace.waitMs(key, matching.length);
      if (paceMs > 0) return queue.addAfter(key, paceMs);
      await slices.write(key, plan, triggerTime(service, matching), signal);
    },
  });
};

/** What a Service's slices say of it. */
export function ownerOf({ metadata, spec }: Service): SliceOwner {
  const { namespace = '', name = '', uid = '', labels } = metadata ?? {};
  const all: Record<string, string> = { ...labels, [SERVICE_NAME]: name, [MANAGED_BY]: MANAGER };
  if (spec?.clusterIP === 'None') all[HEADLESS] = '';
  return { kind: 'Service', namespace, name, uid, labels: all };
}

/** Endpoints by the ports that their pods give: named ports may differ from pod to pod. */
function groupsOf(
  service: Service,
  matching: readonly Pod[],
  zoneOf: (node: string | undefined) => string | undefined,
): readonly EndpointGroup[] {
  const families = service.spec?.ipFamilies ?? ['IPv4'];
  return families.flatMap((family) => {
    const addressType = family === 'IPv6' ? 'IPv6' : 'IPv4';
    const groups = new Map<
      string,
      { addressType: 'IPv4' | 'IPv6'; ports: EndpointGroup['ports']; endpoints: EndpointGroup['endpoints'][number][] }
    >();
    for (const pod of matching) {
      const address = addressOf(pod, addressType);
      if (address === undefined) continue;
      const ports = endpointPorts(service, pod);
      const key = JSON.stringify(ports);
      const group = groups.get(key) ?? { addressType, ports, endpoints: [] };
      group.endpoints.push(endpointOf(service, pod, address, zoneOf(pod.spec?.nodeName)));
      groups.set(key, group);
    }
    return groups.size === 0 ? [{ addressType, ports: [], endpoints: [] }] : [...groups.values()];
  });
}

/** Queues every Service that selects a pod, or did before its labels changed. */
export function queueServicesOfPods(context: ControllerContext, queue: WorkQueue): void {
  const { lister } = context.informers.of(services);
  context.informers.of(pods).onChange((before, now) => {
    for (const service of lister.list((now ?? before)?.metadata?.namespace ?? '')) {
      const selector = service.spec?.selector;
      if (selector === undefined || Object.keys(selector).length === 0) continue;
      const selects = (pod: Pod | undefined): boolean =>
        pod !== undefined && matchesLabels(selectorOfMap(selector), pod.metadata?.labels);
      if (selects(before) || selects(now)) queue.add(keyOf(service));
    }
  });
}
