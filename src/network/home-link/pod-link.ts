import { existsSync } from 'node:fs';
import { familyOf, isIpv4 } from '../../api/address.ts';
import { exec, execAny } from '../../host/exec.ts';
import { CNI_PLUGINS } from '../cni-config.ts';
import type { LinkPlan } from './link-plan.ts';

/** The CNI plugin `dhcp`'s daemon, which renews the leases. */
export interface DhcpDaemon {
  readonly socket: string;
  /** Starts it unless it runs. Gives a text that changes when it has started anew, and so has forgotten its leases. */
  ensure(signal: AbortSignal): Promise<string>;
}

/** The unit that Debian ships with the plugins. It outlives the agent. */
export const systemDhcpDaemon: DhcpDaemon = {
  socket: '/run/cni/dhcp.sock',
  async ensure(signal) {
    await exec(['systemctl', 'start', 'cni-dhcp.service'], { signal });
    return (
      await exec(['systemctl', 'show', '--value', '-p', 'InvocationID', 'cni-dhcp.service'], { signal })
    ).stdout.trim();
  },
};

/** The daemon asks three times, with pauses, before it gives up. */
const PLUGIN_MS = 90_000;
/** The pod's routing table for answers from its cluster address; `sbr` counts from 100. */
const TABLE = '66';

/** Puts macvlan interfaces into pods and takes them out, by the CNI plugins. */
export class PodLinks {
  readonly #dhcp: DhcpDaemon;
  readonly #prefix: readonly string[];

  /** @param prefix put before each plugin, as `ip netns exec <name>` to work in another network namespace */
  constructor(dhcp: DhcpDaemon, prefix: readonly string[] = []) {
    this.#dhcp = dhcp;
    this.#prefix = prefix;
  }

  /** Gives the interface's addresses. @param netns the path of the pod's network namespace */
  async add(plan: LinkPlan, netns: string, signal: AbortSignal): Promise<readonly string[]> {
    const { device, master, ipam, routers, sysctls } = plan;
    if (existsSync(`/sys/class/net/${master}/wireless`))
      throw new Error(`${master} is Wi-Fi, which carries one MAC only: the pod needs a board with a cable`);
    const inside = async (...argv: string[]): Promise<unknown> => exec([...enter(netns), ...argv], { signal });
    // Thread's border routers announce their networks as routes, which Linux ignores by default.
    await inside('sysctl', '-eqw', 'net.ipv6.conf.default.accept_ra_rt_info_max_plen=64');
    const result = JSON.parse(await this.#plugin('ADD', this.#macvlan(plan), { plan, netns }, signal)) as {
      ips?: { address: string }[];
    };
    if (sysctls.length > 0) await inside('sysctl', '-qw', ...sysctls);
    if (plan.isRoutedBySource) await this.#plugin('ADD', { type: 'sbr', prevResult: result }, { plan, netns }, signal);
    // A lease brings a default route that nobody has asked for.
    else if (ipam.type === 'dhcp') await inside('ip', 'route', 'flush', 'exact', '0.0.0.0/0', 'dev', device);
    for (const router of routers)
      await inside(
        'ip',
        'route',
        'prepend',
        'default',
        'via',
        router,
        'dev',
        device,
        ...(isIpv4(router) ? [] : ['metric', '1']),
      );
    return (result.ips ?? []).map(({ address }) => address.split('/')[0] ?? '');
  }

  /** Gives the lease back and takes the interface away, as far as they are there. @param netns undefined when the pod's is gone */
  async remove(plan: LinkPlan, netns: string | undefined, signal: AbortSignal): Promise<void> {
    const ignore = (): void => signal.throwIfAborted();
    if (netns !== undefined && plan.isRoutedBySource)
      await this.#plugin('DEL', { type: 'sbr' }, { plan, netns }, signal).catch(ignore);
    await this.#plugin('DEL', this.#macvlan(plan), { plan, netns: netns ?? '' }, signal).catch(ignore);
    // The plugin gives up early when the daemon is away.
    if (netns !== undefined) await execAny([...enter(netns), 'ip', 'link', 'delete', plan.device], { signal });
  }

  /**
   * Keeps the cluster behind eth0, whatever routes the other interfaces bring. Answers from the pod's cluster address go there too: a
   * client of the home that came by a Service would not know them if they came directly.
   */
  async keepClusterRoutes(
    netns: string,
    { addresses, destinations }: { readonly addresses: readonly string[]; readonly destinations: readonly string[] },
    signal: AbortSignal,
  ): Promise<void> {
    for (const address of addresses) {
      const ip = [...enter(netns), 'ip', isIpv4(address) ? '-4' : '-6'];
      const { stdout } = await exec([...ip, '-j', 'route', 'show', 'default', 'dev', 'eth0'], { signal });
      const [{ gateway } = {}] = JSON.parse(stdout) as { gateway?: string }[];
      if (gateway === undefined) continue;
      const own = destinations.filter((one) => familyOf(one) === familyOf(address));
      const lines = [...own, `default table ${TABLE}`].map((one) => `route replace ${one} via ${gateway} dev eth0\n`);
      await exec([...ip, '-batch', '-'], { input: lines.join(''), signal });
      await execAny([...ip, 'rule', 'delete', 'priority', TABLE], { signal });
      await exec([...ip, 'rule', 'add', 'from', address, 'lookup', TABLE, 'priority', TABLE], { signal });
    }
  }

  #macvlan({ master, mode, mtu, mac, ipam }: LinkPlan): PluginConfig {
    const daemon = ipam.type === 'dhcp' ? { daemonSocketPath: this.#dhcp.socket } : {};
    return { type: 'macvlan', master, mode, mtu, mac, ipam: { ...ipam, ...daemon } };
  }

  async #plugin(
    command: 'ADD' | 'DEL',
    config: PluginConfig,
    { plan, netns }: { plan: LinkPlan; netns: string },
    signal: AbortSignal,
  ): Promise<string> {
    const env = {
      CNI_COMMAND: command,
      // The DHCP client identifier is made of this. Routers prefer it to the MAC, so it must follow the pod as well.
      CNI_CONTAINERID: plan.mac.replaceAll(':', ''),
      CNI_NETNS: netns,
      CNI_IFNAME: plan.device,
      CNI_PATH: CNI_PLUGINS,
    };
    const input = JSON.stringify({ cniVersion: '1.0.0', name: 'bramble-home', ...config });
    const argv = [...this.#prefix, `${CNI_PLUGINS}/${config.type}`];
    const { code, stdout, stderr } = await execAny(argv, { input, env, signal, timeoutMs: PLUGIN_MS });
    if (code === 0) return stdout;
    const why = /"msg": *"(.*)"/.exec(stdout)?.[1] ?? (stderr.trim() || `ended with ${code}`);
    throw new Error(
      `${config.type} on ${plan.master}: ${why.includes('no more tries') ? 'no DHCP server has answered' : why}`,
    );
  }
}

interface PluginConfig extends Readonly<Record<string, unknown>> {
  readonly type: 'macvlan' | 'sbr';
}

function enter(netns: string): string[] {
  return ['nsenter', `--net=${netns}`];
}
