import { execAny } from '../host/exec.ts';
import type { NetLinks } from '../host/net-links.ts';
import type { Log } from '../process/log.ts';

/** Makes the kernel settings that any pod network needs. */
export async function prepareHost(
  links: NetLinks,
  { uplink, log }: { readonly uplink: string; readonly log: Log },
): Promise<void> {
  const bridgeSetting = 'net.bridge.bridge-nf-call-iptables';
  if (!(await links.setSysctl(bridgeSetting, '1'))) {
    await execAny(['modprobe', 'br_netfilter']);
    if (!(await links.setSysctl(bridgeSetting, '1')))
      log.warn('no br_netfilter in this kernel: a Service cannot lead from a pod to a pod of the same node');
  }
  // Pods have link-local IPv6 addresses in any cluster, so policies must see those packets.
  await links.setSysctl('net.bridge.bridge-nf-call-ip6tables', '1');
  if (!(await links.setSysctl('net.ipv4.ip_forward', '1'))) log.warn('cannot turn on net.ipv4.ip_forward');
  // A redirect to a pod would name another pod's address for a Service's, and spends the rate of ICMP refusals.
  for (const name of ['all', 'default', uplink]) await links.setSysctl(`net.ipv4.conf.${name}.send_redirects`, '0');
  // Pods on the host's network reach Thread devices by the routes that border routers announce.
  await links.setSysctl(`net.ipv6.conf.${uplink}.accept_ra_rt_info_max_plen`, '64');
}
