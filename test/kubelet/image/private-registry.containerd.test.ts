import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import type { Secret } from '../../../src/api/objects.ts';
import { exec } from '../../../src/host/exec.ts';
import { CriImages } from '../../../src/host/cri/cri-images.ts';
import type { SandboxConfig } from '../../../src/host/cri/cri-config.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { ImagePuller } from '../../../src/kubelet/image/image-puller.ts';
import { startContainerd, whyNoContainerd } from '../../contract/cri-containerd.ts';
import type { Containerd } from '../../contract/cri-containerd.ts';
import { containerOf, podOf } from '../runtime-state.ts';

const why = whyNoContainerd();
const PORT = 5000;
const auth = Buffer.from('ada:pass:word').toString('base64');

function secretOf(auths: Readonly<Record<string, unknown>>): Secret {
  const data = { '.dockerconfigjson': Buffer.from(JSON.stringify({ auths })).toString('base64') };
  return { apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/dockerconfigjson', data };
}

/** Serves the images that containerd was given, to those with a password, next to containerd. */
async function startRegistry({ folder, network }: Containerd): Promise<() => Promise<void>> {
  const layout = join(folder, 'layout');
  await mkdir(layout);
  await exec(['tar', '-xf', join(folder, 'images.tar'), '-C', layout]);
  // Without TLS, a registry by name is reached as the boards' `bramble_registry_mirrors` say it.
  for (const host of ['registry.example', `registry.example:${PORT}`, `127.0.0.1:${PORT}`]) {
    await mkdir(join(folder, 'certs.d', host), { recursive: true });
    const hosts = `[host."http://127.0.0.1:${PORT}"]\n  capabilities = ["pull", "resolve"]\n`;
    await writeFile(join(folder, 'certs.d', host, 'hosts.toml'), hosts);
  }
  const program = join(import.meta.dirname, '../../fake/registry-process.ts');
  const argv = [`--net=/run/netns/${network}`, process.execPath, program, layout, String(PORT), 'ada:pass:word'];
  const child = spawn('nsenter', argv, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(child.stdout, 'data');
  const ended = once(child, 'exit');
  return async () => {
    child.kill('SIGKILL');
    await ended;
  };
}

const CASES: readonly [image: string, auths: Readonly<Record<string, unknown>>][] = [
  ['registry.example/team/a', { 'registry.example': { auth } }],
  ['registry.example/team/b', { 'https://registry.example': { username: 'ada', password: 'pass:word' } }],
  ['registry.example/team/c', { 'https://registry.example/v1/': { auth } }],
  ['registry.example/team/d', { 'registry.example/team': { auth }, 'registry.example': { username: 'other' } }],
  [`registry.example:${PORT}/e`, { [`registry.example:${PORT}`]: { auth } }],
  [`127.0.0.1:${PORT}/f`, { [`127.0.0.1:${PORT}`]: { auth } }],
  [`127.0.0.1:${PORT}/g`, { [`http://127.0.0.1:${PORT}/v2/`]: { auth } }],
];

void t.test(
  'images are pulled from a registry that asks for a password',
  {
    ...(why === undefined ? {} : { skip: why }),
    timeout: 120_000,
  },
  async (t) => {
    const containerd = await startContainerd();
    t.teardown(() => containerd.close());
    const stopRegistry = await startRegistry(containerd);
    t.teardown(stopRegistry);
    const fallback = { standby: () => new Map<string, string>(), registryAnswers: async () => true };
    const { signal } = new AbortController();
    const ensure = async (image: string, secrets: readonly Secret[]): Promise<unknown> => {
      const images = new CriImages(containerd.channel);
      const puller = new ImagePuller({ images, clock: systemClock, events: { emit: () => undefined }, fallback });
      const container = containerOf('main', { image, imagePullPolicy: 'Always' });
      return puller.ensure(podOf({}), container, secrets, {} as SandboxConfig, signal).catch((error: unknown) => error);
    };
    for (const [image, auths] of CASES)
      t.match(await ensure(image, [secretOf(auths)]), { ref: /^sha256:/ }, `${image} by ${Object.keys(auths)[0]}`);
    const wrong = secretOf({ 'registry.example': { username: 'ada', password: 'guess' } });
    t.match(await ensure('registry.example/h', [wrong]), { reason: 'ErrImagePull', message: /401 Unauthorized/ });
    t.match(await ensure('registry.example/h', []), { reason: 'ErrImagePull' });

    const here = `127.0.0.1:${PORT}/f`;
    t.match(await ensure(here, []), { reason: 'ErrImagePull' }, 'a refusal counts, though the image is on the board');
    await stopRegistry();
    t.match(await ensure(here, []), { ref: /^sha256:/ }, 'without the registry, the image on the board runs');
    t.match(await ensure(`127.0.0.1:${PORT}/never-pulled`, []), { reason: 'ErrImagePull' });
  },
);
