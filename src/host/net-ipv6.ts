import { readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAddress } from '../api/address.ts';
import { exec, execAny } from './exec.ts';

/** An IPv6 route of the main table. */
export interface Ipv6Route {
  readonly destination: string;
  /** Absent for a network on the link. */
  readonly gateway?: string;
  readonly device: string;
  /** The source address of connections that the board makes by this route. */
  readonly source: string;
}

interface ListedRoute {
  readonly dst: string;
  readonly gateway?: string;
  readonly dev: string;
  readonly prefsrc?: string;
}

/**
 * Sends an ICMPv6 message to all nodes of a link; its arguments are the interface's index and the message in hexadecimal. Node has no raw
 * sockets, and the kernel's own announcement (`ndisc_notify`) goes to routers only. Every Debian has perl-base.
 */
const SEND_TO_ALL = `socket(my $s, AF_INET6, SOCK_RAW, IPPROTO_ICMPV6) or die $!;
setsockopt($s, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255) && setsockopt($s, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 0) or die $!;
send($s, pack('H*', $ARGV[1]), 0, pack_sockaddr_in6(0, inet_pton(AF_INET6, 'ff02::1'), $ARGV[0])) or die $!`;

/** The kernel's IPv6 addresses, routes and settings, by iproute2. */
export class NetIpv6 {
  readonly #prefix: readonly string[];

  /** @param prefix put before each command, as `ip netns exec <name>` to work in another network namespace */
  constructor(prefix: readonly string[] = []) {
    this.#prefix = prefix;
  }

  /**
   * Adds the address, written with its prefix length, in place of any other of its network.
   *
   * @param isHidden the kernel takes it as a source only where a route names it, and makes no route for its network
   */
  async ensureAddress(
    cidr: string,
    { device, isHidden }: { device: string; isHidden: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    const listed = await this.#ip(['-o', 'address', 'show', 'dev', device, 'to', cidr], signal);
    if (listed.includes(` ${cidr} `)) return;
    if (listed !== '') await this.#ip(['address', 'flush', 'dev', device, 'to', cidr], signal);
    const flags = isHidden ? ['preferred_lft', '0', 'noprefixroute'] : [];
    await this.#ip(['address', 'replace', cidr, 'dev', device, 'nodad', ...flags], signal);
  }

  /** Makes the routes with this protocol number equal to `wanted`. Gives how many it changed. */
  async keepRoutes(wanted: readonly Ipv6Route[], protocol: number, signal: AbortSignal): Promise<number> {
    const mark = ['proto', String(protocol)];
    const listed = JSON.parse((await this.#ip(['-j', 'route', 'show', ...mark], signal)) || '[]') as ListedRoute[];
    const gone = listed.filter(({ dst }) => !wanted.some(({ destination }) => destination === dst));
    const missing = wanted.filter(
      ({ destination, gateway, device, source }) =>
        !listed.some(
          (one) => one.dst === destination && one.gateway === gateway && one.dev === device && one.prefsrc === source,
        ),
    );
    for (const { dst } of gone) await this.#ip(['route', 'delete', dst, ...mark], signal);
    for (const { destination, gateway, device, source } of missing) {
      const via = gateway === undefined ? [] : ['via', gateway];
      await this.#ip(['route', 'replace', destination, ...via, 'dev', device, 'src', source, ...mark], signal);
    }
    return gone.length + missing.length;
  }

  async putNeighbour(
    { address, mac, device }: { address: string; mac: string; device: string },
    signal: AbortSignal,
  ): Promise<void> {
    await this.#ip(['neighbour', 'replace', address, 'lladdr', mac, 'dev', device, 'nud', 'permanent'], signal);
  }

  /** Tells all neighbours that this interface has the address now (RFC 4861 section 7.2.6). */
  async announce(address: string, device: string, signal: AbortSignal): Promise<void> {
    const [link] = JSON.parse(await this.#ip(['-j', 'link', 'show', device], signal)) as {
      ifindex: number;
      address: string;
    }[];
    const target = (parseAddress(address)?.value ?? 0n).toString(16).padStart(32, '0');
    // Type 136, a checksum that the kernel fills in, the flag Override, the address, and an option with the MAC.
    const packet = `8800000020000000${target}0201${link?.address.replaceAll(':', '')}`;
    await exec([...this.#prefix, 'perl', '-MSocket=:all', '-e', SEND_TO_ALL, String(link?.ifindex), packet], {
      signal,
    });
  }

  /** The MAC of the neighbour that answers a solicitation for the address within a second; undefined when none does. */
  async whoHas(address: string, device: string, signal: AbortSignal): Promise<string | undefined> {
    const neighbour = async (verb: string, ...more: string[]): Promise<string> =>
      (await execAny([...this.#prefix, 'ip', '-6', 'neighbour', verb, address, 'dev', device, ...more], { signal }))
        .stdout;
    await neighbour('delete'); // an entry may be minutes old
    await neighbour('replace', 'use');
    for (const pauseMs of [50, 200, 850]) {
      await sleep(pauseMs, undefined, { signal });
      const mac = /lladdr (\S+).*REACHABLE/.exec(await neighbour('show'))?.[1];
      if (mac !== undefined) return mac;
    }
    return undefined;
  }

  /** Takes the addresses of this network off all interfaces. */
  async removeAddresses(network: string, signal: AbortSignal): Promise<void> {
    await this.#ip(['address', 'flush', 'to', network], signal);
  }

  /** A setting below /proc/sys/net, by its path: an interface's name may have a dot. Undefined when there is none. */
  async setting(path: string): Promise<string | undefined> {
    const file = `/proc/sys/net/${path}`;
    if (this.#prefix.length === 0) return (await readFile(file, 'utf8').catch(() => undefined))?.trim();
    const { code, stdout } = await execAny([...this.#prefix, 'cat', file]);
    return code === 0 ? stdout.trim() : undefined;
  }

  /** Does nothing when the kernel has no such setting. */
  async set(path: string, value: string): Promise<void> {
    const [file, present] = [`/proc/sys/net/${path}`, await this.setting(path)];
    if (present === undefined || present === value) return;
    if (this.#prefix.length === 0) await writeFile(file, value);
    else await exec([...this.#prefix, 'tee', file], { input: value });
  }

  async #ip(args: readonly string[], signal: AbortSignal): Promise<string> {
    return (await exec([...this.#prefix, 'ip', '-6', ...args], { signal })).stdout.trim();
  }
}
