import { readdir, readlink, statfs } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { readFileIfThere } from '../../host/file.ts';
import type { InstalledRelease } from '../../shelf/lifecycle/board-link.ts';
import { releaseFacts } from '../../shelf/lifecycle/release.ts';

/** The folder that /opt/bramble points to. @throws Error when it is no link */
export async function linkedFolder(root: string): Promise<string> {
  try {
    return basename(await readlink(join(root, 'opt/bramble')));
  } catch (error) {
    throw new Error('/opt/bramble is no link to a release: install one with the playbook', { cause: error });
  }
}

/** The release in /opt/FOLDER; undefined when there is none, or one before 0.3.0. */
export async function readInstalled(root: string, folder: string): Promise<InstalledRelease | undefined> {
  if (!/^\w[-\w]*$/.test(folder) || folder === 'bramble') return undefined;
  const facts = releaseFacts((await readFileIfThere(join(root, 'opt', folder, 'package.json'))) ?? '');
  return facts === undefined ? undefined : { ...facts, folder };
}

/** The folders of releases below /opt, whole or left over from an interrupted upload. */
export async function releaseFolders(root: string): Promise<readonly string[]> {
  return (await readdir(join(root, 'opt'))).filter((name) => /^bramble-[\da-f]{12}(\.partial)?$/.test(name));
}

/** Bytes that are free for releases. */
export async function freeBytes(root: string): Promise<number> {
  const { bavail, bsize } = await statfs(join(root, 'opt'));
  return bavail * bsize;
}
