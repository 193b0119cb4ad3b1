import { existsSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { execAny } from '../host/exec.ts';
import { readFileIfThere } from '../host/file.ts';

/** What a board says of itself at one moment. Undefined: it cannot tell. */
export interface BoardSignals {
  readonly temperatureCelsius: number | undefined;
  readonly clockHertz: number | undefined;
  readonly clockHertzMax: number | undefined;
  /** The 5 V supply fell below 4.63 V within the last 2 s (the kernel's raspberrypi-hwmon). */
  readonly isSupplyWeak: boolean | undefined;
  /** Why the firmware slows the board down now; empty when it does not. */
  readonly slowedBy: readonly SlowedBy[] | undefined;
  /** Turns per minute of a fan that is switched on. */
  readonly fanRpm: number | undefined;
  readonly isRootReadOnly: boolean;
  /** By a time server, or the user. */
  readonly isClockSet: boolean | undefined;
  readonly fileSystems: readonly FileSystemSignals[];
  /** Chips of which the maker says that they are near their end: `mmcblk0`. */
  readonly wornDisks: readonly string[];
}

export type SlowedBy = 'heat' | 'supply';

/** An ext4 file system, by its partition: `mmcblk0p2`. */
interface FileSystemSignals {
  readonly device: string;
  /** Since it was made, over all starts. */
  readonly writtenBytes: number;
  /** Errors that the kernel has found in it since it was last checked. */
  readonly errors: number;
}

/** Bits of `vcgencmd get_throttled`: what is so now. */
const CAPPED_OR_THROTTLED = 0b0110;
const SOFT_LIMIT = 0b1000;
/** `pre_eol_info` of eMMC: 1 is normal, 2 means 80 % of the spare blocks are used, 3 means 90 %. */
const WORN = 2;
/** From Linux 6.15 on, an ext4 that refuses writes after an error stays `rw` and gets one of the other two options. */
const CLOSED_ROOT = /^\S+ \/ \S+ (\S+,)?(ro|emergency_ro|shutdown)[, ]/m;

/** Reads all signals below `root`, which is `/` but for tests. */
export async function readBoardSignals(root: string): Promise<BoardSignals> {
  const cpu = join(root, 'sys/devices/system/cpu/cpu0/cpufreq');
  const mounts = await readText(join(root, 'proc/1/mounts'));
  return {
    temperatureCelsius: scaled(await readNumber(join(root, 'sys/class/thermal/thermal_zone0/temp')), 0.001),
    clockHertz: scaled(await readNumber(join(cpu, 'scaling_cur_freq')), 1000),
    clockHertzMax: scaled(await readNumber(join(cpu, 'cpuinfo_max_freq')), 1000),
    isSupplyWeak: await readSupply(root),
    slowedBy: await readSlowedBy(root),
    fanRpm: await readFan(root),
    isRootReadOnly: CLOSED_ROOT.test(mounts) || (await refusesWrites(root)),
    isClockSet: await readClock(root),
    fileSystems: await readFileSystems(root),
    wornDisks: await readWornDisks(root),
  };
}

/** Whether the supply was too weak within the last 2 s; cheap enough to be asked all the time. */
export async function readSupply(root: string): Promise<boolean | undefined> {
  const folder = await hwmon(root, 'rpi_volt');
  const alarm = folder === undefined ? undefined : await readNumber(join(folder, 'in0_lcrit_alarm'));
  return alarm === undefined ? undefined : alarm !== 0;
}

/** Linux 6.12 to 6.14 show nothing among the mounts. Opening a file for writing tells, and writes nothing. */
async function refusesWrites(root: string): Promise<boolean> {
  try {
    await (await open(join(root, 'etc/bramble/config.yaml'), 'r+')).close();
    return false;
  } catch (error) {
    return error instanceof Error && 'code' in error && (error.code === 'EROFS' || error.code === 'EIO');
  }
}

async function hwmon(root: string, name: string): Promise<string | undefined> {
  const parent = join(root, 'sys/class/hwmon');
  for (const one of await folders(parent))
    if ((await readText(join(parent, one, 'name'))) === name) return join(parent, one);
  return undefined;
}

/** The file `get_throttled` in sysfs would tell, too, and log a warning with a trace at each start. */
async function readSlowedBy(root: string): Promise<readonly SlowedBy[] | undefined> {
  const program = join(root, 'usr/bin/vcgencmd');
  if (!existsSync(program)) return undefined;
  const { code, stdout } = await execAny([program, 'get_throttled'], { timeoutMs: 5000 });
  const bits = Number(/^throttled=(0x[\da-f]+)/i.exec(stdout)?.[1]);
  if (code !== 0 || Number.isNaN(bits)) return undefined;
  if ((bits & SOFT_LIMIT) !== 0) return ['heat'];
  if ((bits & CAPPED_OR_THROTTLED) === 0) return [];
  return [(bits & 1) === 0 ? 'heat' : 'supply'];
}

async function readFan(root: string): Promise<number | undefined> {
  const folder = await hwmon(root, 'pwmfan');
  if (folder === undefined || !(await readNumber(join(folder, 'pwm1')))) return undefined;
  return readNumber(join(folder, 'fan1_input'));
}

/** In a container the clock is another's affair. */
async function readClock(root: string): Promise<boolean | undefined> {
  if ((await readFileIfThere(join(root, 'run/systemd/container'))) !== undefined) return undefined;
  if ((await readFileIfThere(join(root, 'run/systemd/timesync/synchronized'))) !== undefined) return true;
  // Others than systemd-timesyncd tell the kernel.
  const { stdout } = await execAny(['timedatectl', 'show', '--property=NTPSynchronized', '--value'], {
    timeoutMs: 5000,
  });
  return stdout.trim() === '' ? undefined : stdout.trim() === 'yes';
}

async function readFileSystems(root: string): Promise<readonly FileSystemSignals[]> {
  const parent = join(root, 'sys/fs/ext4');
  const found: FileSystemSignals[] = [];
  for (const device of await folders(parent)) {
    const kilobytes = await readNumber(join(parent, device, 'lifetime_write_kbytes'));
    const errors = (await readNumber(join(parent, device, 'errors_count'))) ?? 0;
    if (kilobytes !== undefined) found.push({ device, writtenBytes: kilobytes * 1024, errors });
  }
  return found;
}

async function readWornDisks(root: string): Promise<readonly string[]> {
  const parent = join(root, 'sys/block');
  const worn: string[] = [];
  for (const disk of await folders(parent))
    if (((await readNumber(join(parent, disk, 'device/pre_eol_info'))) ?? 0) >= WORN) worn.push(disk);
  return worn;
}

async function folders(path: string): Promise<readonly string[]> {
  return readdir(path).catch(() => []);
}

/** Empty when there is no such file, or the hardware behind it does not answer. */
async function readText(path: string): Promise<string> {
  return ((await readFileIfThere(path).catch(() => undefined)) ?? '').trim();
}

async function readNumber(path: string): Promise<number | undefined> {
  const text = await readText(path);
  const value = Number(text);
  return text === '' || Number.isNaN(value) ? undefined : value;
}

function scaled(value: number | undefined, factor: number): number | undefined {
  return value === undefined ? undefined : value * factor;
}
