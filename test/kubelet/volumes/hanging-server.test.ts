import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import type { Pod, Volume } from '../../../src/api/objects.ts';
import { readMounts } from '../../../src/host/mount.ts';
import { createPodVolumes } from '../../../src/kubelet/volumes/pod-volumes.ts';
import { volumeDirectory } from '../../../src/kubelet/volumes/volume-directory.ts';
import { makeCopy } from '../../../src/provisioner/restic.ts';
import { openVolumeWorld, podWith, type VolumeWorld } from './volume-world.ts';

const { signal } = new AbortController();
const skip = process.getuid?.() === 0 ? {} : { skip: 'needs root for mounts' };

function pod(uid: string, ...volumes: Volume[]): Pod {
  return { ...podWith(volumes), metadata: { name: uid, namespace: 'default', uid } };
}

/** Mounts at `path` what a server has that has answered until now: restic with its copies, halted. */
async function mountHanging(t: Test, { host }: VolumeWorld, path: string): Promise<void> {
  const [url, password] = [join(host.rootDir, 'copies'), 'secret'];
  await mkdir(path, { recursive: true });
  await makeCopy({ url, password, environment: {}, flags: [] }, import.meta.filename, signal);
  const env = { ...process.env, RESTIC_REPOSITORY: url, RESTIC_PASSWORD: password };
  const server = spawn('restic', ['--no-cache', 'mount', path], { env, stdio: 'ignore' });
  const ended = once(server, 'exit');
  t.teardown(async () => {
    server.kill('SIGKILL');
    await ended;
  });
  while (!(await readMounts()).some((mount) => mount.path === path)) {
    if (server.exitCode !== null) throw new Error('restic could not mount: it needs fuse3, which `npm test` installs');
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await readdir(path);
  server.kill('SIGSTOP');
}

void t.test('a server that hangs holds up its own pods, says so, and nobody else', skip, async (t) => {
  const world = await openVolumeWorld();
  t.teardown(async () => world.close());
  const share = join(world.host.rootDir, 'nas');
  await mountHanging(t, world, share);
  const volumes = createPodVolumes(world.host);
  // More than the process has threads.
  const held = Array.from({ length: 6 }, async (_, index) =>
    volumes.setupPod(pod(`held-${index}`, { name: 'films', hostPath: { path: join(share, 'ids') } }), signal),
  );
  const settled = Promise.allSettled(held);
  const other = await volumes.setupPod(pod('other', { name: 'scratch', emptyDir: {} }), signal);
  t.same(await readdir(other.get('scratch')?.hostPath ?? ''), []);
  for (const result of await settled) {
    t.equal(result.status, 'rejected');
    if (result.status === 'rejected')
      t.match(result.reason, { message: /volume "films" : .*mounted at .*\/nas, does not answer/ });
  }
});

void t.test('a pod whose server hangs is found as it was after a restart, and can be taken away', skip, async (t) => {
  const world = await openVolumeWorld();
  t.teardown(async () => world.close());
  const films: Volume = { name: 'films', nfs: { server: 'nas', path: '/films' } };
  const one = pod('a', films);
  const path = volumeDirectory(world.host.rootDir, one, 'kubernetes.io/nfs', 'films');
  await mountHanging(t, world, path);
  const volumes = createPodVolumes(world.host);
  t.equal((await volumes.setupPod(one, signal)).get('films')?.hostPath, path);
  await volumes.teardownPod('a', signal);
  t.notOk(await volumes.hasVolumes('a'));
});
