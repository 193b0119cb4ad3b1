import { raiseSetting } from '../host/raise-setting.ts';
import { RECEIVE_BYTES } from './dns/dns-server.ts';
import { runDns, type DnsOptions } from './dns/run-dns.ts';
import { runPodNetwork, type PodNetworkOptions } from './pod-network.ts';

/** What the agent gives the network: both parts' options, but for what one learns from the other. */
export type NetworkOptions = Omit<PodNetworkOptions, 'onGateway'> &
  Omit<DnsOptions, 'listenAddress' | 'hasStandIn'> & {
    /** The settings of these names; `bramble` unless set. */
    readonly podNetwork?: 'bramble' | 'external';
    readonly dnsServer?: 'bramble' | 'external';
    /** The Node's address. The DNS server listens there when the bridge is not ours. */
    readonly nodeAddress: string;
  };

/** Runs the pod network, and the DNS server on the bridge's address as soon as there is one, until aborted. */
export async function runNetwork(options: NetworkOptions, signal: AbortSignal): Promise<void> {
  await raiseSetting('/proc/sys/net/core/rmem_max', RECEIVE_BYTES);
  const stop = new AbortController();
  const both = AbortSignal.any([signal, stop.signal]);
  let dns = Promise.resolve();
  let leave = new AbortController();
  const failed = Promise.withResolvers<never>();
  const onGateway = (listenAddress: string): void => {
    if (options.dnsServer === 'external') return;
    leave.abort();
    leave = new AbortController();
    const own = AbortSignal.any([both, leave.signal]);
    dns = dns.then(() => runDns({ ...options, listenAddress, hasStandIn: true }, own));
    dns.catch((error: unknown) => failed.reject(error));
  };
  try {
    const others = [options.podNetwork, options.dnsServer].includes('external')
      ? await import('./step-aside.ts')
      : undefined;
    const run = (options.podNetwork === 'external' ? others?.runBesideOtherCni : undefined) ?? runPodNetwork;
    const withdrawn = options.dnsServer === 'external' ? others?.withdrawDns(options, both) : undefined;
    await Promise.race([Promise.all([run({ ...options, onGateway }, both), withdrawn]), failed.promise]);
  } finally {
    stop.abort();
    await Promise.allSettled([dns]);
  }
}
