import { pbkdf2Sync } from 'node:crypto';
import { formatYaml } from '../../api/yaml.ts';
import { PAUSE_IMAGE } from '../../images/pause-image.ts';
import type { ShelfFile } from '../../settings/shelf-file.ts';
import { shelfInventory } from '../../settings/shelf-inventory.ts';

/** What a card tells its board beside what all boards of the shelf are told alike. */
interface BoardOfCard {
  readonly shelf: ShelfFile;
  readonly name: string;
  /** Unlike that of any card before: cloud-init reads its settings once per instance. */
  readonly instance: string;
  readonly nowMs: number;
  /** By path below `keys/`: setup-board.sh says what is done with them. */
  readonly keys: Readonly<Record<string, string>>;
  /** Whether the card's system takes its user and network from cloud-init; else setup-board.sh makes them. */
  readonly hasCloudInit: boolean;
}

/** Where setup-board.sh finds what is on the card. */
const CARD = '/boot/firmware/bramble';

/** Files of the boot partition, by path: settings for cloud-init or in its place, and what the playbook is run with. */
export function cardFiles(board: BoardOfCard): Readonly<Record<string, string>> {
  const { shelf, name, nowMs, keys, hasCloudInit } = board;
  const inventory = shelfInventory(shelf, '/', {
    bramble_release: `${CARD}/release.tar.gz`,
    // It runs as root already.
    ansible_become: false,
    bramble_image_archive: `${CARD}/images.tar`,
    bramble_image_names: [PAUSE_IMAGE],
  });
  const own = {
    name,
    made: String(Math.floor(nowMs / 1000)),
    'inventory.json': inventory,
    ...Object.fromEntries(Object.entries(keys).map(([path, text]) => [`keys/${path}`, text])),
    ...(hasCloudInit ? {} : userFiles(shelf)),
  };
  return {
    ...(hasCloudInit ? cloudInitFiles(board) : {}),
    ...Object.fromEntries(Object.entries(own).map(([path, text]) => [`bramble/${path}`, text])),
  };
}

/**
 * The kernel's command line with what was there: a kernel that can limit the memory of pods, and setup-board.sh in place of
 * the usual start, by the words that Raspberry Pi Imager has for it.
 */
export function commandLine(before: string, { shelf, instance }: Pick<BoardOfCard, 'shelf' | 'instance'>): string {
  const words = before
    .trim()
    .split(/\s+/)
    .filter((word) => !/^(ds=nocloud|cfg80211\.ieee80211_regdom=|systemd\.(run|unit))/.test(word));
  // The firmware says cgroup_disable=memory, and what comes later on the line wins.
  if (!words.includes('cgroup_enable=memory')) words.push('cgroup_enable=memory');
  words.push(`ds=nocloud;i=${instance}`);
  if (shelf.wifi !== undefined) words.push(`cfg80211.ieee80211_regdom=${shelf.wifi.country}`);
  words.push(
    `systemd.run=${CARD}/setup-board.sh`,
    'systemd.run_success_action=reboot',
    'systemd.run_failure_action=reboot',
    'systemd.unit=kernel-command-line.target',
  );
  return `${words.join(' ')}\n`;
}

function cloudInitFiles({ shelf, name, instance }: BoardOfCard): Readonly<Record<string, string>> {
  const { user = 'pi', sshKeys = [], timezone, wifi } = shelf;
  const userData = {
    hostname: name,
    manage_etc_hosts: true,
    ...(timezone === undefined ? {} : { timezone }),
    // `user`, not `users`: else the account would be in none of the groups that it is to be in.
    user: {
      name: user,
      shell: '/bin/bash',
      lock_passwd: true,
      ssh_authorized_keys: sshKeys,
      sudo: 'ALL=(ALL) NOPASSWD:ALL',
    },
    ssh_pwauth: false,
  };
  return {
    'user-data': `#cloud-config\n${formatYaml(userData)}`,
    'meta-data': formatYaml({ 'instance-id': instance }),
    ...(wifi === undefined ? {} : { 'network-config': formatYaml(network(wifi)) }),
  };
}

function userFiles({ user = 'pi', sshKeys = [], timezone, wifi }: ShelfFile): Readonly<Record<string, string>> {
  return {
    user,
    authorized_keys: sshKeys.map((key) => `${key}\n`).join(''),
    ...(timezone === undefined ? {} : { timezone }),
    ...(wifi === undefined ? {} : { 'wifi.nmconnection': networkManagerFile(wifi) }),
  };
}

type Wifi = NonNullable<ShelfFile['wifi']>;

/** The password itself does not get onto the card. */
function wifiKey({ name, password }: Wifi): string {
  return pbkdf2Sync(password, name, 4096, 32, 'sha1').toString('hex');
}

/** By cable and by radio, as netplan has it. */
function network(wifi: Wifi): object {
  return {
    network: {
      version: 2,
      ethernets: { eth0: { dhcp4: true, optional: true } },
      wifis: {
        wlan0: {
          dhcp4: true,
          optional: true,
          'regulatory-domain': wifi.country,
          'access-points': { [wifi.name]: { password: wifiKey(wifi) } },
        },
      },
    },
  };
}

/** The name as its bytes: whatever is in it means nothing else then. */
function networkManagerFile(wifi: Wifi): string {
  const ssid = [...Buffer.from(wifi.name)].map((byte) => `${byte};`).join('');
  return [
    ['[connection]', 'id=wifi', 'type=wifi', '[wifi]', 'mode=infrastructure', `ssid=${ssid}`],
    ['[wifi-security]', 'key-mgmt=wpa-psk', `psk=${wifiKey(wifi)}`, '[ipv4]', 'method=auto', ''],
  ]
    .flat()
    .join('\n');
}
