import { existsSync } from 'node:fs';
import { access, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { limitDirtyPages, unlimitDirtyPages } from '../host/dirty-limit.ts';
import { exec, execAny } from '../host/exec.ts';
import { readMounts, unmountBelow } from '../host/mount.ts';
import type { Log } from '../process/log.ts';
import { Turns } from '../process/turns.ts';
import { mendFileSystem } from './mend-file-system.ts';
import type { Tell } from './mirror-context.ts';
import { daemonFiles } from './storage-daemon.ts';

/** Replaying a journal or writing dirty pages to a slow card, with a lost peer in between. */
const SLOW = { timeoutMs: 5 * 60_000 };
/**
 * Not `mount -o loop`: that asks every loop device for its file, and so waits for any other volume that is stalled. Detaching
 * a device that is held open has it free itself after its last user.
 */
const MOUNT = `device=$(losetup --find --show --direct-io=on $2 "$0"); exec 3<"$device"; losetup --detach "$device"
  mount -t ext4 -o "$3" "$device" "$1"; echo "$device"`;
/** A frozen file system has an empty journal. */
const MOUNT_OPTIONS = { write: ['', 'errors=remount-ro'], read: ['--read-only', 'ro,noload'] } as const;
const GROW_UNMOUNTED = 'e2fsck -fp "$0"; [ $? -le 1 ] && resize2fs "$0"';
/** A file that is there while the volume is mounted, and nobody freezes or unmounts it. */
const STEADY = 'steady';
/** The daemon keeps a buffer of its largest request for good: 1 MiB for each volume, without this limit. */
const REQUEST_KIB = 256;
const CAP_SYS_RESOURCE = 1n << 24n;

/**
 * The file system in a writer's file `disk`, on a loop device that frees itself at the unmount.
 *
 * Only child processes touch the file or the mount. This process carries their writes: were one of its own threads to wait
 * for them, or to pass the open file to a child, it could wait for itself.
 */
export class VolumeMount {
  readonly #dir: string;
  readonly #point: string;
  readonly #log: Log;
  readonly #tell: Tell;
  readonly #turns = new Turns();
  #isMounted = false;

  constructor(dir: string, log: Log, tell: Tell) {
    this.#log = log;
    this.#tell = tell;
    this.#dir = dir;
    this.#point = join(dir, 'mount');
  }

  /**
   * Mounts unless that is done.
   * @param isSmall whether the file system is smaller than its image; it is mounted even if it cannot grow
   * @returns the folder for pods: one level down, since databases dislike `lost+found`
   */
  async mount(isSmall: boolean): Promise<string> {
    const cannotGrow = ({ message }: Error): void => this.#tell('Warning', 'FileSystemResizeFailed', message);
    const data = join(this.#point, 'data');
    await this.#turns.run('', async () => {
      if (this.#isMounted) return;
      await mkdir(this.#point, { recursive: true });
      // Set first: after a failure it may be mounted, and quiet() must then fail rather than skip the freeze.
      this.#isMounted = true;
      const { disk } = daemonFiles(this.#dir);
      const mending = await mendFileSystem(disk);
      if (mending !== undefined)
        this.#tell('Warning', mending.isMended ? 'FileSystemMended' : 'FileSystemDamaged', mending.message);
      // Growing while mounted goes through the journal, and so outlives a plug. Some containers lack the right to.
      const isOnline = await mayResizeOnline();
      if (isSmall && !isOnline) await exec(['sh', '-c', GROW_UNMOUNTED, disk], SLOW).catch(cannotGrow);
      const device = await mountImage(disk, this.#point, 'write');
      await limitDirtyPages(device).catch((error: unknown) =>
        this.#log.warn('a volume has no limit on dirty pages, and can deadlock when memory is short', { error }),
      );
      await limitRequests(device, REQUEST_KIB);
      if (isSmall && isOnline) await exec(['resize2fs', device], SLOW).catch(cannotGrow);
      await exec(['mkdir', '--parents', '--mode=0777', data], SLOW);
      await this.#setSteady(true);
    });
    return data;
  }

  /** In place of mount(), when an earlier process has done that. */
  noteMounted(): void {
    this.#isMounted = true;
  }

  /** Does `work` while no write is under way and none can begin. */
  async quiet<T>(work: () => Promise<T>): Promise<T> {
    return this.#turns.run('', async () => {
      if (!this.#isMounted) return work();
      // A folder that is not the mount would freeze the file system around it.
      if (!(await readMounts()).some(({ path }) => path === this.#point)) throw new Error('the volume is not mounted');
      await this.#setSteady(false);
      try {
        await exec(['fsfreeze', '--freeze', this.#point], SLOW);
        return await work();
      } finally {
        const { code } = await execAny(['fsfreeze', '--unfreeze', this.#point], SLOW);
        await this.#setSteady(code === 0);
      }
    });
  }

  /** Writes all dirty pages, and unmounts. A pod's own mount may keep the file system alive. */
  async unmount(): Promise<void> {
    await this.#turns.run('', async () => {
      if (!this.#isMounted) return;
      await this.#setSteady(false);
      await exec(['sync', '--file-system', this.#point], SLOW);
      await releaseMounts(this.#point);
    });
  }

  async #setSteady(isSo: boolean): Promise<void> {
    const file = join(this.#dir, STEADY);
    await (isSo ? writeFile(file, '') : rm(file, { force: true }));
  }
}

/** Whether the volume of this daemon's folder is mounted, and was left with no freeze or unmount under way. */
export function isSteady(dir: string): boolean {
  return existsSync(join(dir, STEADY));
}

/** Mounts the ext4 in a daemon's file. @returns its loop device */
export async function mountImage(disk: string, point: string, use: keyof typeof MOUNT_OPTIONS): Promise<string> {
  return (await exec(['sh', '-ec', MOUNT, disk, point, ...MOUNT_OPTIONS[use]], SLOW)).stdout.trim();
}

/** @throws Error that names what this kernel lacks */
export async function requireKernel(): Promise<void> {
  for (const [name, path] of [
    ['FUSE', '/dev/fuse'],
    ['loop devices', '/dev/loop-control'],
  ] as const)
    await access(path).catch(() => {
      throw new Error(`mirrored volumes need ${name}, and this board's kernel has no ${path}`);
    });
}

/** Clears a folder of daemons that have ended. */
export async function clearDaemonFolder(dir: string): Promise<void> {
  await releaseMounts(dir);
  await rm(dir, { recursive: true, force: true });
}

/** Unmounts all at and below `dir`. A frozen file system would keep its loop device for ever. */
export async function releaseMounts(dir: string): Promise<void> {
  for (const { path, type, source } of await readMounts()) {
    if (type !== 'ext4' || !`${path}/`.startsWith(`${dir}/`)) continue;
    await execAny(['fsfreeze', '--unfreeze', path]);
    await unlimitDirtyPages(source);
    await limitRequests(source, 0);
  }
  await unmountBelow(dir);
}

/** Never rejects: the limit only saves memory. @param kib 0 takes it back, for the device's next user */
async function limitRequests(loopDevice: string, kib: number): Promise<void> {
  const setting = `/sys/class/block/${basename(loopDevice)}/queue/max_sectors_kb`;
  await writeFile(setting, String(kib)).catch(() => undefined);
}

async function mayResizeOnline(): Promise<boolean> {
  const [, bits = '0'] = /^CapEff:\s*(\w+)/m.exec(await readFile('/proc/self/status', 'utf8')) ?? [];
  return (BigInt(`0x${bits}`) & CAP_SYS_RESOURCE) !== 0n;
}
