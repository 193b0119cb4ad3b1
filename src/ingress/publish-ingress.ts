import { LOCAL_NAMES, INGRESS_SERVICE } from '../api/load-balancer.ts';
import type { EndpointSlice, Ingress, Node, Service } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { ingresses, services } from '../client/resources.ts';
import { INGRESS_PORTS } from './haproxy-config.ts';

/**
 * Without a selector: each board with an engine puts its own endpoint in. By the policy Local the address is where an engine is,
 * and that sees who asks.
 */
const SERVICE: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { ...INGRESS_SERVICE, labels: { 'app.kubernetes.io/name': 'bramble-ingress' } },
  spec: {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    ports: [
      { name: 'http', port: 80, protocol: 'TCP', targetPort: INGRESS_PORTS.http },
      { name: 'https', port: 443, protocol: 'TCP', targetPort: INGRESS_PORTS.https },
    ],
  },
};

/** Makes the Service when there is none; one that is there may have been changed on purpose. */
export async function publishService(client: ApiClient, signal: AbortSignal): Promise<void> {
  await client.create(services, SERVICE, { signal }).catch((error: unknown) => {
    if (!isReason(error, 'AlreadyExists')) throw error;
  });
}

/** Writes the hosts under `.local` to the Service, so that the board with its address tells the home of them. */
export async function publishNames(
  client: ApiClient,
  service: Service | undefined,
  hosts: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const names = hosts
    .filter((host) => host.endsWith('.local'))
    .toSorted()
    .join();
  if (service === undefined || service.metadata?.annotations?.[LOCAL_NAMES] === names) return;
  const body = { metadata: { annotations: { [LOCAL_NAMES]: names } } };
  await client.patch(services, INGRESS_SERVICE, { type: 'merge', body }, { signal });
}

/** This board's engine behind the Service. It goes with its Node. */
export function engineSlice(node: Node, address: string): EndpointSlice {
  const { name = '', uid = '' } = node.metadata ?? {};
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      namespace: INGRESS_SERVICE.namespace,
      name: `${INGRESS_SERVICE.name}-${name}`,
      labels: {
        'kubernetes.io/service-name': INGRESS_SERVICE.name,
        'endpointslice.kubernetes.io/managed-by': 'bramble-ingress',
      },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid }],
    },
    addressType: 'IPv4',
    endpoints: [
      { addresses: [address], conditions: { ready: true, serving: true, terminating: false }, nodeName: name },
    ],
    ports: Object.entries(INGRESS_PORTS).map(([portName, port]) => ({ name: portName, port, protocol: 'TCP' })),
  };
}

/** Writes into the Ingress where it is reached, unless that is there. Whichever board is first does it for all. */
export async function publishStatus(
  client: ApiClient,
  ingress: Ingress,
  service: Service | undefined,
  signal: AbortSignal,
): Promise<void> {
  const wanted = (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => (ip === undefined ? [] : [{ ip }]));
  const found = (ingress.status?.loadBalancer?.ingress ?? []).map(({ ip }) => ({ ip }));
  if (JSON.stringify(wanted) === JSON.stringify(found)) return;
  const status = { loadBalancer: wanted.length === 0 ? {} : { ingress: wanted } };
  await client.update(ingresses, { ...ingress, status }, { subresource: 'status', signal }).catch((error: unknown) => {
    if (!isReason(error, 'Conflict') && !isReason(error, 'NotFound')) throw error; // heard of in a moment
  });
}
