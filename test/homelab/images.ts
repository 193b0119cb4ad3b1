import { chmod, copyFile, cp, mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { exec, execAny } from '../../src/host/exec.ts';
import { debianArchitecture } from '../../src/rack/base-tree.ts';
import { type Image, ociArchive } from '../../src/images/oci-archive.ts';

/**
 * What plays the apps' programs: busybox, kubectl, openssl, mount and Python with the scripts of `player/`, and what the
 * boards' Node needs to run.
 */
export const PLAYER = 'docker.io/library/player:1';

/** Files of the boards' Debian tree that the player image is made of. */
const PLAYER_FILES = ['busybox', 'kubectl', 'mount', 'openssl', 'python3', 'python3.13', 'umount'].map(
  (name) => `usr/bin/${name}`,
);

/**
 * The player image as an archive for `ctr images import`. It needs no registry and no package: the boards' tree has it all.
 *
 * @param tree the boards' Debian tree
 * @param scratch a folder that may be filled
 */
export async function playerImage(tree: string, scratch: string): Promise<Buffer> {
  const root = join(scratch, 'player');
  await rm(root, { recursive: true, force: true });
  const programs = PLAYER_FILES.map((file) => join('/', file));
  const { stdout } = await exec(['chroot', tree, 'sh', '-c', `find /usr/lib/python3.13/lib-dynload -name '*.so'`]);
  const forNode = 'find /usr/lib -name libstdc++.so.6 -o -name libdl.so.2 -o -name libpthread.so.0';
  const nodeLibraries = await exec(['chroot', tree, 'sh', '-c', forNode]);
  const files = [...programs, ...nodeLibraries.stdout.trim().split('\n')];
  const needed = await libraries(tree, [...files, ...stdout.trim().split('\n')]);
  for (const file of [...files, ...needed]) await copyInto(root, tree, file);
  await cp(join(tree, 'usr/lib/python3.13'), join(root, 'usr/lib/python3.13'), { recursive: true });
  await cp(join(import.meta.dirname, 'player'), join(root, 'player'), { recursive: true });
  await mkdir(join(root, 'tmp'), { mode: 0o1777 });
  await chmod(join(root, 'tmp'), 0o1777);
  await exec(['chroot', root, '/usr/bin/busybox', '--install', '-s', '/usr/bin']);
  for (const name of ['bin', 'lib', 'lib64', 'sbin']) await exec(['ln', '-s', `usr/${name}`, join(root, name)]);
  return archive([{ name: PLAYER, layer: await layerOf(root), command: ['sh'] }]);
}

/** An image of one program that needs no libraries, with the authorities' certificates and a writable /tmp. */
export async function programImage(name: string, program: string, tree: string, scratch: string): Promise<Buffer> {
  const root = join(scratch, name);
  await rm(root, { recursive: true, force: true });
  await mkdir(join(root, 'usr/local/bin'), { recursive: true });
  await mkdir(join(root, 'tmp'));
  await chmod(join(root, 'tmp'), 0o1777);
  await copyFile(program, join(root, 'usr/local/bin', name));
  await chmod(join(root, 'usr/local/bin', name), 0o755);
  await copyInto(root, tree, '/etc/ssl/certs/ca-certificates.crt');
  return archive([{ name: `docker.io/library/${name}:1`, layer: await layerOf(root), entrypoint: [name] }]);
}

export function archive(images: readonly Omit<Image, 'architecture'>[]): Buffer {
  const architecture = debianArchitecture(process.arch);
  return ociArchive(images.map((image) => ({ ...image, architecture })));
}

/** The shared libraries of programs in the tree, by their names in it. */
async function libraries(tree: string, programs: readonly string[]): Promise<Set<string>> {
  const { stdout } = await execAny(['chroot', tree, 'ldd', ...programs]); // busybox needs none, which ldd calls a failure
  return new Set(Array.from(stdout.matchAll(/(\/\S+) \(0x/g), ([, path = '']) => path));
}

/** Copies one file to its place, links followed; the tree's /lib is /usr/lib. */
export async function copyInto(root: string, tree: string, file: string): Promise<void> {
  const place = join(root, file.replace(/^\/(bin|lib|lib64|sbin)\//, '/usr/$1/'));
  await mkdir(dirname(place), { recursive: true });
  await exec(['cp', '-L', join(tree, file), place]);
}

export async function layerOf(root: string): Promise<Buffer> {
  const file = `${root}.tar`;
  await exec(['tar', '--owner=0', '--group=0', '-cf', file, '-C', root, '.'], { timeoutMs: 120_000 });
  const layer = await readFile(file);
  await rm(file);
  return layer;
}
