import { formatYaml } from '../../api/yaml.ts';
import { PAUSE_IMAGE } from '../../images/pause-image.ts';
import { SETTINGS, type Settings } from '../../settings/settings-table.ts';
import { settingsOfBoard, type ShelfFile } from '../../settings/shelf-file.ts';
import { shelfInventory } from '../../settings/shelf-inventory.ts';
import { connectionFiles, netplanFile } from './card-network.ts';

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
    ...(hasCloudInit ? {} : userFiles(settingsOfBoard(shelf, name))),
    ...(shelf.wifi === undefined ? {} : { 'wifi-country': shelf.wifi.country }),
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
  const { user = SETTINGS.user.default, sshKeys = [], timezone } = shelf;
  // For all boards or none: one image is written for board after board, and must not keep the last one's address.
  const hasOwnNetwork = shelf.wifi !== undefined || Object.values(shelf.boards).some(({ address }) => address);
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
    ...(hasOwnNetwork ? { 'network-config': netplanFile(settingsOfBoard(shelf, name)) } : {}),
  };
}

function userFiles(board: Settings): Readonly<Record<string, string>> {
  const { user = SETTINGS.user.default, sshKeys = [], timezone } = board;
  return {
    user,
    authorized_keys: sshKeys.map((key) => `${key}\n`).join(''),
    ...(timezone === undefined ? {} : { timezone }),
    ...connectionFiles(board),
  };
}
