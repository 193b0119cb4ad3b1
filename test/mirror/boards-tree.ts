/** Programs of the boards' Debian, run on this machine with their own libraries. */
import { existsSync, globSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { rackPaths } from '../../src/rack/rack-paths.ts';

/** Where the loader and the libraries are, below a tree's root. */
export const SYSTEM =
  process.arch === 'x64'
    ? { loader: 'lib64/ld-linux-x86-64.so.2', libraries: 'usr/lib/x86_64-linux-gnu' }
    : { loader: 'lib/ld-linux-aarch64.so.1', libraries: 'usr/lib/aarch64-linux-gnu' };

/** The rack's Debian tree; undefined before the first `npm run up`. */
export function boardsTree(): string | undefined {
  const trees = globSync(join(rackPaths(join(import.meta.dirname, '../..')).bases, '*'));
  return trees.find((tree) => !tree.endsWith('.partial') && existsSync(join(tree, 'usr/bin/qemu-img')));
}

/** Writes scripts that run the tree's QEMU. @returns their folder, for the PATH */
export async function writeQemu(dir: string): Promise<string> {
  const tree = boardsTree() ?? '';
  await mkdir(dir);
  for (const name of ['qemu-storage-daemon', 'qemu-img']) {
    const line = `exec '${tree}/${SYSTEM.loader}' --library-path '${tree}/${SYSTEM.libraries}' '${tree}/usr/bin/${name}' "$@"`;
    await writeFile(join(dir, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  }
  return dir;
}
