import { parsePool, poolAddresses } from '../../api/address-pool.ts';
import { canonicalCidr, holds } from '../../api/address.ts';
import { NETWORK_SETTINGS } from '../../api/load-balancer.ts';
import { attachmentPath, NETWORKS } from '../../api/network-attachment.ts';
import { errorText } from '../../api/error-text.ts';
import type { Pod } from '../../api/objects.ts';
import { ignoring } from '../../api/status.ts';
import { configMaps } from '../../client/resources.ts';
import { clusterSetting } from '../../settings/cluster-settings.ts';
import type { HomeLinkOptions } from './home-links.ts';
import { type LinkPlan, planLink } from './link-plan.ts';
import { readLinkRequests } from './link-request.ts';

/** All that a pod's interfaces are made from. */
export interface PodLinkPlans {
  readonly links: readonly LinkPlan[];
  /** Networks and addresses that the pod reaches by eth0. */
  readonly destinations: readonly string[];
}

const API_MS = 5000;
const POOL_ROUTES_MAX = 512;

/**
 * Reads a pod's annotation and the definitions that it names.
 *
 * @param saved the same pod's plans of last time, which stand in while the API is away
 * @throws Error that tells the pod's owner what is wrong
 */
export async function readLinks(
  pod: Pod,
  options: HomeLinkOptions,
  saved: PodLinkPlans | undefined,
  signal: AbortSignal,
): Promise<PodLinkPlans> {
  const { client, nodes, uplink, clusterRanges, nodeAddress } = options;
  const { namespace = '', name = '', annotations } = pod.metadata ?? {};
  const requests = readLinkRequests(annotations?.[NETWORKS] ?? '', namespace);
  const limit = AbortSignal.any([signal, AbortSignal.timeout(API_MS)]);
  const readConfig = async (path: string): Promise<{ spec?: { config?: unknown } } | undefined> =>
    (await client.request('GET', path, undefined, limit).catch(ignoring('NotFound'))) as { spec?: object } | undefined;
  const answers = await Promise.all([
    client
      .get(configMaps, NETWORK_SETTINGS.namespace, NETWORK_SETTINGS.name, { signal: limit })
      .catch(ignoring('NotFound')),
    Promise.all(requests.map(async (one) => readConfig(attachmentPath(one.namespace, one.name)))),
  ]).catch((error: unknown) => {
    if (saved === undefined || signal.aborted) throw error;
    return saved;
  });
  if (!Array.isArray(answers)) return { links: answers.links, destinations: answers.destinations };
  const [settings, definitions] = answers;
  const isReserved = (address: string): boolean =>
    clusterRanges.some((range) => holds(range, address)) ||
    nodes.list().some(({ status }) => status?.addresses?.some((one) => one.address === address));
  const links = requests.map((request, i) => {
    const what = `NetworkAttachmentDefinition ${request.namespace}/${request.name}`;
    if (definitions[i] === undefined) throw new Error(`there is no ${what}`);
    try {
      return planLink(definitions[i].spec?.config, request, { pod: `${namespace}/${name}`, uplink, isReserved });
    } catch (cause) {
      throw new Error(`${what}: ${errorText(cause)}`, { cause });
    }
  });
  // A macvlan interface cannot reach its own board, which may hold any address of the pool.
  const pool = poolAddresses(parsePool(clusterSetting(settings?.data, 'loadBalancer')), 0n).take(POOL_ROUTES_MAX);
  return { links, destinations: [...clusterRanges.map(canonicalCidr), nodeAddress, ...pool] };
}
