import { INGRESS_SERVICE } from '../api/load-balancer.ts';
import type { EndpointSlice, Ingress, Node, Service } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { publishSlice } from '../client/publish-slice.ts';
import { endpointSlices, ingresses, services } from '../client/resources.ts';
import type { Frontend } from './plan/route-plan.ts';

/** The annotation of the engines' Service that records which namespace holds each host, as JSON. */
export const HOST_HOLDERS = 'bramble/host-holders';

/** The record of host holders; empty when it is missing or broken. */
export function heldHosts(service: Service | undefined): Readonly<Record<string, string>> {
  try {
    return { ...(JSON.parse(service?.metadata?.annotations?.[HOST_HOLDERS] ?? '{}') as Record<string, string>) };
  } catch {
    return {};
  }
}

/**
 * The Service that leads to a frontend. It has no selector: each board with an engine adds its own endpoint. By the policy Local
 * its address is on such a board, and the engine sees who asks.
 */
export function engineService(name: string, frontends: readonly Frontend[]): Service {
  const ports = portsOf(frontends).map(({ name: portName, port, publicPort }) => ({
    name: portName,
    port: publicPort,
    protocol: 'TCP' as const,
    targetPort: port,
  }));
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: INGRESS_SERVICE.namespace, name, labels: { 'app.kubernetes.io/name': 'bramble-ingress' } },
    spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', ports },
  };
}

/** Creates the Service unless another board was faster. */
export async function createService(client: ApiClient, service: Service, signal: AbortSignal): Promise<void> {
  await client.create(services, service, { signal }).catch((error: unknown) => {
    if (!isReason(error, 'AlreadyExists')) throw error;
  });
}

/** Writes the annotations that differ. */
export async function annotateService(
  client: ApiClient,
  service: Service,
  annotations: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<void> {
  const { namespace = '', name = '', annotations: found = {} } = service.metadata ?? {};
  if (Object.entries(annotations).every(([key, value]) => found[key] === value)) return;
  await client.patch(services, { namespace, name }, { type: 'merge', body: { metadata: { annotations } } }, { signal });
}

/** Puts this board's engine behind the Service. The slice goes with its Node. */
export async function publishEngine(
  client: ApiClient,
  {
    service,
    frontends,
    node,
    address,
  }: { service: string; frontends: readonly Frontend[]; node: Node; address: string },
  signal: AbortSignal,
): Promise<void> {
  const { name: nodeName = '', uid = '' } = node.metadata ?? {};
  const { namespace } = INGRESS_SERVICE;
  const name = `${service}-${nodeName}`;
  const wanted: EndpointSlice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      namespace,
      name,
      labels: { 'kubernetes.io/service-name': service, 'endpointslice.kubernetes.io/managed-by': 'bramble-ingress' },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: nodeName, uid }],
    },
    addressType: 'IPv4',
    endpoints: [{ addresses: [address], conditions: { ready: true, serving: true, terminating: false }, nodeName }],
    ports: portsOf(frontends).map(({ name: portName, port }) => ({ name: portName, port, protocol: 'TCP' })),
  };
  const found = await client
    .get(endpointSlices, namespace, name, { signal, resourceVersion: '0' })
    .catch(() => undefined);
  await publishSlice(client, wanted, found, signal);
}

/** Writes into the Ingress where it is reached, unless that is there. Whichever board is first does it for all. */
export async function publishStatus(
  client: ApiClient,
  ingress: Ingress,
  service: Service | undefined,
  signal: AbortSignal,
): Promise<void> {
  const wanted = addressesOf(service).map((ip) => ({ ip }));
  const found = (ingress.status?.loadBalancer?.ingress ?? []).map(({ ip }) => ({ ip }));
  if (JSON.stringify(wanted) === JSON.stringify(found)) return;
  const status = { loadBalancer: wanted.length === 0 ? {} : { ingress: wanted } };
  await client.update(ingresses, { ...ingress, status }, { subresource: 'status', signal }).catch((error: unknown) => {
    if (!isReason(error, 'Conflict') && !isReason(error, 'NotFound')) throw error; // the change causes another round
  });
}

/** The addresses at which the home reaches the Service. */
export function addressesOf(service: Service | undefined): string[] {
  return (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

function portsOf(frontends: readonly Frontend[]): { name: string; port: number; publicPort: number }[] {
  return frontends
    .flatMap(({ ports }) => ports)
    .map(({ port, publicPort, isTls }) => {
      const scheme = isTls ? 'https' : 'http';
      return { name: publicPort === (isTls ? 443 : 80) ? scheme : `${scheme}-${publicPort}`, port, publicPort };
    });
}
