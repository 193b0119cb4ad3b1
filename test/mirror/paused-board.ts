import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseCgroupMounts, RACK_GROUP } from '../../src/rack/cgroup.ts';

/** Stops every process of a board until `meanwhile` settles. Its kernel still answers on the network, and no connection ends. */
export async function whilePaused(board: string, meanwhile: () => Promise<unknown>): Promise<void> {
  const { v1, v2 } = parseCgroupMounts(await readFile('/proc/self/mounts', 'utf8'));
  const mount = v2 ?? v1.find(({ controllers }) => controllers.includes('freezer'))?.dir;
  if (mount === undefined) throw new Error('this machine has no freezer for control groups');
  const [file, paused, running] = v2 === null ? ['freezer.state', 'FROZEN', 'THAWED'] : ['cgroup.freeze', '1', '0'];
  const path = join(mount, RACK_GROUP, board, file);
  await writeFile(path, paused);
  try {
    await meanwhile();
  } finally {
    await writeFile(path, running);
  }
}
