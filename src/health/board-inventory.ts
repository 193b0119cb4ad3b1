import { totalmem } from 'node:os';
import { join } from 'node:path';
import { readFileIfThere } from '../host/file.ts';

/** What a board is made of. A text is empty where the board does not tell. */
export interface BoardInventory {
  readonly model: string;
  readonly revision: string;
  readonly serial: string;
  readonly firmware: string;
  readonly processor: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly disks: readonly Disk[];
}

interface Disk {
  readonly name: string;
  readonly bytes: number;
  /** `usb`, `nvme`, `mmc`. */
  readonly bus: string;
  readonly model: string;
  readonly mountpoints: readonly string[];
}

/** Runs dozens of programs and takes a second: for people who ask, never for the agent. @param root `/` but for tests */
export async function readInventory(root: string): Promise<BoardInventory> {
  const { default: ask } = await import('systeminformation');
  const [system, bios, cpu, devices] = await Promise.all([ask.system(), ask.bios(), ask.cpu(), ask.blockDevices()]);
  const told = async (path: string): Promise<string | undefined> =>
    (await readFileIfThere(join(root, path)))?.replaceAll('\0', '').trim();
  const disks = devices.filter(({ type, name, size }) => type === 'disk' && size > 0 && !/^z?ram|boot\d$/.test(name));
  return {
    model: (await told('proc/device-tree/model')) ?? system.model,
    revision: system.version,
    serial: system.serial === '-' ? '' : system.serial,
    // A Raspberry Pi has a boot loader in the place of a BIOS.
    firmware: (await told('proc/device-tree/chosen/bootloader/version')) ?? `${bios.vendor} ${bios.version}`.trim(),
    processor: system.raspberry?.processor ?? `${cpu.manufacturer} ${cpu.brand}`.trim(),
    cores: cpu.cores,
    memoryBytes: totalmem(),
    disks: await Promise.all(
      disks.map(async ({ name, size, protocol, model }) => ({
        name,
        bytes: size,
        bus: protocol,
        model: model || ((await told(`sys/block/${name}/device/name`)) ?? ''), // cards have a name and no model
        mountpoints: devices.flatMap(({ device, mount }) => (device === `/dev/${name}` && mount !== '' ? [mount] : [])),
      })),
    ),
  };
}
