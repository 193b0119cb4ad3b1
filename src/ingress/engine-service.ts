import { nodeIpv6 } from '../api/ipv6-plan.ts';
import { INGRESS_SERVICE } from '../api/load-balancer.ts';
import type { EndpointSlice, Node, Service } from '../api/objects.ts';
import { isReason } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { publishSlice } from '../client/publish-slice.ts';
import { endpointSlices, services } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import type { Frontend, Problem } from './plan/route-plan.ts';

/** The outcome of publishing addresses and statuses. */
export interface Published {
  readonly problems: readonly Problem[];
  /** The errors of writes that must be tried again. */
  readonly failures: readonly unknown[];
  /** Something waits for time to pass. */
  readonly isPending: boolean;
}

const REWRITE_MS = 5 * 60_000;

/**
 * The Service that leads to a frontend. It has no selector: each board with an engine adds its own endpoint. By the policy Local
 * its address is on such a board, and the engine sees who asks.
 */
export function engineService(name: string, frontends: readonly Frontend[]): Service {
  const ports = portsOf(frontends).map(({ name: portName, port, publicPort, protocol }) => ({
    name: portName,
    port: publicPort,
    protocol,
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

/**
 * Writes annotations that differ. Boards may disagree for a while, as during an upgrade, and must not overwrite each other without
 * end: so a board repeats its own last word only after some minutes.
 */
export class ServiceAnnotator {
  readonly #client: ApiClient;
  readonly #clock: Clock;
  readonly #written = new Map<string, { readonly text: string; readonly atMs: number }>();

  constructor(client: ApiClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  async write(service: Service, annotations: Readonly<Record<string, string>>, signal: AbortSignal): Promise<void> {
    const { namespace = '', name = '', uid = '', annotations: found = {} } = service.metadata ?? {};
    const [text, atMs] = [JSON.stringify(annotations), this.#clock.monotonicMs()];
    for (const [key, last] of this.#written) if (atMs - last.atMs > REWRITE_MS) this.#written.delete(key);
    if (this.#written.get(uid)?.text === text) return;
    if (Object.entries(annotations).some(([key, value]) => found[key] !== value))
      await this.#client.patch(
        services,
        { namespace, name },
        { type: 'merge', body: { metadata: { annotations } } },
        { signal },
      );
    this.#written.set(uid, { text, atMs });
  }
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
    ports: portsOf(frontends).map(({ name: portName, port, protocol }) => ({ name: portName, port, protocol })),
  };
  const found = await client
    .get(endpointSlices, namespace, name, { signal, resourceVersion: '0' })
    .catch(() => undefined);
  await publishSlice(client, wanted, found, signal);
  const ipv6 = nodeIpv6(node);
  if (ipv6 !== undefined) await publishIpv6(client, { service, ipv4: wanted, address: ipv6 }, signal);
}

/** Makes the Service dual-stack, and adds the slice's IPv6 twin. */
async function publishIpv6(
  client: ApiClient,
  { service, ipv4, address }: { service: string; ipv4: EndpointSlice; address: string },
  signal: AbortSignal,
): Promise<void> {
  const { namespace } = INGRESS_SERVICE;
  const [name, cached] = [`${ipv4.metadata?.name}.ipv6`, { signal, resourceVersion: '0' } as const];
  const endpoints = (ipv4.endpoints ?? []).map((endpoint) => ({ ...endpoint, addresses: [address] }));
  const twin: EndpointSlice = { ...ipv4, metadata: { ...ipv4.metadata, name }, addressType: 'IPv6', endpoints };
  await publishSlice(
    client,
    twin,
    await client.get(endpointSlices, namespace, name, cached).catch(() => undefined),
    signal,
  );
  const found = await client.get(services, namespace, service, cached).catch(() => undefined);
  if (found?.spec?.ipFamilyPolicy !== 'SingleStack') return;
  const body = { spec: { ipFamilyPolicy: 'PreferDualStack' } };
  await client.patch(services, { namespace, name: service }, { type: 'merge', body }, { signal });
}

/** The addresses at which the home reaches the Service. */
export function addressesOf(service: Service | undefined): string[] {
  return (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

function portsOf(
  frontends: readonly Frontend[],
): { name: string; port: number; publicPort: number; protocol: 'TCP' | 'UDP' }[] {
  return frontends.flatMap(({ ports, streams }) =>
    ports.map(({ port, publicPort, isTls, isUdp = false }) => {
      const scheme = isUdp ? 'udp' : isTls ? 'https' : streams === undefined ? 'http' : 'tcp';
      const isUsual = (scheme === 'http' && publicPort === 80) || (scheme === 'https' && publicPort === 443);
      return { name: isUsual ? scheme : `${scheme}-${publicPort}`, port, publicPort, protocol: isUdp ? 'UDP' : 'TCP' };
    }),
  );
}
