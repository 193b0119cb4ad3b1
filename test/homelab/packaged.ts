import { existsSync } from 'node:fs';
import { chmod, cp, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { unpackedPackages } from '../debian-programs.ts';
import { ENVIRONMENTS, installEnvironment } from './environments.ts';
import { archive, copyInto, layerOf } from './images.ts';

/** Real programs that come built, from Debian 13 or conda-forge. */
interface Packaged {
  /** The program's packages, and those of libraries that the boards' tree lacks. Absent: conda-forge has it by its name. */
  readonly debian?: readonly string[];
  /** Programs and modules, whose libraries come along. */
  readonly programs: readonly string[];
  readonly folders?: readonly string[];
}

const POSTGRES = 'usr/lib/postgresql/17';
const PACKAGED: Readonly<Record<string, Packaged>> = {
  mosquitto: {
    debian: 'mosquitto mosquitto-clients libmosquitto1 libwebsockets19t64 libcjson1 libdlt2 libwrap0 libargon2-1'.split(
      ' ',
    ),
    programs: ['usr/sbin/mosquitto', 'usr/bin/mosquitto_pub', 'usr/bin/mosquitto_sub'],
  },
  'node-exporter': { debian: ['prometheus-node-exporter'], programs: ['usr/bin/prometheus-node-exporter'] },
  postgres: {
    debian: 'postgresql-17 postgresql-client-17 libpq5 libicu76 libxml2 libldap2 libsasl2-2'.split(' '),
    programs: [
      ...['postgres', 'initdb', 'psql', 'pg_isready', 'pg_basebackup'].map((name) => `${POSTGRES}/bin/${name}`),
      ...['plpgsql', 'dict_snowball', 'libpqwalreceiver'].map((name) => `${POSTGRES}/lib/${name}.so`),
    ],
    folders: ['usr/share/postgresql'],
  },
  prometheus: { debian: ['prometheus'], programs: ['usr/bin/prometheus'] },
  redis: {
    debian: 'redis-server redis-tools libjemalloc2 liblzf1 libatomic1'.split(' '),
    programs: ['usr/bin/redis-server', 'usr/bin/redis-cli'],
  },
  traefik: { programs: ['bin/traefik'] },
};
const USERS = 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\napp:x:1000:1000::/tmp:/bin/sh\n';
/** What conda-forge's packages expect of a system. */
const C_LIBRARY = 'libc.so.6 libm.so.6 libdl.so.2 libpthread.so.0 libresolv.so.2 librt.so.1 libutil.so.1'.split(' ');
const IS_ARM = process.arch === 'arm64';
const LOADER = IS_ARM ? '/lib/ld-linux-aarch64.so.1' : '/lib64/ld-linux-x86-64.so.2';
const LIBRARIES = `usr/lib/${IS_ARM ? 'aarch64' : 'x86_64'}-linux-gnu`;

export const lacksConda = (): string | undefined =>
  (process.env['PATH'] ?? '').split(delimiter).some((folder) => existsSync(join(folder, 'micromamba')))
    ? undefined
    : 'micromamba is not installed';

/** The folder in which micromamba has installed this package of conda-forge, once. */
export async function condaPackage(name: string, folder: string): Promise<string> {
  const prefix = join(folder, 'conda', name);
  const argv = [
    'micromamba',
    'create',
    '--quiet',
    '--yes',
    '--no-deps',
    '--prefix',
    prefix,
    '--channel',
    'conda-forge',
    name,
  ];
  if (!existsSync(join(prefix, 'bin'))) await exec(argv, { timeoutMs: 600_000 });
  return prefix;
}

/**
 * The image `docker.io/library/NAME:1`: the program with its libraries, and busybox. It is kept in `folder`.
 * @param tree the boards' Debian tree
 */
export async function packagedImage(name: string, tree: string, folder: string): Promise<Buffer> {
  const file = join(folder, `${name}.image.tar`);
  if (existsSync(file)) return readFile(file);
  const root = join(folder, name);
  await rm(root, { recursive: true, force: true });
  const environment = ENVIRONMENTS[name];
  if (environment === undefined) await copyPackaged(name, root, tree, folder);
  else {
    await installEnvironment(environment, root);
    for (const one of C_LIBRARY) await copyInto(root, tree, `/${LIBRARIES}/${one}`);
  }
  await copyInto(root, tree, LOADER);
  await copyInto(root, tree, '/usr/bin/busybox');
  await exec(['chroot', root, '/usr/bin/busybox', '--install', '-s', '/usr/bin']);
  for (const one of ['bin', 'lib', 'lib64', 'sbin']) await symlink(`usr/${one}`, join(root, one));
  for (const one of ['etc', 'tmp', 'usr/share/zoneinfo']) await mkdir(join(root, one), { recursive: true });
  await chmod(join(root, 'tmp'), 0o1777);
  await writeFile(join(root, 'etc/passwd'), USERS);
  const image = archive([{ name: `docker.io/library/${name}:1`, layer: await layerOf(root), command: ['sh'] }]);
  await rm(root, { recursive: true });
  await writeFile(file, image);
  return image;
}

async function copyPackaged(name: string, root: string, tree: string, folder: string): Promise<void> {
  const { debian, programs = [], folders = [] } = PACKAGED[name] ?? {};
  const from = debian === undefined ? await condaPackage(name, folder) : await unpackedPackages(debian);
  for (const one of programs) await copyInto(root, from, `/${one}`);
  for (const one of folders) await cp(join(from, one), join(root, one), { recursive: true });
  await copyLibraries(root, [from, tree], programs);
}

/** Asks the boards' own loader what the programs need. @throws Error that names a library which neither tree has */
async function copyLibraries(
  root: string,
  trees: readonly [string, string],
  programs: readonly string[],
): Promise<void> {
  const path = trees.map((tree) => join(tree, LIBRARIES)).join(':');
  for (const program of programs) {
    const bytes = await readFile(join(trees[0], program));
    if (!bytes.includes('libc.so.6')) continue; // linked statically
    const argv = [join(trees[1], LOADER), '--inhibit-cache', '--library-path', path, '--list', join(trees[0], program)];
    for (const [, found = ''] of (await exec(argv)).stdout.matchAll(/=> (\S+) \(0x/g)) {
      const tree = trees.find((one) => found.startsWith(`${one}/`));
      if (tree === undefined) throw new Error(`${program} needs ${found}, which none of its packages has`);
      await copyInto(root, tree, found.slice(tree.length));
    }
  }
}
