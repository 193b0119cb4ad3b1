import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { errorText } from '../../api/error-text.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { nodes, pods } from '../../client/resources.ts';
import { exec } from '../../host/exec.ts';
import { ownVersion } from '../../host/own-version.ts';
import type { BoardLink } from './board-link.ts';

const JOURNAL_LINES = 2_000;
/** Join tokens, JWTs, passwords in URLs, and the values of flags. */
const SECRETS: readonly (readonly [RegExp, string])[] = [
  [/bramble1\.[\w.:-]+/g, 'bramble1.(hidden)'],
  [/\beyJ[\w-]+\.[\w-]+\.[\w-]+/g, '(hidden)'],
  [/(:\/\/)[^\s/@"]+@/g, '$1(hidden)@'],
  [/(--[a-z-]+=)[^\s"\\]+/g, '$1(hidden)'],
];

/**
 * The files of a bug report, by name. It never reads a Secret or a ConfigMap, and takes only the status of pods. A file that cannot
 * be had says why.
 */
export async function reportFiles(client: ApiClient, boards: readonly BoardLink[]): Promise<Record<string, string>> {
  const sources: Record<string, () => Promise<unknown>> = {
    'version.txt': async () => `${ownVersion()}\n`,
    'nodes.json': async () =>
      (await client.list(nodes)).items.map(({ metadata, spec, status }) => ({ name: metadata?.name, spec, status })),
    'pods.json': async () =>
      (await client.list(pods)).items.map(({ metadata, spec, status }) => ({
        name: `${metadata?.namespace}/${metadata?.name}`,
        board: spec?.nodeName,
        status,
      })),
    'warnings.json': async () => client.request('GET', '/api/v1/events?fieldSelector=type%3DWarning&limit=1000'),
  };
  for (const board of boards) {
    sources[`${board.name}-state.json`] = async () => board.state();
    sources[`${board.name}-doctor.json`] = async () => board.doctor(false);
    sources[`${board.name}-journal.txt`] = async () => board.logs(undefined, JOURNAL_LINES);
  }
  const files = Object.entries(sources).map(async ([name, read]) => {
    const value = await read().catch((error: unknown) => `${errorText(error)}\n`);
    const text = typeof value === 'string' ? value : `${JSON.stringify(value, null, 2)}\n`;
    return [name, SECRETS.reduce((rest, [pattern, by]) => rest.replaceAll(pattern, by), text)] as const;
  });
  return Object.fromEntries(await Promise.all(files));
}

/** Packs the files into a tar.gz that only its owner reads. @throws Error when the file exists */
export async function writeReport(path: string, files: Readonly<Record<string, string>>): Promise<void> {
  await writeFile(path, '', { flag: 'wx', mode: 0o600 });
  const folder = await mkdtemp(join(tmpdir(), 'bramble-report-'));
  try {
    await mkdir(join(folder, 'bramble-report'));
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, 'bramble-report', name), text);
    await exec(['tar', '-czf', resolve(path), '-C', folder, 'bramble-report']);
  } finally {
    await rm(folder, { recursive: true });
  }
}
