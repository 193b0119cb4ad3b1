import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { badRequest, StatusError } from '../../api/status.ts';
import { parseYaml } from '../../api/yaml.ts';
import { checkBoardConfig } from '../../bootstrap/board-config.ts';
import { execAny } from '../../host/exec.ts';
import { readFileIfThere, writeFileAtomic } from '../../host/file.ts';
import { PACKAGE_FOLDER } from '../../host/package-folder.ts';
import type { BoardState } from '../../shelf/lifecycle/board-link.ts';
import { linkedFolder, readInstalled } from './installed-releases.ts';
import type { MaintenanceOptions } from './run-maintenance.ts';

type Body = Readonly<Record<string, unknown>>;
type Place = Pick<MaintenanceOptions, 'board' | 'root'>;

const SCRIPT = join(PACKAGE_FOLDER, 'src/board/maintenance/trial.sh');
const TOKEN_LINE = /^token:.*\n?/m;
const SECONDS = { min: 10, max: 3600 } as const;

/** The folder of trial.sh and its records. */
export function upgradeFolder({ board }: Place): string {
  return join(board.files.data, 'upgrade');
}

/** config.yaml as the owner's machine may see it. */
export async function configWithoutToken({ board }: Place): Promise<string> {
  return `${(await readFile(board.files.config, 'utf8')).replace(TOKEN_LINE, '').trimEnd()}\n`;
}

/** The running trial, and the last that failed, from the files of trial.sh. */
export async function readTrials(place: Place): Promise<Pick<BoardState, 'trial' | 'undone'>> {
  const home = upgradeFolder(place);
  const running = (await readFileIfThere(join(home, 'trial/id')))?.trim();
  const [id, why, ...errors] = ((await readFileIfThere(join(home, 'undone'))) ?? '').trim().split('\n');
  return {
    ...(running === undefined ? {} : { trial: { id: running, hasSwitched: existsSync(join(home, 'trial/switched')) } }),
    ...(id === undefined || why === undefined ? {} : { undone: { id, why, errors } }),
  };
}

/** Arms the way back, and has systemd switch and restart the parts. @throws StatusError, with nothing changed */
export async function beginTrial(place: Place, order: Body): Promise<void> {
  const { id, seconds, folder = await linkedFolder(place.root), config } = order;
  if (typeof id !== 'string' || !/^\w{1,64}$/.test(id)) throw badRequest('a trial needs an id');
  if (typeof seconds !== 'number' || !Number.isInteger(seconds) || seconds < SECONDS.min || seconds > SECONDS.max)
    throw badRequest(`a trial lasts from ${SECONDS.min} to ${SECONDS.max} s`);
  if (typeof folder !== 'string' || (await readInstalled(place.root, folder)) === undefined)
    throw badRequest('that release is not on the board');
  // The script of a running trial must stay that of the release before it.
  if ((await readTrials(place)).trial !== undefined) throw new StatusError('Conflict', 'another change is on trial');
  const next = await nextConfig(place, config);
  const home = upgradeFolder(place);
  await mkdir(home, { recursive: true, mode: 0o700 });
  await writeFileAtomic(join(home, 'trial.sh'), await readFile(SCRIPT));
  await writeFileAtomic(join(home, 'next.yaml'), next);
  await runScript(place, ['begin', id, String(seconds), folder]);
}

/** Ends the trial for good. @throws StatusError Conflict when it has ended already */
export async function confirmTrial(place: Place, { id, keepsPrevious }: Body): Promise<void> {
  await runScript(place, ['confirm', String(id), ...(keepsPrevious === true ? ['keep'] : [])]);
}

/** Goes back now. In a unit of its own, because the agent is stopped on the way. */
export async function undoTrial(place: Place, { why }: Body): Promise<void> {
  // systemd expands $ and % in a command's arguments.
  const reason = String(why)
    .replaceAll(/[^\w ,.:-]/g, '')
    .slice(0, 200);
  const script = join(upgradeFolder(place), 'trial.sh');
  await orConflict(['systemd-run', '--quiet', '--collect', '--no-block', '/bin/sh', script, 'back', reason], place);
}

/** The ordered settings with the board's own token. A board stays who it is. */
async function nextConfig({ board }: Place, config: unknown): Promise<string> {
  const present = await readFile(board.files.config, 'utf8');
  if (config === undefined) return present;
  if (typeof config !== 'string') throw badRequest('config must be a text');
  const text = `${config}${TOKEN_LINE.exec(present)?.[0] ?? ''}`;
  const { config: read, wrong } = checkBoardConfig(parseYaml(text), board.config.name);
  if (read === undefined) throw badRequest(`its release cannot use these settings: ${wrong.join('; ')}`);
  if (read.name !== board.config.name || read.role !== board.config.role)
    throw badRequest('name and role cannot change');
  return text;
}

async function runScript(place: Place, words: readonly string[]): Promise<void> {
  await orConflict(['sh', join(upgradeFolder(place), 'trial.sh'), ...words], place);
}

async function orConflict(argv: readonly string[], { root }: Place): Promise<void> {
  const { code, stderr } = await execAny(argv, { env: { BRAMBLE_ROOT: root.replace(/\/$/, '') } });
  if (code !== 0) throw new StatusError('Conflict', stderr.trim() || `${argv[0]} ended with ${code}`);
}
