import { pbkdf2Sync } from 'node:crypto';
import { formatYaml } from '../../api/yaml.ts';
import type { Settings } from '../../settings/settings-table.ts';

type Wifi = NonNullable<Settings['wifi']>;

/** A board's own address, and the interface that gets it. */
interface FixedAddress {
  readonly device: string;
  /** With the length of its prefix. */
  readonly address: string;
  /** Gateway and resolver. Without it, DHCP still gives both. */
  readonly router: string | undefined;
}

const [CABLE, RADIO] = ['eth0', 'wlan0'];
const USUAL_PREFIX = '24';

/** cloud-init's `network-config`, as netplan has it. A board without address and Wi-Fi gets plain DHCP. */
export function netplanFile(board: Settings): string {
  const { wifi } = board;
  const fixed = fixedAddress(board);
  const addressing = (device: string): object => {
    if (device !== fixed?.device) return { dhcp4: true, optional: true };
    const { address, router } = fixed;
    if (router === undefined) return { dhcp4: true, optional: true, addresses: [address] };
    const ways = { routes: [{ to: 'default', via: router }], nameservers: { addresses: [router] } };
    return { dhcp4: false, optional: true, addresses: [address], ...ways };
  };
  const cable = fixed === undefined || fixed.device === RADIO ? CABLE : fixed.device;
  const radio = (one: Wifi): object => ({
    ...addressing(RADIO),
    'regulatory-domain': one.country,
    'access-points': { [one.name]: { password: wifiKey(one) } },
  });
  const wifis = wifi === undefined ? {} : { wifis: { [RADIO]: radio(wifi) } };
  return formatYaml({ network: { version: 2, ethernets: { [cable]: addressing(cable) }, ...wifis } });
}

/** NetworkManager's connections, by file name, for systems without cloud-init. An empty one is not installed. */
export function connectionFiles(board: Settings): Readonly<Record<string, string>> {
  const { wifi } = board;
  const fixed = fixedAddress(board);
  const onCable = fixed?.device === RADIO ? undefined : fixed;
  const cable = ['[connection]', 'id=cable', 'type=ethernet', `interface-name=${onCable?.device}`, ...ipv4(onCable)];
  return {
    'cable.nmconnection': onCable === undefined ? '' : cable.join('\n'),
    'wifi.nmconnection': wifi === undefined ? '' : wifiConnection(wifi, onCable === undefined ? fixed : undefined),
  };
}

/** On a shelf with Wi-Fi the radio gets the address, unless `interface` names the cable: only the radio is sure to be up. */
function fixedAddress({ address, network, router, wifi, interface: named }: Settings): FixedAddress | undefined {
  if (address === undefined) return undefined;
  const device = named ?? (wifi === undefined ? CABLE : RADIO);
  return { device, address: `${address}/${network?.split('/')[1] ?? USUAL_PREFIX}`, router };
}

function ipv4(fixed: FixedAddress | undefined): readonly string[] {
  if (fixed === undefined) return ['[ipv4]', 'method=auto', ''];
  const { address, router } = fixed;
  if (router === undefined) return ['[ipv4]', 'method=auto', `address1=${address}`, ''];
  return ['[ipv4]', 'method=manual', `address1=${address},${router}`, `dns=${router};`, ''];
}

/** The network's name is written as bytes, so that no character of it has a meaning. */
function wifiConnection(wifi: Wifi, fixed: FixedAddress | undefined): string {
  const ssid = [...Buffer.from(wifi.name)].map((byte) => `${byte};`).join('');
  return [
    ['[connection]', 'id=wifi', 'type=wifi', '[wifi]', 'mode=infrastructure', `ssid=${ssid}`],
    ['[wifi-security]', 'key-mgmt=wpa-psk', `psk=${wifiKey(wifi)}`, ...ipv4(fixed)],
  ]
    .flat()
    .join('\n');
}

/** The password itself does not get onto the card. One of 64 digits is the key already. */
function wifiKey({ name, password }: Wifi): string {
  return password.length === 64 ? password : pbkdf2Sync(password, name, 4096, 32, 'sha1').toString('hex');
}
