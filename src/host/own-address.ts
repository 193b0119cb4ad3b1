import { readFileSync } from 'node:fs';
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
import { holds } from '../api/address.ts';

export interface OwnAddress {
  readonly address: string;
  readonly interfaceName: string;
  /** Length of the network's prefix in bits. */
  readonly prefixLength: number;
}

/**
 * The board's IPv4 address: that of `interfaceName`, else of the interface of the default route, else of the first
 * interface that is neither loopback nor made by us. Undefined while there is none yet (DHCP).
 */
export async function findOwnAddress(interfaceName?: string): Promise<OwnAddress | undefined> {
  const name = interfaceName ?? defaultRoute()?.interfaceName;
  const all = networkInterfaces();
  const candidates =
    name === undefined ? Object.keys(all).filter((one) => !/^(lo|cni|veth|docker|bramble)/.test(one)) : [name];
  for (const candidate of candidates) {
    const [own] = currentOf(all[candidate]);
    if (own === undefined) continue;
    return { address: own.address, interfaceName: candidate, prefixLength: Number(own.cidr?.split('/')[1] ?? 24) };
  }
  return undefined;
}

/** Whether an interface of this board has the address. */
export function isOwnAddress(address: string): boolean {
  return Object.values(networkInterfaces()).some((all) => all?.some((one) => one.address === address) === true);
}

/** Whether an interface has the address, and no other that a new router has given it in another network. */
export function isCurrentAddress(address: string): boolean {
  return Object.values(networkInterfaces()).some((all) => currentOf(all).some((one) => one.address === address));
}

/** Whether an interface of this machine is in the address's network. */
export function isInOwnNetwork(address: string): boolean {
  return Object.values(networkInterfaces()).some((all) => all?.some(({ cidr }) => holds(cidr ?? '', address)) === true);
}

/** An interface's own IPv4 addresses. A fixed one stays behind a new router, so those in the gateway's network count alone. */
function currentOf(all: readonly NetworkInterfaceInfo[] = []): readonly NetworkInterfaceInfo[] {
  const usable = all.filter((one) => one.family === 'IPv4' && !one.internal && !one.cidr?.endsWith('/32'));
  const gateway = usable.length > 1 ? defaultRoute()?.gateway : undefined;
  const routed = gateway === undefined ? [] : usable.filter(({ cidr }) => holds(cidr ?? '', gateway));
  return routed.length > 0 ? routed : usable;
}

/** From the kernel's table: the line whose destination and mask are zero (proc(5), /proc/net/route). */
function defaultRoute(): { interfaceName: string; gateway: string } | undefined {
  const rows = readFileSync('/proc/net/route', 'utf8')
    .split('\n')
    .map((line) => line.split('\t'));
  const [interfaceName, , gateway = ''] = rows.find((row) => row[1] === '00000000' && row[7] === '00000000') ?? [];
  return interfaceName === undefined
    ? undefined
    : { interfaceName, gateway: Buffer.from(gateway, 'hex').toReversed().join('.') };
}
