import { constants, link, mkdir, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { TRASH } from '../api/local-volume.ts';
import type { CopyPlace } from '../api/mirror-record.ts';
import type { CopyNote } from '../api/mirror-rules.ts';
import { syncFolder } from '../host/disk.ts';
import { exec, execAny } from '../host/exec.ts';

const SLOW_CARD_MS = 10 * 60_000;
const BLOCK_BYTES = 4096;
/** `s_blocks_count_lo`, which is enough below 16 TiB. */
const BLOCK_COUNT_AT = 1024 + 4;

/** One copy on this board's disk: `.mirrors/<volume>/image` and `note.json` in the folder of volumes. */
export class CopyFiles {
  readonly image: string;
  /** For a snapshot's old blocks. */
  readonly snapshot: string;
  readonly place: CopyPlace;
  readonly #dir: string;

  constructor(volume: string, copy: CopyPlace) {
    this.place = copy;
    this.#dir = join(copy.path, '.mirrors', volume);
    this.image = join(this.#dir, 'image');
    this.snapshot = join(this.#dir, 'snapshot');
  }

  /** Whether the disk on which the copy was placed is mounted where it was, and can be read. */
  async hasDisk(): Promise<boolean> {
    return (await readFile(join(this.place.path, '.disk'), 'utf8').catch(() => '')).trim() === this.place.disk;
  }

  /** Undefined when the note, the image or the whole disk is missing or unreadable: such a copy is never used. */
  async readNote(): Promise<CopyNote | undefined> {
    try {
      await stat(this.image);
      const note = JSON.parse(await readFile(join(this.#dir, 'note.json'), 'utf8')) as CopyNote;
      return (await this.hasDisk()) ? note : undefined;
    } catch {
      return undefined;
    }
  }

  /** Settles when the note would outlive a pulled plug. Two files take turns, so that a full disk takes a note too. */
  async writeNote(note: CopyNote): Promise<void> {
    const [current = '', spare = '', old = ''] = ['json', 'spare', 'old'].map((end) => join(this.#dir, `note.${end}`));
    await mkdir(this.#dir, { recursive: true, mode: 0o700 });
    {
      await using file = await open(spare, constants.O_WRONLY | constants.O_CREAT, 0o600);
      const text = JSON.stringify(note);
      await file.writeFile(text);
      await file.truncate(Buffer.byteLength(text));
      await file.datasync();
    }
    await rm(old, { force: true });
    const hasOld = await link(current, old).then(
      () => true,
      () => false,
    );
    await rename(spare, current);
    if (hasOld) await rename(old, spare);
    await syncFolder(this.#dir);
  }

  /** Makes the image, or makes it larger. All its room is taken now, so that a full disk fails no write later. */
  async allocate(bytes: number): Promise<void> {
    if (!(await this.hasDisk())) throw new Error(`the disk of ${this.place.path} is not mounted`);
    const size = (await stat(this.image).catch(() => undefined))?.size ?? 0;
    if (size >= bytes) return;
    await mkdir(this.#dir, { recursive: true, mode: 0o700 });
    await using file = await open(this.image, 'a', 0o600);
    await this.reserve(this.image, bytes).catch(async (error: unknown) => {
      await file.truncate(size);
      throw error;
    });
    await file.sync();
    await this.syncFolders();
  }

  /** Takes all the room of a file on this disk. @throws Error that names the cause */
  async reserve(file: string, bytes: number): Promise<void> {
    const { path } = this.place;
    const { code, stderr } = await execAny(['fallocate', '--length', String(bytes), file], { timeoutMs: SLOW_CARD_MS });
    if (code === 0) return;
    const hasTrash = (await readdir(join(path, TRASH.folders)).catch(() => [])).length > 0;
    const hint = hasTrash ? `; deleted claims take room for three days, in ${join(path, TRASH.folders)}` : '';
    throw new Error(`no room for ${bytes} bytes in ${path}: ${stderr.trim()}${hint}`);
  }

  async syncFolders(): Promise<void> {
    for (const folder of ['.', '..', '../..']) await syncFolder(join(this.#dir, folder));
  }

  /** Writes whole blocks past the storage daemon. No write of its own may be under way. */
  async overwrite(offset: number, data: Buffer): Promise<void> {
    await using file = await open(this.image, 'r+');
    const { bytesWritten } = await file.write(data, 0, data.length, offset);
    if (bytesWritten < data.length) throw new Error('the disk took only part of a piece');
    await file.datasync();
  }

  /** Makes a new image with an empty file system. */
  async format(bytes: number): Promise<void> {
    await this.remove();
    await this.allocate(bytes);
    // A new image reads as zeros: nothing has to be cleared, now or in the background later.
    const options = ['-q', '-F', '-b', String(BLOCK_BYTES), '-m', '0', '-E', 'nodiscard,assume_storage_prezeroed=1'];
    await exec(['mkfs.ext4', ...options, this.image], { timeoutMs: SLOW_CARD_MS });
    await this.sync();
  }

  /** Size of the ext4 in the image, by its superblock; less than the image after growth. */
  async fileSystemBytes(): Promise<number> {
    await using file = await open(this.image, 'r');
    const { buffer } = await file.read(Buffer.alloc(4), 0, 4, BLOCK_COUNT_AT);
    return buffer.readUInt32LE() * BLOCK_BYTES;
  }

  async sync(): Promise<void> {
    await using file = await open(this.image, 'r');
    await file.datasync();
  }

  /** Deletes the copy, if its disk is there. The note goes first: an image without one is never used. */
  async remove(): Promise<void> {
    if (!(await this.hasDisk())) return;
    await rm(join(this.#dir, 'note.json'), { force: true });
    await rm(this.#dir, { recursive: true, force: true });
  }
}
