import { podIpv6Cidr, prefixOf } from '../api/ipv6-plan.ts';
import type { Node } from '../api/objects.ts';
import type { Informer } from '../client/informer.ts';
import { systemClock, type Clock } from '../process/clock.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import { createIptables, type Iptables } from '../host/iptables.ts';
import type { Log } from '../process/log.ts';
import { createNetLinks, type Link, type NetLinks } from '../host/net-links.ts';
import { createVxlan, type Vxlan } from '../host/net-vxlan.ts';
import { createNft, type Nft } from '../host/nft.ts';
import { FragmentTable } from '../nft/fragment-table.ts';
import { pause, untilStepMs } from '../process/pause.ts';
import { freeLeftoverAddresses } from './address-leftovers.ts';
import { BRIDGE, CNI_CONFIG_PATH, cniConfig, gatewayOf, podCidrsIn } from './cni-config.ts';
import { restoreHostPorts } from './host-ports.ts';
import type { Ipv6Network } from './ipv6-network.ts';
import { masqueradeTable, nodeFragment } from './masquerade-table.ts';
import { planOverlay, syncOverlay } from './overlay.ts';
import { diffRoutes, internalAddress, planRoutes, podCidrOf, ROUTE_PROTOCOL, type RoutePlan } from './pod-routes.ts';
import { prepareHost } from './prepare-host.ts';

export interface PodNetworkOptions {
  /** Run by whoever made it; may be shared. */
  readonly nodes: Informer<Node>;
  readonly nodeName: string;
  /** Interface by which the other nodes are reached. */
  readonly uplink: string;
  /** Pod addresses of the whole cluster, as `10.244.0.0/16`. */
  readonly clusterCidr: string;
  /** The setting `ipv6Prefix` and the Node's IPv4 address. Absent: pods get no IPv6. */
  readonly ipv6?: { readonly prefix: string; readonly nodeAddress: string } | undefined;
  /** Ids of the sandboxes that the runtime knows. Absent: leftover addresses are not freed. */
  readonly liveSandboxes?: (signal: AbortSignal) => Promise<ReadonlySet<string>>;
  /** Told of this node's gateway address as soon as the bridge has it, and of each later one. */
  readonly onGateway?: (address: string) => void;
  /** Its event `lost` says that another program has flushed the packet filter: ours is put back at once. */
  readonly rulesLost?: EventTarget;
  readonly log: Log;
  readonly clock?: Clock;
  /** Put before each command, as `ip netns exec <name>` to work in another network namespace. */
  readonly commandPrefix?: readonly string[];
  /** The runtime reads its network from here; upstream's place unless set. */
  readonly cniConfigPath?: string;
}

/** What others undid (a flushed ruleset) is put back within this. */
const RESYNC_MS = 60_000;
/** Routes sooner: NetworkManager flushes those of a cable that is out, and then puts back its own alone. */
const ROUTES_LOOK_MS = 2000;
const RETRY_MS = 1000;
/** A burst of Node changes is worked on once. */
const SETTLE_MS = 100;
const LEFTOVERS_MS = 5 * 60_000;

/**
 * Keeps the pod network of this node: the bridge, the CNI configuration, routes to the other nodes' pods, and
 * masquerading of what leaves the cluster. Needs no API server to come back after a boot: the pod prefix of last time is
 * read from the CNI configuration. Everything stays when aborted: pods live on while the agent restarts.
 */
export async function runPodNetwork(options: PodNetworkOptions, signal: AbortSignal): Promise<void> {
  await new PodNetwork(options).run(signal);
}

class PodNetwork {
  readonly #options: PodNetworkOptions;
  readonly #clock: Clock;
  readonly #links: NetLinks;
  readonly #vxlan: Vxlan;
  readonly #nft: Nft;
  readonly #iptables: Iptables;
  readonly #configPath: string;
  #ipv6: Ipv6Network | undefined;
  #gateway: string | undefined;
  #masquerade: { key: string; table: FragmentTable; nodes: Set<string> } | undefined;
  /** Nodes on other networks; not empty at first, so that tunnels of a process before us are looked at. */
  #unreachable = 'unknown';
  #hasIptables = false;
  /** A flush while the agent was away goes unnoticed. */
  #mayLackHostPorts = true;
  #leftoversMs = -Infinity;
  #hadNetwork = false;

  constructor(options: PodNetworkOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#links = createNetLinks(options.commandPrefix);
    this.#vxlan = createVxlan(options.commandPrefix);
    this.#nft = createNft(options.commandPrefix);
    this.#iptables = createIptables(options.commandPrefix);
    this.#configPath = options.cniConfigPath ?? CNI_CONFIG_PATH;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { nodes, rulesLost, log } = this.#options;
    let changed = new AbortController();
    const onLost = (): void => {
      this.#mayLackHostPorts = true;
      changed.abort();
    };
    rulesLost?.addEventListener('lost', onLost, { signal });
    const stop = nodes.onChange((before, now) => {
      if (before === undefined || now === undefined || isNetworkChange(before, now)) changed.abort();
    });
    await prepareHost(this.#links, this.#options);
    await this.#prepareIpv6(signal);
    await this.#findIptables();
    while (!signal.aborted) {
      changed = new AbortController();
      let pauseMs = RESYNC_MS;
      try {
        await this.#sync(signal);
      } catch (error) {
        if (signal.aborted) break;
        log.error('pod network is not as it should be', { error });
        pauseMs = RETRY_MS;
      }
      await this.#pause(pauseMs, AbortSignal.any([signal, changed.signal]));
      if (!signal.aborted) await pause(this.#clock, SETTLE_MS, signal);
    }
    stop();
  }

  /** Waits, but no longer than until the kernel's routes change. */
  async #pause(pauseMs: number, wake: AbortSignal): Promise<void> {
    const endMs = this.#clock.monotonicMs() + pauseMs;
    const look = async (): Promise<string> => this.#links.routeTable(wake).catch(() => '');
    const before = await look();
    for (let leftMs = pauseMs; leftMs > 0 && !wake.aborted; leftMs = endMs - this.#clock.monotonicMs()) {
      await pause(this.#clock, Math.min(leftMs, untilStepMs(this.#clock, ROUTES_LOOK_MS)), wake);
      if ((await look()) !== before) return;
    }
  }

  /** A board that has no IPv6 and had none loads nothing of it. */
  async #prepareIpv6(signal: AbortSignal): Promise<void> {
    const { ipv6, commandPrefix, log } = this.#options;
    const [, before] = podCidrsIn((await readFileIfThere(this.#configPath)) ?? '');
    if (ipv6 === undefined && before === undefined) return;
    const { Ipv6Network, removeIpv6 } = await import('./ipv6-network.ts');
    if (before !== undefined && (ipv6 === undefined || prefixOf(ipv6.prefix) !== prefixOf(before))) {
      const nft = ipv6 === undefined ? this.#nft : undefined;
      await removeIpv6(prefixOf(before), { nft, commandPrefix }, signal).catch((error: unknown) =>
        log.warn('cannot take the old IPv6 prefix away', { error }),
      );
    }
    if (ipv6 !== undefined) this.#ipv6 = new Ipv6Network({ ...this.#options, ...ipv6, nft: this.#nft });
  }

  async #findIptables(): Promise<void> {
    this.#hasIptables = await this.#iptables.isThere();
    if (!this.#hasIptables) this.#options.log.warn('no iptables on this board: hostPort of pods has no effect');
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const { nodes, nodeName, uplink, clusterCidr, log } = this.#options;
    const own = nodes.lister.get('', nodeName);
    const podCidr = (own && podCidrOf(own)) ?? podCidrsIn((await readFileIfThere(this.#configPath)) ?? '')[0];
    const links = await this.#links.links(signal);
    const link = links.find(({ name }) => name === uplink);
    if (link === undefined) throw new Error(`There is no interface "${uplink}"`);
    // Before the CNI configuration, whose plugins turn forwarding on. A failure comes again below, when IPv4 is done.
    const prepared = this.#ipv6?.syncBoard(links, signal);
    await prepared?.catch(() => undefined);
    if (podCidr === undefined) return; // node IPAM has not been here yet: its change of the Node wakes us
    await this.#syncBridge(podCidr, link, signal);
    // The cable is out: whoever gives the interface its address took it away. The others are where they were.
    const hasNetwork = link.addresses.some(isOfNetwork);
    if (this.#hadNetwork && !hasNetwork) return;
    this.#hadNetwork = hasNetwork;
    const plan = planRoutes(nodes.lister.list(), nodeName, link);
    await this.#syncMasquerade(podCidr, plan.unreachable, signal);
    // Not knowing any node says nothing about routes: after a boot the API may be away.
    if (own !== undefined) await this.#syncRoutes(podCidr, link, plan, signal);
    if (this.#hasIptables && (await this.#iptables.allowForwarding(clusterCidr, signal)))
      log.info('another program dropped what pods send: allowed in iptables', { clusterCidr });
    await prepared;
    await this.#ipv6?.syncBridge(podCidr, signal);
    if (own !== undefined) await this.#ipv6?.syncRoutes(nodes.lister.list(), plan.unreachable, signal);
    await this.#restoreHostPorts(signal);
    await this.#freeLeftovers(signal);
  }

  async #syncBridge(podCidr: string, uplink: Link, signal: AbortSignal): Promise<void> {
    const { log, onGateway, ipv6 } = this.#options;
    const podCidrs = ipv6 === undefined ? [podCidr] : [podCidr, podIpv6Cidr(ipv6.prefix, podCidr)];
    const gateway = gatewayOf(podCidr);
    await this.#links.ensureBridge({ ...gateway, name: BRIDGE, mtu: uplink.mtu }, signal);
    await this.#links.setSysctl(`net.ipv4.conf.${BRIDGE}.send_redirects`, '0');
    const config = `${JSON.stringify(cniConfig({ podCidrs, mtu: uplink.mtu, hasIptables: this.#hasIptables }), undefined, 2)}\n`;
    if ((await readFileIfThere(this.#configPath)) !== config) {
      await writeFileAtomic(this.#configPath, config, 0o644);
      log.info('CNI configuration written', { podCidrs, mtu: uplink.mtu });
    }
    if (this.#gateway !== gateway.address) onGateway?.(gateway.address);
    this.#gateway = gateway.address;
  }

  async #syncMasquerade(podCidr: string, unreachable: readonly string[], signal: AbortSignal): Promise<void> {
    const { nodes, clusterCidr } = this.#options;
    const key = `${podCidr} ${clusterCidr}`;
    if (this.#masquerade?.key !== key)
      this.#masquerade = { key, table: new FragmentTable(masqueradeTable(podCidr, clusterCidr)), nodes: new Set() };
    const { table, nodes: known } = this.#masquerade;
    // Routers between networks do not know pods: to a node behind one, a pod goes as its own node.
    const near = nodes.lister.list().filter(({ metadata }) => !unreachable.includes(metadata?.name ?? ''));
    const addresses = new Set(near.flatMap((node) => internalAddress(node) ?? []));
    for (const address of addresses.difference(known)) table.set(address, nodeFragment(address));
    for (const address of known.difference(addresses)) table.set(address, undefined);
    this.#masquerade.nodes = addresses;
    // The table is small: the whole of it again costs as little as finding out whether someone flushed it.
    await this.#nft.apply(table.replacement(), signal);
  }

  async #syncRoutes(podCidr: string, uplink: Link, plan: RoutePlan, signal: AbortSignal): Promise<void> {
    const { nodes, log } = this.#options;
    const { unreachable } = plan;
    const overlay = planOverlay(nodes.lister.list(), unreachable);
    const { address = '' } = uplink.addresses.find(isOfNetwork) ?? {};
    if (overlay.peers.length > 0 || this.#unreachable !== '')
      await syncOverlay(this.#vxlan, { podCidr, uplink: uplink.name, address }, overlay.peers, signal);
    const wanted = [...plan.wanted, ...overlay.routes];
    const { remove, put } = diffRoutes(wanted, await this.#links.routes(ROUTE_PROTOCOL, signal));
    for (const route of remove) await this.#links.removeRoute(route, ROUTE_PROTOCOL, signal);
    for (const route of put) await this.#links.putRoute(route, ROUTE_PROTOCOL, signal);
    if (remove.length + put.length > 0) log.info('routes changed', { put, removed: remove.length });
    if (unreachable.join() !== this.#unreachable && unreachable.length > 0)
      log.info('nodes on another network: their pods are reached by VXLAN', { nodes: unreachable });
    this.#unreachable = unreachable.join();
  }

  async #restoreHostPorts(signal: AbortSignal): Promise<void> {
    if (!this.#mayLackHostPorts) return;
    this.#mayLackHostPorts = false;
    await restoreHostPorts(this.#options.commandPrefix ?? [], signal).catch((error: unknown) => {
      this.#mayLackHostPorts = true;
      if (!signal.aborted) this.#options.log.warn('cannot restore the host ports of pods', { error });
    });
  }

  async #freeLeftovers(signal: AbortSignal): Promise<void> {
    const { liveSandboxes, log } = this.#options;
    if (liveSandboxes === undefined || this.#clock.monotonicMs() - this.#leftoversMs < LEFTOVERS_MS) return;
    this.#leftoversMs = this.#clock.monotonicMs();
    try {
      const freed = await freeLeftoverAddresses(await liveSandboxes(signal), this.#clock.nowMs());
      if (freed.length > 0) log.info('addresses of lost pods freed', { addresses: freed });
    } catch (error) {
      if (!signal.aborted) log.warn('cannot tell which pod addresses are in use', { error });
    }
  }
}

/** Not the floating address, which comes and goes and may stand before the board's own. */
function isOfNetwork({ prefixLength }: Link['addresses'][number]): boolean {
  return prefixLength < 32;
}

/** Nodes are written every few seconds for their conditions alone. */
function isNetworkChange(before: Node, now: Node): boolean {
  return podCidrOf(before) !== podCidrOf(now) || internalAddress(before) !== internalAddress(now);
}
