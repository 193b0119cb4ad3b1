import { isIpv4 } from '../../api/address.ts';
import type { Pod, Service } from '../../api/objects.ts';
import { badRequest, isReason, StatusError } from '../../api/status.ts';
import { ownOfHosts } from '../../api/validation/ip.ts';
import type { RegistryAccess } from '../registry/registry-access.ts';
import { parseProxyName } from './proxy-name.ts';
import { readyEndpoints, type ReadyEndpoint } from './ready-endpoints.ts';
import type { Target } from './target.ts';

interface ProxyRequest {
  readonly registry: RegistryAccess;
  readonly namespace: string;
  /** As in the path: `[scheme:]name[:port]`. */
  readonly name: string;
  /** Path and query after `proxy`. */
  readonly path: string;
}

/** Where `pods/<name>/proxy` leads. @throws StatusError NotFound, BadRequest */
export async function podTarget({ registry, namespace, name, path }: ProxyRequest): Promise<Target> {
  const { scheme, name: podName, port } = parseProxyName(name);
  const pod = await registry.get<Pod>('pods', namespace, podName);
  const ip = pod.status?.podIP ?? '';
  // A node says itself where its pods are: what listens on our own board for itself is not for its users.
  if (!isIpv4(ip) || ownOfHosts(ip) !== undefined) throw badRequest('address not allowed');
  const ports = (pod.spec?.containers ?? []).flatMap((container) => container.ports ?? []);
  const found =
    port === '' ? ports[0]?.containerPort : (ports.find((one) => one.name === port)?.containerPort ?? Number(port));
  return { scheme, host: ip, port: checkPort(found ?? (scheme === 'https' ? 443 : 80), port), path, node: null };
}

/** Where `services/<name>/proxy` leads: one ready endpoint of it. @throws StatusError NotFound, ServiceUnavailable */
export async function serviceTarget({ registry, namespace, name, path }: ProxyRequest): Promise<Target> {
  const { scheme, name: serviceName, port } = parseProxyName(name);
  const service = await registry.get<Service>('services', namespace, serviceName);
  const ports = service.spec?.ports ?? [];
  const wanted = ports.find((one) => port === '' || one.name === port || String(one.port) === port);
  if (wanted === undefined)
    throw new StatusError('ServiceUnavailable', `no service port "${port}" found for service "${serviceName}"`);
  for (const endpoint of await readyEndpoints(registry, service, wanted.name ?? ''))
    if (await isPods(endpoint, namespace, registry))
      return { scheme, host: endpoint.host, port: endpoint.port, path, node: null };
  throw new StatusError('ServiceUnavailable', `no endpoints available for service "${serviceName}"`);
}

/**
 * Whether the address is that of a pod of the namespace. To others we do not lead: whoever may write endpoints would reach
 * through us what only control boards should (pkg/registry/core/service/storage, isValidAddress).
 */
async function isPods(
  { host, targetRef }: ReadyEndpoint,
  namespace: string,
  registry: RegistryAccess,
): Promise<boolean> {
  if (targetRef?.kind !== 'Pod' || targetRef.namespace !== namespace) return false;
  try {
    const { status } = await registry.get<Pod>('pods', namespace, targetRef.name ?? '');
    return status?.podIP !== undefined && status.podIP === host;
  } catch (error) {
    if (isReason(error, 'NotFound')) return false;
    throw error;
  }
}

function checkPort(port: number, text: string): number {
  if (Number.isInteger(port) && port > 0 && port < 65_536) return port;
  throw badRequest(`invalid port "${text}"`);
}
