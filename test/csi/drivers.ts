import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import type { Home } from '../homelab/home.ts';
import { installProgram } from '../homelab/install-images.ts';

const PROGRAMS = join(import.meta.dirname, '../../node_modules/.cache/csi');

/** Builds and installs drivers.yaml for as long as `work` takes. After a failure all stays, to be looked at. */
export async function withDrivers(home: Home, work: () => Promise<void>): Promise<void> {
  await exec(['sh', join(import.meta.dirname, 'build.sh'), PROGRAMS], { timeoutMs: 3_600_000 });
  for (const name of await readdir(join(PROGRAMS, 'bin'))) await installProgram(home.rack, PROGRAMS, name);
  const files = (await readdir(join(PROGRAMS, 'kinds'))).filter((name) => name.includes('storage.k8s.io'));
  const kinds = await Promise.all(files.map(async (name) => readFile(join(PROGRAMS, 'kinds', name), 'utf8')));
  const drivers = await readFile(join(import.meta.dirname, 'drivers.yaml'), 'utf8');
  await home.kubectl('apply --server-side -f -', kinds.join('\n---\n'));
  await home.until('the drivers are taken', async () => home.kubectl('apply -f -', drivers));
  await home.isUp('csi');
  await work();
  await home.kubectl('delete -f -', [drivers, ...kinds].join('\n---\n'));
}
