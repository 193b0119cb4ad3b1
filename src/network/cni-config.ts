import { addressAt, familyOf, isCidr, parseNetwork } from '../api/address.ts';

/** Name of the pods' bridge on every node. */
export const BRIDGE = 'cni0';
/** The runtime takes the first file of this folder by name. */
export const CNI_CONFIG_PATH = '/etc/cni/net.d/10-bramble.conflist';
/** Name of the CNI network; host-local keeps its reservations in a folder of this name. */
export const CNI_NETWORK = 'bramble';
/** Debian's folder of CNI plugins. */
export const CNI_PLUGINS = '/usr/lib/cni';

/** The bridge's address, the pods' gateway: the first of the node's pod prefix. @throws Error for a prefix without room */
export function gatewayOf(podCidr: string): { address: string; prefixLength: number; mac: string } {
  const cidr = parseNetwork(podCidr, 'IPv4');
  if (cidr === undefined || cidr.prefixLength > 30)
    throw new Error(`"${podCidr}" is no IPv4 prefix with room for pods`);
  const address = addressAt(podCidr, 1);
  // A locally administered MAC that is the same after each boot, so that neighbours' ARP entries stay true.
  const mac = ['0a', '58', ...address.split('.').map((byte) => Number(byte).toString(16).padStart(2, '0'))].join(':');
  return { address, prefixLength: cidr.prefixLength, mac };
}

interface CniOptions {
  /** IPv4 first. */
  readonly podCidrs: readonly string[];
  readonly mtu: number;
  /** Whether hostPort works: portmap needs iptables, and without it fails to take any sandbox down. */
  readonly hasIptables: boolean;
}

/** The CNI configuration list of the node: bridge, host-local and portmap of containernetworking-plugins. */
export function cniConfig({ podCidrs, mtu, hasIptables }: CniOptions): object {
  const bridge = {
    type: 'bridge',
    bridge: BRIDGE,
    isGateway: true,
    ipMasq: false,
    hairpinMode: true, // a pod may be given to itself by its own Service
    mtu,
    ipam: {
      type: 'host-local',
      ranges: podCidrs.map((subnet) => [{ subnet }]),
      routes: podCidrs.map((cidr) => ({ dst: familyOf(cidr) === 'IPv4' ? '0.0.0.0/0' : '::/0' })),
    },
  };
  const portmap = { type: 'portmap', capabilities: { portMappings: true } };
  return { cniVersion: '1.0.0', name: CNI_NETWORK, plugins: hasIptables ? [bridge, portmap] : [bridge] };
}

/** The pod prefixes in a configuration that was written earlier, IPv4 first; none when it is not one of ours. */
export function podCidrsIn(text: string): readonly string[] {
  try {
    const config = JSON.parse(text) as { plugins?: { ipam?: { ranges?: { subnet?: unknown }[][] } }[] };
    const subnets = (config.plugins?.[0]?.ipam?.ranges ?? []).map(([range]) => range?.subnet);
    return subnets.filter((subnet) => typeof subnet === 'string').filter(isCidr);
  } catch {
    return [];
  }
}
