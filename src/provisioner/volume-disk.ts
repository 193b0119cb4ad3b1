import { randomUUID } from 'node:crypto';
import { chmod, mkdir, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { VolumeDisk } from '../api/local-volume.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import { readMounts } from '../host/mount.ts';
import { treeSum } from '../host/tree-sum.ts';
import { candidates, choosePlace, ON_SYSTEM_DISK, type Place } from './choose-disk.ts';

/** In the folder of volumes: the name by which the disk is known wherever it is mounted. */
const ID_FILE = '.disk';
/** In the folder of volumes: copies of other boards' volumes. */
export const COPIES = '.copies';
/** Left free for whoever else writes there, of all. */
const SPARE = 0.1;

/** Where this board makes new volumes. @param given the folder that the owner has set; the best disk unless set */
export async function findDisk(given?: string): Promise<VolumeDisk> {
  const path = given ?? (await bestPlace()).path;
  await mkdir(path, { recursive: true });
  // What is in the folders is for their pods, and for root.
  await chmod(path, 0o750);
  return { id: await diskIdOf(path), path, bytes: await bytesFor(path) };
}

/** Every folder of volumes that this board has used: an earlier disk keeps its trash and its copies when a better one comes. */
export async function usedRoots(given?: string): Promise<readonly string[]> {
  const paths = given === undefined ? [...candidates(await readMounts()), ON_SYSTEM_DISK] : [given];
  const ids = await Promise.all(paths.map(async (path) => readDiskId(path).catch(() => undefined)));
  return paths.filter((_path, i) => ids[i] !== undefined && ids.indexOf(ids[i]) === i);
}

async function bestPlace(): Promise<Place> {
  const disks = await Promise.all(candidates(await readMounts()).map(placeAt));
  return choosePlace(await placeAt(ON_SYSTEM_DISK), disks);
}

async function placeAt(path: string): Promise<Place> {
  const { blocks, bsize } = await statfs(await existing(path));
  return { path, bytes: blocks * bsize };
}

/** The nearest folder above that is there. */
async function existing(path: string): Promise<string> {
  const isThere = await statfs(path).then(
    () => true,
    () => false,
  );
  return isThere || path === '/' ? path : existing(dirname(path));
}

/** The disk's name, which it gets if it has none. */
export async function diskIdOf(path: string): Promise<string> {
  const known = (await readDiskId(path)) ?? '';
  if (known !== '') return known;
  const id = randomUUID();
  await writeFileAtomic(join(path, ID_FILE), `${id}\n`, 0o644);
  return id;
}

/** The disk's name; undefined where no disk for volumes is mounted. */
export async function readDiskId(path: string): Promise<string | undefined> {
  return (await readFileIfThere(join(path, ID_FILE)))?.trim();
}

/** What volumes may hold together: what they have, and what is free but for some to spare. */
async function bytesFor(path: string): Promise<number> {
  const { blocks, bavail, bsize } = await statfs(path);
  const [all, copies] = await Promise.all(
    [path, join(path, COPIES)].map(async (one) => treeSum(one, '--block-size=1')),
  );
  const free = bavail * bsize + (all ?? 0) - (copies ?? 0);
  return Math.max(0, Math.floor(free - blocks * bsize * SPARE));
}
