/**
 * The images that upstream's end-to-end tests name, made without a registry: one Debian tree with what those images have of
 * programs, and upstream's test program `agnhost`.
 *
 *   node test/conformance/images.ts <folder>    reads what build.sh has put into <folder>/bin, writes
 *                                               <folder>/images.tar
 */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { debianArchitecture } from '../../src/rack/base-tree.ts';
import { ociArchive } from '../../src/images/oci-archive.ts';
import type { Image } from '../../src/images/oci-archive.ts';
import type { TarEntry } from '../../src/images/tar.ts';
import { debianBin, fetchDebianPrograms } from '../debian-programs.ts';
import { condaPackage } from '../homelab/packaged.ts';

/** Packages of the agnhost image whose programs tests call. */
const PACKAGES =
  'bash,curl,wget,bind9-dnsutils,netcat-openbsd,iproute2,iputils-ping,iperf,util-linux,bsdextrautils,procps,nginx-light,net-tools,conntrack';
const REGISTRY = 'registry.k8s.io/e2e-test-images';
const STORAGE = 'registry.k8s.io/sig-storage';

type Content = Omit<Image, 'name' | 'architecture' | 'layer'> & Partial<Pick<Image, 'layer'>>;

/** By image name: what it starts, and what only it has. Names and tags are those of Kubernetes 1.37 (test/utils/image/manifest.go). */
async function contents(folder: string): Promise<Readonly<Record<string, Content>>> {
  if (!existsSync(debianBin('trixie'))) await fetchDebianPrograms();
  const program = async (path: string, name: string): Promise<TarEntry> => ({
    name,
    kind: 'file',
    mode: 0o755,
    content: await readFile(path),
  });
  const alone = async (built: string, name = built): Promise<Content> => ({
    entrypoint: [`/${name}`],
    layer: [await program(join(folder, 'bin', built), name)],
  });
  const shell = { command: ['sh'], above: await busybox(program) };
  const data = Buffer.from('{"image": "nautilus.jpg"}');
  return {
    [`${REGISTRY}/kitten:1.8`]: {
      layer: [
        { name: 'data.json', kind: 'file', content: Buffer.from('{"image": "kitten.jpg"}') },
        { name: 'etc', kind: 'folder' },
        { name: 'etc/os-release', kind: 'file', content: Buffer.from('NAME="Alpine Linux"\n') },
      ],
    },
    [`${REGISTRY}/agnhost:2.66.1`]: {
      entrypoint: ['/agnhost'],
      command: ['pause'],
      above: [await program(join(await condaPackage('coredns', folder), 'bin/coredns'), 'coredns')],
    },
    [`${REGISTRY}/agnhost:2.55`]: { entrypoint: ['/agnhost'], command: ['pause'] },
    [`${REGISTRY}/busybox:1.37.0-2`]: shell,
    [`${REGISTRY}/busybox:1.36.1-1`]: shell,
    [`${REGISTRY}/glibc-dns-testing:2.1.1`]: { command: ['sh'] },
    [`${REGISTRY}/nautilus:1.8`]: {
      entrypoint: ['/agnhost'],
      command: ['test-webserver'],
      above: [{ name: 'data.json', kind: 'file', content: data }],
    },
    [`${REGISTRY}/nginx:1.27.0-2`]: { command: ['nginx', '-g', 'daemon off;'] },
    [`${REGISTRY}/nginx:1.28.0-2`]: { command: ['nginx', '-g', 'daemon off;'] },
    [`${REGISTRY}/nonewprivs:1.4`]: { command: ['nnp'] },
    [`${REGISTRY}/nonroot:1.5`]: { command: ['sh'], user: '1234' },
    [`${REGISTRY}/regression-issue-74839:1.5`]: await alone('regression-issue-74839'),
    [`${REGISTRY}/sample-apiserver:1.29.2`]: await alone('sample-apiserver'),
    [`${STORAGE}/csi-node-driver-registrar:v2.17.0`]: await alone('csi-node-driver-registrar'),
    [`${STORAGE}/csi-provisioner:v6.3.0`]: await alone('csi-provisioner'),
    [`${STORAGE}/csi-resizer:v2.2.0`]: await alone('csi-resizer'),
    // The images csi-attacher and hostpathplugin hold a stand-in: see stand-ins/csi/.
    [`${STORAGE}/csi-attacher:v4.12.0`]: await alone('csi-stand-in', 'csi-attacher'),
    [`${STORAGE}/hostpathplugin:v1.17.1`]: {
      entrypoint: ['/hostpathplugin'],
      above: [await program(join(folder, 'bin/csi-stand-in'), 'hostpathplugin')],
    },
    'registry.k8s.io/build-image/distroless-iptables:v0.9.10': { command: ['sh'] },
    'registry.k8s.io/etcd:3.7.0-0': {
      entrypoint: ['etcd'],
      above: [await program(join(debianBin('trixie'), 'etcd'), 'usr/local/bin/etcd')],
    },
    'registry.k8s.io/pause:3.10.2': { entrypoint: ['/agnhost'], command: ['pause'] },
  };
}

/**
 * Its `sh -c env` shows all variables, as upstream's does, which has that program within. Debian's starts one, and passes on none
 * with a name such as `data-1`, which tests look for; bash does.
 */
const SHELL = `#!/bin/bash
[ "$*" = '-c env' ] && exec env
exec -a /bin/sh /usr/bin/busybox "$@"
`;

async function busybox(program: (path: string, name: string) => Promise<TarEntry>): Promise<TarEntry[]> {
  const path = join(debianBin('trixie'), 'busybox');
  const applets = (await exec([path, '--list'])).stdout.trim().split('\n');
  const link = (name: string): TarEntry => ({ name: `usr/bin/${name}`, kind: 'link', target: 'busybox' });
  return [
    await program(path, 'usr/bin/busybox'),
    { name: 'usr/bin/sh', kind: 'file', mode: 0o755, content: Buffer.from(SHELL) },
    ...applets.filter((name) => !['busybox', 'sh', 'bash'].includes(name)).map(link),
  ];
}

async function makeLayer(folder: string): Promise<Buffer> {
  const layer = join(folder, 'layer.tar');
  if (existsSync(layer)) return readFile(layer);
  const inTree = (command: string): string => `--customize-hook=chroot "$1" sh -c '${command}'`;
  const argv = [
    'mmdebstrap',
    '--variant=minbase',
    `--include=${PACKAGES}`,
    '--aptopt=Acquire::Languages "none"',
    ...['man', 'locale', 'doc', 'info'].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
    ...['agnhost', 'localhost.crt', 'localhost.key'].map(
      (name) => `--customize-hook=upload ${join(folder, 'bin', name)} /${name}`,
    ),
    inTree('chmod 755 /agnhost && ln -s agnhost /agnhost-2 && mkdir /uploads'),
    // A user whose groups the image itself says (KEP-3619).
    inTree('useradd -u 1000 user-defined-in-image && groupadd -g 50000 group-defined-in-image'),
    inTree('usermod -a -G group-defined-in-image user-defined-in-image'),
    // Tests of fsGroup expect `ls` to show group 1000 by its number, as in busybox's image.
    inTree('sed -i /^user-defined-in-image:/d /etc/group'),
    `--customize-hook=upload ${join(folder, 'bin/nnp')} /usr/local/bin/nnp`,
    inTree('chmod 4755 /usr/local/bin/nnp'),
    inTree('rm -f /var/www/html/*; echo "<title>Welcome to nginx!</title>" >/var/www/html/index.html'),
    'trixie',
    layer,
  ];
  await exec(argv, { timeoutMs: 600_000 });
  return readFile(layer);
}

const folder = process.argv[2] ?? '';
if (folder === '') throw new Error('the folder that build.sh has filled must be given');
const layer = await makeLayer(folder);
const architecture = debianArchitecture(process.arch);
const images = Object.entries(await contents(folder)).map(([name, content]): Image => ({
  name,
  architecture,
  layer,
  ...content,
}));
await writeFile(join(folder, 'images.tar'), ociArchive(images));
process.stdout.write(`${images.map(({ name }) => name).join('\n')}\n`);
