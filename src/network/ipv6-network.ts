import { addressAt } from '../api/address.ts';
import { boardIpv6, ipv6Ranges, podIpv6Cidr } from '../api/ipv6-plan.ts';
import type { Node } from '../api/objects.ts';
import { createIptables } from '../host/iptables.ts';
import { type Ipv6Route, NetIpv6 } from '../host/net-ipv6.ts';
import type { Link } from '../host/net-links.ts';
import type { Nft } from '../host/nft.ts';
import { TableCommands } from '../nft/command.ts';
import { FragmentTable } from '../nft/fragment-table.ts';
import type { Log } from '../process/log.ts';
import { BRIDGE } from './cni-config.ts';
import { ipv6MasqueradeTable } from './masquerade-table.ts';
import { TUNNEL_DEVICE, tunnelAddress } from './overlay.ts';
import { internalAddress, podCidrOf, ROUTE_PROTOCOL } from './pod-routes.ts';

interface Ipv6NetworkOptions {
  /** The setting `ipv6Prefix`. */
  readonly prefix: string;
  readonly nodeName: string;
  /** The Node's IPv4 address. */
  readonly nodeAddress: string;
  readonly uplink: string;
  readonly nft: Nft;
  readonly log: Log;
  /** Put before each command, to work in another network namespace. */
  readonly commandPrefix?: readonly string[] | undefined;
}

/** The policies keep their table with or without a prefix. */
const TABLES = ['bramble', 'bramble-network', 'bramble-load-balancer'];
/** Interfaces whose other end is a pod: a pod must not be the board's router. */
const INNER = /^(lo|cni|veth|docker|bramble)/;

/** The IPv6 half of the pod network. `api/ipv6-plan.ts` says which addresses it uses. */
export class Ipv6Network {
  readonly #options: Ipv6NetworkOptions;
  readonly #net: NetIpv6;
  readonly #address: string;

  constructor(options: Ipv6NetworkOptions) {
    this.#options = options;
    this.#net = new NetIpv6(options.commandPrefix);
    this.#address = boardIpv6(options.prefix, options.nodeAddress);
  }

  /**
   * Turns forwarding on and gives the board its address. That address is hidden: the home has no route to it, so a connection to a
   * Thread device or the Internet must not come from it.
   */
  async syncBoard(links: readonly Link[], signal: AbortSignal): Promise<void> {
    const { uplink } = this.#options;
    // A board that forwards drops its learned routes and ignores routers, unless this is 2. With 0, a network manager listens to them.
    for (const { name } of links) {
      const path = `ipv6/conf/${name}/accept_ra`;
      if (!INNER.test(name) && (await this.#net.setting(path)) === '1') await this.#net.set(path, '2');
    }
    await this.#net.set('ipv6/conf/all/forwarding', '1');
    await this.#net.ensureAddress(`${this.#address}/64`, { device: uplink, isHidden: true }, signal);
  }

  /** Gives the bridge its address and masquerades what leaves the cluster. */
  async syncBridge(ipv4PodCidr: string, signal: AbortSignal): Promise<void> {
    const { prefix, nft, commandPrefix } = this.#options;
    const podCidr = podIpv6Cidr(prefix, ipv4PodCidr);
    await this.#net.ensureAddress(`${addressAt(podCidr, 1)}/64`, { device: BRIDGE, isHidden: false }, signal);
    await nft.apply(new FragmentTable(ipv6MasqueradeTable(podCidr, prefix)).replacement(), signal);
    await createIptables(commandPrefix, 'ip6tables').allowForwarding(ipv6Ranges(prefix).pods, signal);
  }

  /** @param far nodes on other networks, which the IPv4 tunnels reach */
  async syncRoutes(nodes: readonly Node[], far: readonly string[], signal: AbortSignal): Promise<void> {
    const { prefix, nodeName, uplink, log } = this.#options;
    const { boards, services } = ipv6Ranges(prefix);
    // Without a route the board could not send to a Service at all: the translation comes after the first lookup.
    const routes: Omit<Ipv6Route, 'source'>[] = [boards, services].map((destination) => ({
      destination,
      device: uplink,
    }));
    for (const node of nodes) {
      const [name = '', cidr, ipv4] = [node.metadata?.name, podCidrOf(node), internalAddress(node)];
      if (name === nodeName || cidr === undefined || ipv4 === undefined) continue;
      const [pods, board] = [podIpv6Cidr(prefix, cidr), boardIpv6(prefix, ipv4)];
      if (!far.includes(name)) {
        routes.push({ destination: pods, gateway: board, device: uplink });
        continue;
      }
      const { address, mac } = tunnelAddress(cidr);
      const gateway = boardIpv6('fe80::/64', address);
      await this.#net.putNeighbour({ address: gateway, mac, device: TUNNEL_DEVICE }, signal);
      routes.push(...[pods, board].map((destination) => ({ destination, gateway, device: TUNNEL_DEVICE })));
    }
    const wanted = routes.map((route) => ({ ...route, source: this.#address }));
    const changed = await this.#net.keepRoutes(wanted, ROUTE_PROTOCOL, signal);
    if (changed > 0) log.info('IPv6 routes changed', { changed });
  }
}

/** Takes away the addresses and routes of a prefix that is no longer set, and with `nft` the tables as well. */
export async function removeIpv6(
  prefix: string,
  { nft, commandPrefix }: { readonly nft: Nft | undefined; readonly commandPrefix: readonly string[] | undefined },
  signal: AbortSignal,
): Promise<void> {
  const net = new NetIpv6(commandPrefix);
  await net.keepRoutes([], ROUTE_PROTOCOL, signal);
  await net.removeAddresses(prefix, signal);
  const tables = TABLES.map((name) => new TableCommands({ family: 'ip6', name }));
  await nft?.apply(
    tables.flatMap((table) => [table.addTable(), table.deleteTable()]),
    signal,
  );
}
