import { mkdir, mkdtemp, readFile, rename, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { unmountBelow } from '../../../src/host/mount.ts';
import type { CriMount } from '../../../src/host/cri/cri-config.ts';
import { containerMounts } from '../../../src/kubelet/container/container-mounts.ts';
import { containerOf, podOf } from '../runtime-state.ts';

const skip = process.getuid?.() === 0 ? {} : { skip: 'needs root for mounts' };

/** A volume `v`, and what a container is given that mounts it at /data. */
async function open(t: Test) {
  const folder = await mkdtemp(join(tmpdir(), 'bramble-mounts-'));
  t.teardown(async () => {
    await unmountBelow(folder);
    await rm(folder, { recursive: true, force: true });
  });
  const volume = join(folder, 'volume');
  await mkdir(volume);
  const paths = { rootDir: folder, podLogsDir: folder, containerLogsDir: folder };
  const volumes = new Map([['v', { name: 'v', hostPath: volume, readOnly: false }]]);
  const mountsOf = async (rest: object): Promise<CriMount[]> => {
    const volumeMounts = [{ name: 'v', mountPath: '/data', ...rest }];
    return containerMounts(podOf({}), containerOf('main', { volumeMounts }), {
      paths,
      volumes,
      environment: new Map([['P', 'x']]),
    });
  };
  return { folder, volume, mountsOf };
}

void t.test('containerMounts() mounts volumes, hosts and a file for last words', async (t) => {
  const { folder, volume, mountsOf } = await open(t);
  const [plain, hosts, message] = await mountsOf({});
  t.match(plain, { containerPath: '/data', hostPath: volume, readonly: false });
  t.match(hosts, { containerPath: '/etc/hosts', hostPath: join(folder, 'pods/u1/etc-hosts') });
  t.match(message?.containerPath, '/dev/termination-log');
  await t.rejects(mountsOf({ subPathExpr: '$(Q)/$(P)' }), { message: 'missing value for Q' });
  await t.rejects(mountsOf({ name: 'none' }), /cannot find volume "none"/);
  await t.rejects(mountsOf({ readOnly: true, recursiveReadOnly: 'Enabled' }), /requested recursive read-only mode/);
});

void t.test('containerMounts() makes subPaths, and lets none lead out of its volume', skip, async (t) => {
  const { volume, mountsOf } = await open(t);
  const [made] = await mountsOf({ subPathExpr: 'a/$(P)' });
  await writeFile(join(made?.hostPath ?? '', 'file'), 'written');
  t.equal(await readFile(join(volume, 'a/x/file'), 'utf8'), 'written');
  t.equal((await stat(join(volume, 'a'))).mode, (await stat(volume)).mode);
  // One key of a ConfigMap: its files lie behind two links, in a folder whose name begins with two dots.
  await mkdir(join(volume, '..2026_11_20'));
  await writeFile(join(volume, '..2026_11_20/app.conf'), 'x');
  await symlink('..2026_11_20', join(volume, '..data'));
  await symlink('..data/app.conf', join(volume, 'app.conf'));
  const [key] = await mountsOf({ subPath: 'app.conf' });
  t.equal(await readFile(key?.hostPath ?? '', 'utf8'), 'x');
  await symlink('/etc', join(volume, 'escape'));
  await t.rejects(mountsOf({ subPath: '../x' }), /must not contain '\.\.'/);
  await t.rejects(mountsOf({ subPath: '/x' }), /must not be an absolute path/);
  await t.rejects(mountsOf({ subPath: 'escape/passwd' }), /leads outside of its volume/);
  await t.rejects(mountsOf({ subPath: 'escape/new' }), /leads outside of its volume/);
  await symlink(join(volume, '../absent'), join(volume, 'dangling'));
  await t.rejects(mountsOf({ subPath: 'dangling' }), /subPath .* leads outside of its volume/);
});

void t.test('a link that takes the place of a subPath before the runtime looks leads nowhere', skip, async (t) => {
  const { folder, volume, mountsOf } = await open(t);
  for (const name of ['precious', 'volume/sub']) await mkdir(join(folder, name));
  await writeFile(join(folder, 'precious/file'), 'of the board');
  await writeFile(join(volume, 'sub/file'), 'of the volume');
  const [mount] = await mountsOf({ subPath: 'sub' });
  await rename(join(volume, 'sub'), join(volume, 'old'));
  await symlink(join(folder, 'precious'), join(volume, 'sub'));
  t.equal(await readFile(join(mount?.hostPath ?? '', 'file'), 'utf8'), 'of the volume');
});
