import { familyOf } from '../api/address.ts';
import { boardIpv6, ipv6Ranges } from '../api/ipv6-plan.ts';
import type { EndpointSlice, Node, Service, ServiceCIDR } from '../api/objects.ts';
import type { Informer } from '../client/informer.ts';
import { type Family, tableFamily } from '../nft/expression.ts';
import { systemClock, type Clock } from '../process/clock.ts';
import { createConntrack, makeRoomForFlows, type Conntrack } from '../host/conntrack.ts';
import type { Log } from '../process/log.ts';
import { createNft, type Nft } from '../host/nft.ts';
import { runTogether } from '../process/run-together.ts';
import { createCanary } from './canary.ts';
import { guardExternalIps } from './external-ips.ts';
import { runHealthServer, runMetricsServer } from './health-server.ts';
import { Proxier } from './proxier.ts';
import { ProxyMetrics } from './proxy-metrics.ts';
import type { ProxyContext } from './ruleset.ts';
import { ServiceHealthServers } from './service-health.ts';
import { serviceRanges } from './service-ranges.ts';

export interface ProxyOptions {
  /** Informers are run by whoever made them, and may be shared. */
  readonly services: Informer<Service>;
  readonly endpointSlices: Informer<EndpointSlice>;
  readonly nodes: Informer<Node>;
  /** Not waited for. */
  readonly serviceCidrs?: Informer<ServiceCIDR>;
  readonly nodeName: string;
  /** Addresses on which NodePorts are open: the node's own, never loopback. */
  readonly nodeAddresses: readonly string[];
  /** Pod addresses of the whole cluster, as `10.244.0.0/16`. */
  readonly clusterCidr: string;
  /** Addresses of Services, as `10.96.0.0/12`, beside those that ServiceCIDRs name; unused ones are dropped. */
  readonly serviceCidr?: string;
  /** With it, a second table serves the IPv6 addresses of Services. */
  readonly ipv6Prefix?: string | undefined;
  /** The API's floating address, which no Service may take by its externalIPs. */
  readonly apiAddress?: string | undefined;
  /** Told when another program has flushed rules, or seems to have: tables of others may be gone too. */
  readonly onRulesLost?: () => void;
  /** Told each time the whole table is in place, the first time included. */
  readonly onRulesReady?: () => void;
  readonly log: Log;
  readonly clock?: Clock;
  readonly nft?: Nft;
  readonly conntrack?: Conntrack;
  /** Health for load balancers; upstream's default unless set, null for none. */
  readonly healthAddress?: { readonly host: string; readonly port: number } | null;
  /** Metrics; upstream's default unless set, null for none. */
  readonly metricsAddress?: { readonly host: string; readonly port: number } | null;
}

const HEALTH_ADDRESS = { host: '0.0.0.0', port: 10_256 };
const METRICS_ADDRESS = { host: '127.0.0.1', port: 10_249 };
const ZONE_LABEL = 'topology.kubernetes.io/zone';

/**
 * What kube-proxy does: makes Services work on this node, by the nftables table `ip bramble`, and `ip6 bramble`. Settles when aborted; the
 * rules stay, so that traffic goes on while the agent restarts.
 */
export async function runProxy(options: ProxyOptions, signal: AbortSignal): Promise<void> {
  const { services, endpointSlices, nodes, nodeName, log } = options;
  const { clock = systemClock, nft = createNft() } = options;
  const { healthAddress = HEALTH_ADDRESS, metricsAddress = METRICS_ADDRESS } = options;
  const metrics = new ProxyMetrics();
  const node = (): Node | undefined => nodes.lister.get('', nodeName);

  const proxy = async (family: Family, signal: AbortSignal): Promise<void> => {
    const own = family === 'ip' ? options : ipv6Options(options);
    const { clusterCidr, serviceCidr, nodeAddresses } = own;
    await makeRoomForFlows();
    // The first table must hold every Service: one with half of them would cut off the other half.
    await Promise.all([services.synced(signal), endpointSlices.synced(signal), nodes.synced(signal)]);
    const health = new ServiceHealthServers(nodeAddresses, () => metrics.isHealthy(clock.nowMs()), log);
    const guard = guardExternalIps(own);
    const contextNow = (): ProxyContext => ({ ...contextOf(own, node()), isRefused: guard.isRefused });
    const outside = {
      nft,
      // A given `nft` may work in another network namespace than this process.
      canary: options.nft === undefined ? createCanary(family) : undefined,
      conntrack: options.conntrack ?? createConntrack([], familyOf(clusterCidr)),
      metrics,
      health,
      clock,
    };
    const proxier = new Proxier({ ...own, ...outside, context: contextNow(), services: services.lister });
    const onRanges = (): void =>
      proxier.onRanges(serviceRanges(serviceCidr, options.serviceCidrs?.lister.list() ?? [], family));
    onRanges();
    const stops = [
      ...(options.serviceCidrs === undefined ? [] : [options.serviceCidrs.onChange(onRanges)]),
      services.onChange((before, now) => proxier.onService(before, now)),
      endpointSlices.onChange((before, now) => proxier.onSlice(before, now)),
      nodes.onChange((_, now) => {
        if (now?.metadata?.name === nodeName) proxier.onNode(contextNow());
      }),
      ...guard.watch((service) => proxier.onService(undefined, service)),
    ];
    await runTogether([proxier, health], signal).finally(() => stops.forEach((stop) => stop()));
  };
  const families: readonly Family[] = options.ipv6Prefix === undefined ? ['ip'] : ['ip', 'ip6'];
  const parts = families.map((family) => ({ run: (signal: AbortSignal) => proxy(family, signal) }));
  if (healthAddress !== null)
    parts.push({
      run: (signal) => runHealthServer({ metrics, clock, node }, { ...healthAddress, log, clock }, signal),
    });
  if (metricsAddress !== null)
    parts.push({ run: (signal) => runMetricsServer(metrics, { ...metricsAddress, log, clock }, signal) });
  await runTogether(parts, signal).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}

function ipv6Options(options: ProxyOptions): ProxyOptions {
  const { ipv6Prefix = '', nodeAddresses, log } = options;
  const { pods, services } = ipv6Ranges(ipv6Prefix);
  return {
    ...options,
    clusterCidr: pods,
    serviceCidr: services,
    nodeAddresses: nodeAddresses.map((address) => boardIpv6(ipv6Prefix, address)),
    log: log.part('proxy-ipv6'),
  };
}

/** The Node may come, and get its zone and its pods' addresses, after the proxy has started. */
function contextOf({ nodeName, clusterCidr }: ProxyOptions, node: Node | undefined): ProxyContext {
  const { podCIDR, podCIDRs = podCIDR === undefined ? [] : [podCIDR] } = node?.spec ?? {};
  const podCidr = podCIDRs.find((cidr) => familyOf(cidr) === familyOf(clusterCidr)) ?? clusterCidr;
  const zone = node?.metadata?.labels?.[ZONE_LABEL];
  return { family: tableFamily(clusterCidr), nodeName, podCidr, ...(zone === undefined ? {} : { zone }) };
}
