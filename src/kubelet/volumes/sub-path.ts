import { constants, createReadStream } from 'node:fs';
import { chmod, mkdir, open, realpath, writeFile } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, relative } from 'node:path';
import { text } from 'node:stream/consumers';
import { StatusError } from '../../api/status.ts';
import { bindMount } from '../../host/mount.ts';
import { mustAnswer } from '../../host/remote-mount.ts';
import { removeVolumeDirectory } from './volume-directory.ts';

/** O_PATH holds a place open without reading it; Node's constants lack it. It is the same on x86_64 and arm64 (open(2)). */
const O_PATH = 0o10_000_000;

/**
 * Mounts what lies at `subPath` below a volume, made if absent, at `target`, where the container finds it. A link in the volume
 * must not lead out of it, nor one that another container puts there between our look and the runtime's: what was looked at is
 * held open and mounted itself, not by its name (CVE-2017-1002101, CVE-2021-25741).
 *
 * @throws StatusError BadRequest for a path that leaves the volume
 */
export async function mountSubPath(volume: string, subPath: string, target: string): Promise<void> {
  if (isAbsolute(subPath))
    throw new StatusError('BadRequest', `error SubPath "${subPath}" must not be an absolute path`);
  if (subPath.split('/').includes('..'))
    throw new StatusError('BadRequest', `unable to provision SubPath "${subPath}": must not contain '..'`);
  await mustAnswer(volume);
  const place = await openBelow(await realpath(volume), subPath);
  try {
    await removeVolumeDirectory(target); // of the container's last run
    if ((await place.stat()).isDirectory()) await mkdir(target, { recursive: true });
    else {
      await mkdir(dirname(target), { recursive: true });
      await writeFile(target, '');
    }
    await bindMount(nameOf(place), target);
  } finally {
    await place.close();
  }
}

/** A file's text. As for mountSubPath(), no link leads out of the volume. @throws StatusError BadRequest */
export async function readInVolume(volume: string, path: string, bytesMax: number): Promise<string> {
  const base = await realpath(volume);
  const real = await realpath(join(base, path)).catch(() => undefined);
  if (real === undefined) throw new StatusError('BadRequest', `the volume has no file "${path}"`);
  const place = await openBelow(base, relative(base, real));
  try {
    const found = await place.stat();
    if (!found.isFile() || found.size > bytesMax)
      throw new StatusError('BadRequest', `"${path}" must be a plain file of at most ${bytesMax} bytes`);
    return await text(createReadStream(nameOf(place), { end: bytesMax }));
  } finally {
    await place.close();
  }
}

/** Holds the place open; folders that are missing are made as the volume's own is. */
async function openBelow(base: string, subPath: string): Promise<FileHandle> {
  const missing: string[] = [];
  let there = join(base, subPath);
  let real = await realpath(there).catch(() => undefined);
  for (; real === undefined; real = await realpath(there).catch(() => undefined)) {
    missing.unshift(basename(there));
    there = dirname(there);
  }
  const way = relative(base, real);
  // The volume's own folders may begin with two dots: content volumes keep their files in `..2026_11_20_…`.
  if (way === '..' || way.startsWith('../') || isAbsolute(way)) throw leadsOut(subPath);
  let place = await open(base, O_PATH);
  const { mode } = await place.stat();
  for (const part of way.split('/').filter((one) => one !== '')) place = await enter(place, part);
  for (const part of missing) place = await enter(place, part, mode & 0o7777);
  return place;
}

/** The next place on the way, which must not be a link by now. Closes the one before. @param newMode of a folder to be made */
async function enter(from: FileHandle, part: string, newMode?: number): Promise<FileHandle> {
  try {
    const name = join(nameOf(from), part);
    const isMade = newMode !== undefined && (await makeFolder(name));
    const place = await open(name, O_PATH | constants.O_NOFOLLOW);
    if ((await place.stat()).isSymbolicLink()) {
      await place.close();
      throw leadsOut(part);
    }
    if (isMade) await chmod(nameOf(place), newMode);
    return place;
  } finally {
    await from.close();
  }
}

/** @returns false when the name is taken, as by a link that leads nowhere */
async function makeFolder(path: string): Promise<boolean> {
  try {
    await mkdir(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** Path by which other programs find what is held open. */
function nameOf({ fd }: FileHandle): string {
  return `/proc/${process.pid}/fd/${fd}`;
}

function leadsOut(subPath: string): StatusError {
  const message = `failed to prepare subPath for volumeMount: "${subPath}" leads outside of its volume`;
  return new StatusError('BadRequest', message);
}
