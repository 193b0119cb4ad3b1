import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { exec } from '../../src/host/exec.ts';

/** A program that comes with all that it needs but the C library: from conda-forge, and on top of that from PyPI or npm. */
export interface Environment {
  readonly conda: readonly string[];
  readonly install?: (prefix: string) => Promise<unknown>;
}

const SLOW = { timeoutMs: 900_000 };
/** What Home Assistant loads whatever its configuration says, and the recorder. */
const INTEGRATIONS =
  `analytics assist_satellite backup camera cloud conversation frontend hardware infrared labs media_player recorder
  stream tts usb webhook`.split(/\s+/);

export const ENVIRONMENTS: Readonly<Record<string, Environment>> = {
  caddy: { conda: ['caddy'] },
  coredns: { conda: ['coredns'] },
  gitea: { conda: ['gitea', 'bash'] },
  'home-assistant': { conda: ['python=3.14', 'uv'], install: installHomeAssistant },
  minio: { conda: ['minio-server', 'minio-client'] },
  syncthing: { conda: ['syncthing'] },
  zigbee2mqtt: {
    conda: ['nodejs=24'],
    install: async (prefix) =>
      exec(['npm', 'install', '--prefix', prefix, '--ignore-scripts', 'zigbee2mqtt@2.14.1'], SLOW),
  },
};

/** Installs it into the image's `/usr/local`. */
export async function installEnvironment({ conda, install }: Environment, root: string): Promise<void> {
  const prefix = join(root, 'usr/local');
  const place = ['--prefix', prefix, '--relocate-prefix', '/usr/local'];
  await exec(['micromamba', 'create', '--quiet', '--yes', ...place, '--channel', 'conda-forge', ...conda], SLOW);
  await install?.(prefix);
  for (const unused of ['include', 'share/man', 'share/doc', 'bin/uv'])
    await rm(join(prefix, unused), { recursive: true, force: true });
}

/** Home Assistant installs what its integrations need when it starts, which a pod of the rack cannot. */
async function installHomeAssistant(prefix: string): Promise<void> {
  const pip = async (...argv: string[]): Promise<unknown> =>
    exec([join(prefix, 'bin/uv'), 'pip', 'install', '--quiet', '--python', join(prefix, 'bin/python3'), ...argv], SLOW);
  await pip('homeassistant==2026.11.0');
  const packages = join(prefix, 'lib/python3.14/site-packages');
  const wanted = new Set(INTEGRATIONS);
  const requirements: string[] = [];
  for (const name of wanted) {
    const text = await readFile(join(packages, 'homeassistant/components', name, 'manifest.json'), 'utf8');
    const manifest = JSON.parse(text) as Record<string, string[] | undefined>;
    for (const other of [...(manifest['dependencies'] ?? []), ...(manifest['after_dependencies'] ?? [])])
      wanted.add(other);
    requirements.push(...(manifest['requirements'] ?? []));
  }
  await pip('--constraint', join(packages, 'homeassistant/package_constraints.txt'), ...requirements);
  // Half of the image: the pages once more for old browsers, and each compressed beforehand.
  await rm(join(packages, 'hass_frontend/frontend_es5'), { recursive: true, force: true });
  await exec(['find', join(packages, 'hass_frontend'), '-regex', String.raw`.*\.\(br\|gz\|map\)`, '-delete'], SLOW);
}
