import { randomBytes } from 'node:crypto';
import { chmod, cp, mkdir, mkdtemp, open, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { exec, execAny, ExecError } from '../../host/exec.ts';
import type { ShelfFile } from '../../settings/shelf-file.ts';
import { bootPartition } from './boot-partition.ts';
import { cardFiles, commandLine } from './card-files.ts';

/** An image of a system, to be made that of one board of the shelf after another. */
export interface CardImage {
  readonly path: string;
  /** Its boot partition, as mtools names it. */
  readonly disk: string;
  readonly hasCloudInit: boolean;
  /** The kernel's command line as it came. */
  readonly commandLine: string;
}

/** Files on this machine that all cards of a shelf get. */
export interface SharedFiles {
  readonly release: string;
  readonly packages: string;
  readonly images: Buffer;
  readonly scripts: readonly string[];
}

/** A slow disk, and an image of some GB. */
const COPY_MS = 30 * 60_000;

/** @throws Error when this machine has nothing to write boot partitions with */
export async function checkTools(): Promise<void> {
  if ((await execAny(['mtype', '--version'])).code === 127)
    throw new Error('mtools is missing: sudo apt install mtools (on a Mac: brew install mtools)');
}

/** Looks at an image that nobody else uses, which may be changed from now on. @throws Error that says what is wrong with it */
export async function openCardImage(path: string): Promise<CardImage> {
  const file = await open(path, 'r');
  const sector = Buffer.alloc(512);
  const { size } = await file.stat();
  await file.read(sector, 0, sector.length, 0);
  await file.close();
  // mtools' way to say where in a file a file system begins.
  const disk = `${path}@@${bootPartition(sector, size).offset}`;
  const { code, stdout } = await execAny(['mtype', '-i', disk, '::cmdline.txt']);
  if (code !== 0) throw new Error('its boot partition has no cmdline.txt: it is not for Raspberry Pis');
  const { code: noSettings } = await execAny(['mdir', '-b', '-i', disk, '::user-data']);
  return { path, disk, hasCloudInit: noSettings === 0, commandLine: stdout };
}

/** Puts on the boot partition what every board sets itself up with. */
export async function addSharedFiles(card: CardImage, files: SharedFiles): Promise<void> {
  await withFolder(async (folder) => {
    const to = join(folder, 'bramble');
    await mkdir(join(to, 'packages'), { recursive: true });
    // mcopy follows links to files, and leaves those to folders out.
    await symlink(files.release, join(to, 'release.tar.gz'));
    for (const name of await readdir(files.packages))
      await symlink(join(files.packages, name), join(to, 'packages', name));
    await writeFile(join(to, 'images.tar'), files.images);
    for (const script of files.scripts) await cp(script, join(to, basename(script)));
    await copyOver(card, folder, ['bramble']);
  });
}

interface BoardOfImage {
  readonly shelf: ShelfFile;
  readonly name: string;
  readonly keys: Readonly<Record<string, string>>;
}

/** Makes the image that of one board; what another one was told before is gone. */
export async function makeImageOf(card: CardImage, board: BoardOfImage, nowMs: number): Promise<void> {
  const instance = `bramble-${board.name}-${randomBytes(4).toString('hex')}`;
  const files = {
    ...cardFiles({ ...board, instance, nowMs, hasCloudInit: card.hasCloudInit }),
    'cmdline.txt': commandLine(card.commandLine, { shelf: board.shelf, instance }),
  };
  await execAny(['mdeltree', '-i', card.disk, '::bramble/keys']);
  await withFolder(async (folder) => {
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(folder, path)), { recursive: true });
      await writeFile(join(folder, path), text, { mode: 0o600 });
    }
    await copyOver(card, folder, [...new Set(Object.keys(files).map((path) => path.split('/')[0] ?? path))]);
  });
}

async function copyOver({ disk }: CardImage, folder: string, names: readonly string[]): Promise<void> {
  const argv = ['mcopy', '-s', '-o', '-Q', '-i', disk, ...names.map((name) => join(folder, name)), '::'];
  try {
    await exec(argv, { timeoutMs: COPY_MS });
  } catch (error) {
    if (error instanceof ExecError && /disk full/i.test(error.result.stderr))
      throw new Error('its boot partition has too little room: 512 MB are enough, as Raspberry Pi OS has', {
        cause: error,
      });
    throw error;
  }
}

/** A folder for keys among others, gone afterwards. */
async function withFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-card-'));
  try {
    await chmod(folder, 0o700);
    await use(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}
