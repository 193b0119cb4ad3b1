import { mkdir } from 'node:fs/promises';
import { exec } from '../../src/host/exec.ts';
import { unmountBelow } from '../../src/host/mount.ts';

/** FS_IOC_SHUTDOWN with NOLOGFLUSH: ext4 stops at once and writes nothing more, its journal neither. */
const SHUT_DOWN =
  'open(my $dir, "<", $ARGV[0]) or die; my $how = pack("I", 2); ioctl($dir, 0x8004587d, $how) or die $!';
/** As in src/mirror/volume-mount.ts, which says why not `-o loop`. The journal is written only when somebody flushes. */
const MOUNT = `device=$(losetup --find --show "$0"); exec 3<"$device"; losetup --detach "$device"
  mount -o commit=600 "$device" "$1"`;

/**
 * A board's disk: an ext4 in a file. A power cut loses what was not flushed, as far as that lies in the page cache or in the
 * journal, which includes the first write to each block of an allocated image. An overwritten block is not forgotten:
 * ../fake/forgetful-disk.ts does that too, and costs a process.
 */
export class JournalDisk {
  readonly #path: string;

  /** @param path where it is mounted; its file lies beside that */
  constructor(path: string) {
    this.#path = path;
  }

  async create(mebibytes: number): Promise<void> {
    await mkdir(this.#path, { recursive: true });
    await exec([
      'mkfs.ext4',
      '-q',
      '-b',
      '4096',
      '-E',
      'assume_storage_prezeroed=1',
      `${this.#path}.img`,
      `${mebibytes}M`,
    ]);
    await this.#mount();
  }

  /** Fails every request from now on. */
  async fail(): Promise<void> {
    await exec(['perl', '-e', SHUT_DOWN, this.#path]);
  }

  /** Brings it back as after a power cut. Nobody may use it any more. */
  async restart(): Promise<void> {
    await this.fail().catch(() => undefined); // it has failed already
    await this.remove();
    await this.#mount();
  }

  async remove(): Promise<void> {
    await unmountBelow(this.#path);
  }

  async #mount(): Promise<void> {
    await exec(['sh', '-ec', MOUNT, `${this.#path}.img`, this.#path]);
  }
}
