import { NETWORK_SETTINGS } from '../../api/load-balancer.ts';
import type { EndpointSlice, Node, Service } from '../../api/objects.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { createInformer, type Informer } from '../../client/informer.ts';
import { configMaps } from '../../client/resources.ts';
import { systemClock, type Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import { pause, pauseInStep } from '../../process/pause.ts';
import { runFirstToEnd } from '../../process/run-first-to-end.ts';
import { runTogether } from '../../process/run-together.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { runHealth } from '../health.ts';
import { AnnouncedNames } from './announced-names.ts';
import { Answerer } from './answerer.ts';
import { ClusterZone } from './cluster-zone.ts';
import { runDnsServer } from './dns-server.ts';
import { publishSlice } from '../../client/publish-slice.ts';
import { DNS_PORT, DNS_SERVICE, dnsSlice } from './dns-slice.ts';
import { HomeNames } from './home-names.ts';
import { createResolvConf } from './resolv-conf.ts';
import { serviceRecord } from './service-record.ts';
import { handOverDns, takeDnsBack } from './stand-in.ts';
import { Upstream, type Resolver } from './upstream.ts';

export interface DnsOptions {
  readonly client: ApiClient;
  /** Informers are run by whoever made them, and may be shared. */
  readonly services: Informer<Service>;
  readonly endpointSlices: Informer<EndpointSlice>;
  readonly nodes: Informer<Node>;
  readonly nodeName: string;
  /** Where to listen: the address of the pods' bridge, or the board's under another CNI. */
  readonly listenAddress: string;
  readonly port?: number;
  /** `cluster.local` unless set. */
  readonly clusterDomain?: string;
  readonly clusterCidr: string;
  readonly serviceCidr: string;
  readonly ipv6Prefix?: string | undefined;
  /** Resolvers for all other names; those of /etc/resolv.conf unless set. */
  readonly resolvers?: () => Promise<readonly Resolver[]>;
  /** Whether another board answers this one's pods while it is stopped. It takes root. */
  readonly hasStandIn?: boolean;
  readonly log: Log;
  readonly clock?: Clock;
  /** /health and /ready; on loopback unless set, null for none. */
  readonly healthAddress?: { readonly host: string; readonly port: number } | null;
}

const DOMAIN = 'cluster.local';
const SETTINGS = { namespace: NETWORK_SETTINGS.namespace, fieldSelector: `metadata.name=${NETWORK_SETTINGS.name}` };
const FORWARDERS_MAX = 64;
const RESOLV_CONF = '/etc/resolv.conf';
const HEALTH_ADDRESS = { host: '127.0.0.1', port: 8181 };
/** The bridge may come a moment later than its address is known. */
const RETRY_MS = 1000;
/**
 * How long questions about the cluster wait for the API after a start (CoreDNS: 5 s). Most resolver libraries report a
 * failure at once, but wait 5 s for an answer.
 */
const STARTUP_MS = 4000;
/** How often the slice is looked at; a look costs no request. */
const PUBLISH_MS = 5000;
/** A stop waits no longer for the hand-over. */
const HAND_OVER_MS = 5000;
/** After the hand-over, questions that came before it are still answered. */
const LAST_ANSWERS_MS = 200;

/**
 * The cluster's DNS server of this node, and the EndpointSlice that leads to it. Settles when aborted; the slice stays,
 * since the server is back in a moment or the node is gone.
 */
export async function runDns(options: DnsOptions, signal: AbortSignal): Promise<void> {
  const { listenAddress, port = DNS_PORT, log, clock = systemClock, healthAddress = HEALTH_ADDRESS } = options;
  const zone = new ClusterZone({
    domain: options.clusterDomain ?? DOMAIN,
    ownCidrs: [
      options.clusterCidr,
      options.serviceCidr,
      ...(options.ipv6Prefix === undefined ? [] : [options.ipv6Prefix]),
    ],
    dnsService: DNS_SERVICE,
  });
  const resolvers = options.resolvers ?? createResolvConf(RESOLV_CONF, () => ownAddresses(options));
  let isReady = false;
  const filled = Promise.withResolvers<void>();
  const started = Promise.race([filled.promise, clock.sleepMs(STARTUP_MS, signal).catch(() => undefined)]);
  const upstream = new Upstream({ resolvers, clock });
  const settings = createInformer(options.client, configMaps, { ...SETTINGS, clock, log });
  const announced = new AnnouncedNames(options.services.lister, options.nodes.lister);
  let home = new HomeNames({}, announced);
  settings.onChange((_, now) => {
    home = new HomeNames(now?.data, announced);
  });
  const forward = createForwarders(clock);
  const answerer = new Answerer({ zone, upstream, home: () => home, forward, isReady: () => isReady, started });
  const fill = async (signal: AbortSignal): Promise<void> => {
    const stop = followServices(zone, options);
    const stopForgetting = options.services.onChange(() => announced.forget());
    await Promise.all([options.services.synced(signal), options.endpointSlices.synced(signal)]).catch(() => undefined);
    isReady = !signal.aborted;
    filled.resolve();
    await untilAborted(signal);
    stop();
    stopForgetting();
  };
  const listen = async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      await runDnsServer({ host: listenAddress, port, answerer, log }, signal).catch((error: unknown) =>
        log.warn('cannot serve DNS, trying again', { error, listenAddress }),
      );
      await pause(clock, RETRY_MS, signal);
    }
  };
  const standIn = { run: async (stop: AbortSignal) => keepStandIn({ ...options, clock }, filled.promise, stop) };
  const serve =
    options.hasStandIn === true ? async (stop: AbortSignal) => runFirstToEnd(standIn, [{ run: listen }], stop) : listen;
  const parts = [
    settings,
    { run: fill },
    { run: serve },
    { run: (signal: AbortSignal) => publish(options, clock, signal) },
  ];
  if (healthAddress !== null)
    parts.push({ run: (signal) => runHealth({ ...healthAddress, log, clock }, () => isReady, signal) });
  await runTogether(parts, signal).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}

/** Takes the lookups back from another board once the zone is filled, and hands them over again when aborted. */
async function keepStandIn(
  options: DnsOptions & { clock: Clock },
  filled: Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { services, endpointSlices, nodeName, listenAddress, clock, log } = options;
  await filled;
  await takeDnsBack(listenAddress, clock, signal).catch((error: unknown) => {
    if (!signal.aborted) log.warn('cannot take DNS back from another board', { error });
  });
  await untilAborted(signal);
  const serviceAddress = services.lister.get(DNS_SERVICE.namespace, DNS_SERVICE.name)?.spec?.clusterIP;
  if (serviceAddress === undefined) return;
  const slices = endpointSlices.lister.list(DNS_SERVICE.namespace);
  const limit = AbortSignal.timeout(HAND_OVER_MS);
  try {
    const standIn = await handOverDns({ nodeName, serviceAddress, slices }, limit);
    if (standIn !== undefined) await pause(clock, LAST_ANSWERS_MS, limit);
  } catch (error) {
    log.warn('cannot hand DNS over to another board', { error });
  }
}

/** Forwarders to the resolvers of single domains, each with its own cache: they may answer differently for one name. */
function createForwarders(clock: Clock): (resolvers: readonly string[]) => Upstream {
  const known = new Map<string, Upstream>();
  return (resolvers) => {
    const key = resolvers.join();
    const all = resolvers.map((host) => ({ host, port: 53 }));
    const upstream = known.get(key) ?? new Upstream({ resolvers: async () => all, clock });
    if (known.size >= FORWARDERS_MAX) known.clear(); // of settings that have changed since
    known.set(key, upstream);
    return upstream;
  };
}

/** Addresses at which a question would come back to us. */
function ownAddresses({ listenAddress, services }: DnsOptions): ReadonlySet<string> {
  const service = services.lister.get(DNS_SERVICE.namespace, DNS_SERVICE.name);
  return new Set([listenAddress, ...(service?.spec?.clusterIPs ?? [])]);
}

/** Keeps the zone equal to what the informers know. Returns how to stop. */
function followServices(zone: ClusterZone, { services, endpointSlices }: DnsOptions): () => void {
  const slices = new Map<string, Map<string, EndpointSlice>>();
  const update = (namespace: string, name: string): void => {
    const service = services.lister.get(namespace, name);
    const own = slices.get(`${namespace}/${name}`)?.values() ?? [];
    zone.set(namespace, name, service === undefined ? undefined : serviceRecord(service, [...own]));
  };
  const onSlice = (slice: EndpointSlice, isThere: boolean): void => {
    const { namespace = '', name = '', labels } = slice.metadata ?? {};
    const service = labels?.['kubernetes.io/service-name'];
    if (service === undefined) return;
    const key = `${namespace}/${service}`;
    const own = slices.get(key) ?? new Map<string, EndpointSlice>();
    if (isThere) own.set(name, slice);
    else own.delete(name);
    if (own.size > 0) slices.set(key, own);
    else slices.delete(key);
    if (services.lister.get(namespace, service)?.spec?.clusterIP === 'None') update(namespace, service);
  };
  const stops = [
    endpointSlices.onChange((before, now) => {
      if (before !== undefined) onSlice(before, false);
      if (now !== undefined) onSlice(now, true);
    }),
    services.onChange((before, now) => {
      const { namespace = '', name = '' } = (now ?? before)?.metadata ?? {};
      update(namespace, name);
    }),
  ];
  return () => stops.forEach((stop) => stop());
}

/** Keeps this node's slice behind Service kube-dns, as long as there is a Node to own it. */
async function publish(options: DnsOptions, clock: Clock, signal: AbortSignal): Promise<void> {
  const { client, endpointSlices, nodes, nodeName, listenAddress, log } = options;
  await Promise.all([endpointSlices.synced(signal), nodes.synced(signal)]).catch(() => undefined);
  while (!signal.aborted) {
    try {
      const node = nodes.lister.get('', nodeName);
      if (node !== undefined) {
        const wanted = dnsSlice(node, listenAddress);
        const found = endpointSlices.lister.get(DNS_SERVICE.namespace, wanted.metadata?.name ?? '');
        await publishSlice(client, wanted, found, signal);
      }
    } catch (error) {
      if (!signal.aborted) log.warn('cannot publish the DNS server', { error });
    }
    await pauseInStep(clock, PUBLISH_MS, signal);
  }
}
