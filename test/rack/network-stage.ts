import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exec } from '../../src/host/exec.ts';
import { readFileIfThere } from '../../src/host/file.ts';
import { openRack, until } from './harness.ts';

/** The rack as the proofs of the network use it. Their objects are in the namespace `home`. */

const { signal } = new AbortController();
export const WAIT = { timeoutMs: 300_000, everyMs: 1_000, signal };
export const IN_HOME = ['--namespace', 'home'];
export const rack = await openRack('boards', signal);
const { boards, apiAddress, serviceAddresses } = rack.layout;
const file = join(rack.paths.kubeconfig, '../network.yaml');

export async function create(...objects: object[]): Promise<void> {
  const items = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'home' } }, ...objects];
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  await until('the objects are taken', async () => rack.kubectl(['apply', ...IN_HOME, '-f', '-'], list), WAIT);
}

export async function field(object: string, path: string): Promise<string> {
  return rack.kubectl(['get', ...IN_HOME, object, '-o', `jsonpath={${path}}`]);
}

/** The settings that were applied last. */
export async function applied(): Promise<object> {
  return JSON.parse((await readFileIfThere(file)) ?? '{}') as object;
}

export async function apply(settings: object): Promise<void> {
  const evictionHard = 'memory.available<100Mi,pid.available<5%';
  const roles = Object.fromEntries(boards.map(({ name, role }) => [name, { role }]));
  await writeFile(
    file,
    JSON.stringify({ api: apiAddress, loadBalancer: serviceAddresses, evictionHard, boards: roles, ...settings }),
  );
  process.stdout.write(await bramble('apply', file, '--yes', '--hold', '1'));
}

export async function bramble(...words: string[]): Promise<string> {
  const main = join(import.meta.dirname, '../../src/main.ts');
  const options = { timeoutMs: 600_000, env: { KUBECONFIG: rack.paths.kubeconfig } };
  return (await exec([process.execPath, main, ...words], options)).stdout;
}
