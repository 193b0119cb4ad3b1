import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exec, execAny } from '../../src/host/exec.ts';
import { unmountBelow } from '../../src/host/mount.ts';

/** The device dies with the test, and then no request to it can hang. */
const SERVE = `mount -i -t fuse -o fd=3,rootmode=100000,user_id=0,group_id=0,allow_other forgetful "$0"
  echo mounted; exec setpriv --pdeathsig KILL "$@"`;
/** As in src/mirror/volume-mount.ts, which says why not `-o loop`. */
const MOUNT = `device=$(losetup --find --show "$0"); exec 3<"$device"; losetup --detach "$device"
  mount -o noatime "$device" "$1"`;

/** The speed of a device that takes one request at a time. */
export interface Pace {
  /** The least time for a write. */
  readonly writeMs: number;
  readonly flushMs: number;
  readonly bytesPerSecond: number;
}

/**
 * A board's card: an ext4 on a block device that forgets, reorders and tears the writes that were not flushed
 * (`forgetful-device-process.ts`). A cut loses the page cache too. Needs root, FUSE and a loop device.
 */
export class ForgetfulDisk {
  readonly #path: string;
  readonly #pace: Pace | undefined;
  #seed: number;
  #device: { readonly process: ChildProcess; readonly ended: Promise<unknown> } | undefined;

  /**
   * @param path where it is mounted; `PATH.img` and `PATH.device` lie beside that
   * @param pace makes it a device for measurements, which forgets nothing
   */
  constructor(path: string, seed = 1, pace?: Pace) {
    this.#pace = pace;
    this.#path = path;
    this.#seed = seed * 1_000_003;
  }

  async create(mebibytes: number): Promise<void> {
    await mkdir(this.#path, { recursive: true });
    await writeFile(`${this.#path}.device`, '');
    const options = ['-q', '-b', '4096', '-E', 'assume_storage_prezeroed=1'];
    await exec(['mkfs.ext4', ...options, `${this.#path}.img`, `${mebibytes}M`]);
    await this.#mount();
  }

  /** Cuts the power: every request to the device fails from now on. The page cache may still answer reads. */
  async fail(): Promise<void> {
    this.#device?.process.kill('SIGKILL');
    await this.#device?.ended;
  }

  /** Cuts the power if it is on, and boots as a Pi does, with `fsck -y`. Nobody may use the disk any more. */
  async restart(): Promise<void> {
    await this.remove();
    const { code, stdout } = await execAny(['e2fsck', '-y', `${this.#path}.img`]);
    if (code > 1) throw new Error(`the file system cannot be repaired: ${stdout}`);
    await this.#mount();
  }

  /** Cuts the power and unmounts. The caller deletes the files. */
  async remove(): Promise<void> {
    await this.fail();
    await unmountBelow(this.#path);
    // Lazily: the kernel lets go of a loop device's file a moment after the unmount.
    if (this.#device !== undefined) await exec(['umount', '--lazy', '--no-canonicalize', `${this.#path}.device`]);
    this.#device = undefined;
  }

  async #mount(): Promise<void> {
    const program = join(import.meta.dirname, 'forgetful-device-process.ts');
    const argv = [`${this.#path}.device`, process.execPath, program, `${this.#path}.img`, `${(this.#seed += 1)}`];
    if (this.#pace !== undefined) argv.push(JSON.stringify(this.#pace));
    await using fuse = await open('/dev/fuse', 'r+');
    const child = spawn('sh', ['-ec', SERVE, ...argv], { stdio: ['ignore', 'pipe', 'inherit', fuse.fd] });
    const ended = once(child, 'exit');
    await fuse.close();
    const isMounted = await Promise.race([
      once(child.stdout ?? child, 'data').then(() => true),
      ended.then(() => false),
    ]);
    if (!isMounted) throw new Error(`cannot mount ${this.#path}.device by FUSE`);
    this.#device = { process: child, ended };
    await exec(['sh', '-ec', MOUNT, `${this.#path}.device`, this.#path]);
  }
}
