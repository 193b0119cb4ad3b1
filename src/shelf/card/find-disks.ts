import { exec } from '../../host/exec.ts';

/** A disk that a card may be in. */
export interface Disk {
  readonly path: string;
  readonly bytes: number;
  /** Maker and model, as the disk says. */
  readonly model: string;
  /** Names of the file systems on it. */
  readonly labels: readonly string[];
  readonly isRemovable: boolean;
  /** Why it must not be written; undefined: it may. */
  readonly refusal: string | undefined;
}

/** A disk or a part of one, as `lsblk --json --tree` has it. */
export interface BlockDevice {
  readonly name: string;
  readonly type: string;
  readonly size: number | string | null;
  readonly ro: boolean | string;
  readonly rm: boolean | string;
  readonly hotplug: boolean | string;
  readonly tran: string | null;
  readonly vendor: string | null;
  readonly model: string | null;
  readonly label: string | null;
  readonly fstype: string | null;
  readonly mountpoints: readonly (string | null)[];
  readonly children?: readonly BlockDevice[];
}

const COLUMNS = 'NAME,TYPE,SIZE,RO,RM,HOTPLUG,TRAN,VENDOR,MODEL,LABEL,FSTYPE,MOUNTPOINTS';
/** What a disk is made a part of, by the type of file system that says so. */
const MEMBERS: Readonly<Record<string, string>> = {
  LVM2_member: 'LVM',
  linux_raid_member: 'a RAID',
  zfs_member: 'a ZFS pool',
  bcache: 'a cache',
  swap: 'swap',
};
/** Cards in readers that are built in do not say that they are removable. */
const CARD = /^\/dev\/mmcblk\d+$/;

/** The disks of this machine. @throws Error on a system that is neither Linux nor macOS */
export async function findDisks(): Promise<readonly Disk[]> {
  if (process.platform === 'darwin') return findMacDisks();
  if (process.platform !== 'linux')
    throw new Error('cards are written on Linux and macOS; bramble image makes a file for any flasher');
  const { stdout } = await exec(['lsblk', '--json', '--bytes', '--paths', '--tree', '--output', COLUMNS]);
  return (JSON.parse(stdout) as { blockdevices: BlockDevice[] }).blockdevices.flatMap(linuxDisk);
}

/** The disk as we judge it; none where it can be no card: an optical drive, memory, a boot area of an eMMC. */
export function linuxDisk(device: BlockDevice): readonly Disk[] {
  const bytes = Number(device.size ?? 0);
  if ((device.type !== 'disk' && device.type !== 'loop') || bytes === 0) return [];
  if (/\/(ram|zram|mmcblk\d+boot)\d+$/.test(device.name)) return [];
  const parts = withChildren(device);
  return [
    {
      path: device.name,
      bytes,
      model: [device.vendor, device.model].flatMap((text) => text?.trim() || []).join(' '),
      labels: parts.flatMap(({ label }) => label ?? []),
      isRemovable:
        device.type === 'disk' &&
        (isSet(device.rm) || isSet(device.hotplug) || device.tran === 'usb' || CARD.test(device.name)),
      refusal: isSet(device.ro)
        ? 'it is locked against writing: see the slide on its side'
        : parts.map(useOf).find(Boolean),
    },
  ];
}

function withChildren(device: BlockDevice): readonly BlockDevice[] {
  return [device, ...(device.children ?? []).flatMap(withChildren)];
}

/** What a disk, or a part of one, is used for at this moment. */
function useOf({ name, type, fstype, mountpoints }: BlockDevice): string | undefined {
  const mounted = mountpoints.filter((path) => path !== null);
  if (mounted.includes('[SWAP]')) return `${name} is swap`;
  if (mounted.length > 0) return `${name} is mounted at ${mounted.join(', ')}: sudo umount ${name}`;
  const member = MEMBERS[fstype ?? ''];
  if (member !== undefined) return `${name} is part of ${member}`;
  return ['disk', 'part', 'loop', 'rom'].includes(type) ? undefined : `${name} on it is in use (${type})`;
}

/** Older versions of lsblk write numbers and truth as text. */
function isSet(value: boolean | string): boolean {
  return value === true || value === '1';
}

/** What `diskutil info` says of a disk. */
export interface MacDisk {
  readonly DeviceIdentifier: string;
  readonly Size?: number;
  readonly TotalSize?: number;
  readonly MediaName?: string;
  readonly Internal?: boolean;
  readonly RemovableMedia?: boolean;
  readonly BusProtocol?: string;
  readonly WritableMedia?: boolean;
  readonly VirtualOrPhysical?: string;
}

async function findMacDisks(): Promise<readonly Disk[]> {
  const { WholeDisks } = (await diskutil(['list', '-plist', 'physical'])) as { WholeDisks: readonly string[] };
  const all = await Promise.all(WholeDisks.map(async (name) => diskutil(['info', '-plist', name])));
  return all.map((disk) => macDisk(disk as MacDisk));
}

/** Internal disks hold the system; a built-in reader for cards counts as internal too. Volumes are unmounted before writing. */
export function macDisk(disk: MacDisk): Disk {
  const isCard = disk.BusProtocol === 'Secure Digital' || disk.Internal === false;
  return {
    path: `/dev/${disk.DeviceIdentifier}`,
    bytes: disk.TotalSize ?? disk.Size ?? 0,
    model: disk.MediaName ?? '',
    labels: [],
    isRemovable: isCard && disk.VirtualOrPhysical !== 'Virtual',
    refusal: !isCard
      ? 'it is a disk of this Mac'
      : disk.WritableMedia === false
        ? 'it is locked against writing: see the slide on its side'
        : undefined,
  };
}

/** Its answer, made JSON by macOS's own program. */
async function diskutil(words: readonly string[]): Promise<unknown> {
  const { stdout } = await exec(['diskutil', ...words]);
  return JSON.parse((await exec(['plutil', '-convert', 'json', '-o', '-', '-'], { input: stdout })).stdout);
}
