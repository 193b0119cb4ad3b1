import { canonicalIp, isCidr, isIp } from '../../api/address.ts';
import { textHash } from '../../api/text-hash.ts';
import { isMap } from '../../settings/schema.ts';
import { checked, checkedMac, type LinkRequest, listOf, parseJson } from './link-request.ts';

/**
 * One more interface of a pod. A definition's text never reaches a plugin: plugins run as root, and take programs and paths from
 * their configuration. Only these checked values do. Boards store plans, so a new field must be optional.
 */
export interface LinkPlan {
  /** The definition, as `namespace/name`. */
  readonly network: string;
  readonly device: string;
  readonly mac: string;
  readonly master: string;
  readonly mode: string;
  readonly mtu?: number;
  readonly ipam: Ipam;
  /** Routers that take the place of the pod's default route. */
  readonly routers: readonly string[];
  /** Settings of this interface in the pod, as `net.ipv6.conf.net1.accept_ra=2`. */
  readonly sysctls: readonly string[];
  /** Whether the plugin `sbr` follows: only packets from the interface's own address use its routes. */
  readonly isRoutedBySource: boolean;
}

interface StaticIpam {
  readonly type: 'static';
  readonly addresses: readonly { readonly address: string; readonly gateway?: string }[];
  readonly routes: readonly { readonly dst: string; readonly gw?: string }[];
}

type Ipam = StaticIpam | { readonly type: 'dhcp' } | { readonly type?: undefined };
type Fields = Readonly<Record<string, unknown>>;

/** The pod and its board. */
export interface LinkPlace {
  /** As `namespace/name`. */
  readonly pod: string;
  readonly uplink: string;
  /** Whether the address is that of a board, of the API, of pods or of Services. */
  readonly isReserved: (address: string) => boolean;
}

/** `passthru` would take the interface from the board. */
const MODES = ['bridge', 'private', 'vepa'];
/** On these, a pod would sit among other pods, with an address of its choice. */
const INNER = /^(lo$|cni|veth|bramble|flannel|cali|cilium|docker)/;

/** Reads a definition's `spec.config`. @throws Error that says what cannot be served */
export function planLink(config: unknown, request: LinkRequest, place: LinkPlace): LinkPlan {
  const whole = fieldsOf(parseJson(checked(config, 'spec.config', 'a CNI configuration', Boolean), 'spec.config'));
  const [first = {}, ...more] =
    whole['plugins'] === undefined ? [whole] : listOf(whole['plugins'], 'plugins').map(fieldsOf);
  checked(first['type'], 'type', 'macvlan', (type) => type === 'macvlan');
  for (const { type } of more)
    checked(type, 'type', 'tuning or sbr after macvlan', (text) => ['tuning', 'sbr'].includes(text));
  const tuning = more.find(({ type }) => type === 'tuning') ?? {};
  const { device, routers } = request;
  const [mac, mtu] = [request.mac ?? tuning['mac'] ?? first['mac'], tuning['mtu'] ?? first['mtu']];
  if (mtu !== undefined && (typeof mtu !== 'number' || !Number.isInteger(mtu) || mtu < 0))
    throw new Error('"mtu" must be a whole number');
  const isOuter = (name: string): boolean => /^\w[-\w.]{0,14}$/.test(name) && !INNER.test(name);
  return {
    network: `${request.namespace}/${request.name}`,
    device,
    mac: mac === undefined ? macOf(`${place.pod} ${device}`) : checkedMac(mac),
    master: checked(first['master'] || place.uplink, 'master', "an interface on the home's network", isOuter),
    mode: checked(first['mode'] || 'bridge', 'mode', MODES.join(' or '), (mode) => MODES.includes(mode)),
    ...(mtu === undefined ? {} : { mtu }),
    ipam: ipamOf(fieldsOf(first['ipam']), request, place),
    routers,
    sysctls: Object.entries(fieldsOf(tuning['sysctl'])).map(([name, value]) => sysctlOf(name, value, device)),
    isRoutedBySource: more.some(({ type }) => type === 'sbr'),
  };
}

function ipamOf(ipam: Fields, { ips }: LinkRequest, { isReserved }: LinkPlace): Ipam {
  if (ipam['type'] === undefined && ips.length === 0) return {};
  const type = checked(ipam['type'] ?? 'static', 'ipam.type', 'static or dhcp', (text) =>
    ['static', 'dhcp'].includes(text),
  );
  if (type === 'dhcp' && ips.length > 0) throw new Error('"ips" needs a definition whose ipam.type is static');
  if (type === 'dhcp') return { type };
  const optional = (value: unknown, field: string): Record<string, string> =>
    value === undefined ? {} : { [field]: checked(value, field, 'an address', isIp) };
  const listed = listOf(ipam['addresses'], 'ipam.addresses')
    .map(fieldsOf)
    .map(({ address, gateway }) => ({
      address: checked(address, 'address', 'an address such as 192.168.1.30/24', isCidr),
      ...optional(gateway, 'gateway'),
    }));
  const addresses = ips.length > 0 ? ips.map((address) => ({ address })) : listed;
  if (addresses.length === 0) throw new Error('there is no address: give "ips" in the annotation, or ipam.addresses');
  const taken = addresses.find(({ address }) => isReserved(canonicalIp(address.split('/')[0] ?? '') ?? ''));
  if (taken !== undefined) throw new Error(`${taken.address} is an address of the cluster itself`);
  const routes = listOf(ipam['routes'], 'ipam.routes')
    .map(fieldsOf)
    .map(({ dst, gw }) => ({
      dst: checked(dst, 'dst', 'a network', isCidr),
      ...optional(gw, 'gw'),
    }));
  return { type: 'static', addresses, routes };
}

function sysctlOf(name: string, value: unknown, device: string): string {
  const [, kind, target = '', leaf] = /^(net\.ipv[46]\.(?:conf|neigh))\.([-\w]+)\.(\w+)$/.exec(name) ?? [];
  checked(name, 'sysctl', 'a setting such as net.ipv6.conf.IFNAME.accept_ra', () =>
    ['IFNAME', device].includes(target),
  );
  return `${kind}.${device}.${leaf}=${checked(value, name, 'a number as text', (text) => /^-?\d{1,9}$/.test(text))}`;
}

/** A locally administered MAC that is the same on every board. */
function macOf(key: string): string {
  const digits = (textHash(key) % 2n ** 40n).toString(16).padStart(10, '0');
  return `0e${digits.replaceAll(/../g, ':$&')}`;
}

function fieldsOf(value: unknown): Fields {
  return isMap(value) ? value : {};
}
