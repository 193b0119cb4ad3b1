import { existsSync } from 'node:fs';
import { mkdir, rm, symlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { prefixOf } from '../api/ipv6-plan.ts';
import { ignoring } from '../api/status.ts';
import { endpointSlices } from '../client/resources.ts';
import { readFileIfThere } from '../host/file.ts';
import { createNetLinks } from '../host/net-links.ts';
import { createVxlan } from '../host/net-vxlan.ts';
import { createNft } from '../host/nft.ts';
import { FragmentTable } from '../nft/fragment-table.ts';
import { systemClock } from '../process/clock.ts';
import { Doorbell } from '../process/doorbell.ts';
import { pause } from '../process/pause.ts';
import { CNI_CONFIG_PATH, podCidrsIn } from './cni-config.ts';
import { DNS_SERVICE } from './dns/dns-slice.ts';
import { removeIpv6 } from './ipv6-network.ts';
import { dnsGuardTable } from './masquerade-table.ts';
import { TUNNEL_DEVICE } from './overlay.ts';
import type { PodNetworkOptions } from './pod-network.ts';
import { ROUTE_PROTOCOL } from './pod-routes.ts';
import { prepareHost } from './prepare-host.ts';
import type { NetworkOptions } from './run-network.ts';

const RETRY_MS = 5000;
const REST_MS = 2 ** 30;
/** Other CNIs install their plugins in the first folder; Debian's containerd looks in the second. */
const [USUAL_PLUGINS, DEBIAN_PLUGINS] = ['/opt/cni/bin', '/usr/lib/cni'];

type Options = NetworkOptions & Pick<PodNetworkOptions, 'onGateway'>;

/** Runs in the pod network's place under `podNetwork: external`: takes ours away, and gives the DNS server an address. */
export async function runBesideOtherCni(options: Options, signal: AbortSignal): Promise<void> {
  const { nodeAddress, clusterCidr, commandPrefix, rulesLost, onGateway, log, clock = systemClock } = options;
  const lost = new Doorbell();
  rulesLost?.addEventListener('lost', () => lost.ring(), { signal });
  await prepareHost(createNetLinks(commandPrefix), options);
  let isServing = false;
  while (!signal.aborted) {
    let ms = REST_MS;
    try {
      await createNft(commandPrefix).apply(
        new FragmentTable(dnsGuardTable(nodeAddress, clusterCidr)).replacement(),
        signal,
      );
      if (!isServing) onGateway?.(nodeAddress);
      isServing = true;
      await removeOwnNetwork(options, signal);
      // A board whose configuration lies elsewhere is not laid out as ours are.
      if (options.cniConfigPath === undefined && !existsSync(USUAL_PLUGINS)) {
        await mkdir(dirname(USUAL_PLUGINS), { recursive: true });
        await symlink(DEBIAN_PLUGINS, USUAL_PLUGINS);
      }
    } catch (error) {
      if (!signal.aborted) log.error('cannot make room for another CNI', { error });
      ms = RETRY_MS;
    }
    await lost.wait({ ms, settleMs: 0, clock }, signal);
  }
}

/** The bridge stays for the pods that are on it. The configuration goes last: it says that there is something to remove. */
async function removeOwnNetwork(options: Options, signal: AbortSignal): Promise<void> {
  const { commandPrefix, log, cniConfigPath = CNI_CONFIG_PATH } = options;
  const config = await readFileIfThere(cniConfigPath);
  if (config === undefined) return;
  const links = createNetLinks(commandPrefix);
  for (const route of await links.routes(ROUTE_PROTOCOL, signal))
    await links.removeRoute(route, ROUTE_PROTOCOL, signal);
  await createVxlan(commandPrefix).remove(TUNNEL_DEVICE, signal);
  const [, ipv6] = podCidrsIn(config);
  if (ipv6 !== undefined) await removeIpv6(prefixOf(ipv6), { nft: createNft(commandPrefix), commandPrefix }, signal);
  await rm(cniConfigPath);
  log.info('the pod network is left to another CNI');
}

/** Under `dnsServer: external`: takes this board's server from behind the Service kube-dns. Settles when that is done. */
export async function withdrawDns(options: NetworkOptions, signal: AbortSignal): Promise<void> {
  const { client, nodeName, log, clock = systemClock } = options;
  const key = { namespace: DNS_SERVICE.namespace, name: `${DNS_SERVICE.name}-${nodeName}` };
  while (!signal.aborted) {
    try {
      return await client.delete(endpointSlices, key, { signal }).catch(ignoring('NotFound'));
    } catch (error) {
      if (!signal.aborted) log.debug('the DNS server is not withdrawn yet', { error });
      await pause(clock, RETRY_MS, signal);
    }
  }
}
