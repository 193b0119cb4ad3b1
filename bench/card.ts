import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

const SECTOR_BYTES = 512;

function run(program: string, ...argv: string[]): string {
  return execFileSync(program, argv, { encoding: 'utf8' }).trim();
}

/** An ext4 file system on a loop device of its own, mounted as on a Pi: the kernel counts all that reaches it, journal included. */
export class Card {
  readonly folder = mkdtempSync(join(tmpdir(), 'bramble-card-'));
  readonly #device: string;

  constructor() {
    const image = `${this.folder}.img`;
    run('truncate', '--size=4G', image);
    this.#device = run('losetup', '--find', '--show', image);
    rmSync(image);
    // With the tables written now: the kernel would do that in the background, into the count.
    run('mkfs.ext4', '-q', '-E', 'lazy_itable_init=0,lazy_journal_init=0', this.#device);
    run('mount', '-o', 'noatime', this.#device, this.folder);
  }

  /** Bytes written and flushes so far. */
  counts(): { readonly bytes: number; readonly flushes: number } {
    const fields = readFileSync(`/sys/block/${basename(this.#device)}/stat`, 'utf8')
      .trim()
      .split(/\s+/);
    return { bytes: Number(fields[6]) * SECTOR_BYTES, flushes: Number(fields[15]) };
  }

  remove(): void {
    run('umount', '--lazy', this.folder);
    run('losetup', '--detach', this.#device);
    rmSync(this.folder, { recursive: true });
  }
}
