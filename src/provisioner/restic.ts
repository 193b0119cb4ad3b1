import { join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { execAny, type ExecResult } from '../host/exec.ts';

/** A place for the copies of one thing, encrypted with one password. */
export interface Repository {
  /** As restic has it: a folder, `s3:https://…`, `rest:https://…`. */
  readonly url: string;
  readonly password: string;
  /** What the kind of place wants to know: keys of S3 and the like. */
  readonly environment: Readonly<Record<string, string>>;
  readonly flags: readonly string[];
}

/** One copy. */
export interface Snapshot {
  readonly id: string;
  readonly time: string;
  readonly paths: readonly string[];
}

/** A copy that could not be made or read, in words for an Event. */
export class CopyError extends Error {
  override readonly name = 'CopyError';
}

/** A large volume to a slow place. */
const TIMEOUT_MS = 12 * 3_600_000;
/** How long a place may take to answer: restic itself would ask for a quarter of an hour. */
const LOOK_MS = 60_000;
/** Since restic 0.17; before, only its words tell. */
const NO_REPOSITORY = 10;
const NO_PROGRAM = 127;
/** Pods and other processes go first; and it is restic that dies where memory ends, not the agent whose protection it inherits. */
const MODESTLY = ['choom', '-n', '800', '--', 'nice', '-n', '19', 'ionice', '-c', '3'];
const KEEP = ['--keep-last', '3', '--keep-daily', '7', '--keep-weekly', '4', '--keep-monthly', '6'];
/** Without `--group-by`, what a volume had on another board or disk would be kept for ever. */
const ONE_GROUP = ['--group-by', ''];
/** A board that died while it tidied has left its lock, which would keep out all who read. What is read is checked anyway. */
const READING = '--no-lock';

/** Copies a folder or file. @returns the copy's id */
export async function makeCopy(repository: Repository, path: string, signal: AbortSignal): Promise<string> {
  await prepare(repository, signal);
  const { stdout } = await restic(repository, ['backup', '--json', '--host', 'bramble', path], signal);
  return summaryOf(stdout);
}

/**
 * Lets old copies go, and looks whether all of the others is there.
 *
 * @param read `all` of what they hold, or the part that is read on the day of this time: in a month everything
 */
export async function tidyCopies(repository: Repository, read: 'all' | number, signal: AbortSignal): Promise<void> {
  await restic(repository, ['forget', ...ONE_GROUP, ...KEEP, '--prune'], signal);
  const part = read === 'all' ? '--read-data' : `--read-data-subset=${new Date(read).getUTCDate()}/31`;
  await restic(repository, ['check', part], signal);
}

/** The copies that are there, oldest first. */
export async function listCopies(repository: Repository, signal: AbortSignal): Promise<readonly Snapshot[]> {
  const { stdout } = await restic(repository, ['snapshots', READING, '--json'], signal);
  return JSON.parse(stdout) as Snapshot[];
}

/**
 * Reads a copy back, below `folder`: whoever owned what is in it, and might do what with it, is as it was.
 *
 * @param id of the copy, its beginning, or `latest`
 * @returns where what was copied is now
 */
export async function readCopy(
  repository: Repository,
  id: string,
  folder: string,
  signal: AbortSignal,
): Promise<string> {
  const { stdout } = await restic(repository, ['snapshots', READING, '--json', id], signal);
  const [snapshot] = JSON.parse(stdout) as Snapshot[];
  if (snapshot === undefined) throw new CopyError(`there is no copy ${id}`);
  await restic(repository, ['restore', READING, snapshot.id, '--target', folder], signal);
  return join(folder, snapshot.paths[0] ?? '');
}

/** Whether there are copies, or were. @throws CopyError when that cannot be told */
export async function isRepository(repository: Repository, signal: AbortSignal): Promise<boolean> {
  const result = await run(repository, ['cat', READING, 'config'], signal, LOOK_MS);
  if (result.code === NO_REPOSITORY || /Is there a repository at/.test(result.stderr)) return false;
  checked(result, 'cat');
  return true;
}

/** Makes the repository if there is none, and removes locks whose owner ended with a pulled plug. */
async function prepare(repository: Repository, signal: AbortSignal): Promise<void> {
  await restic(repository, [(await isRepository(repository, signal)) ? 'unlock' : 'init'], signal);
}

/** @throws CopyError with what restic said */
async function restic(repository: Repository, args: readonly string[], signal: AbortSignal): Promise<ExecResult> {
  const result = await run(repository, args, signal);
  checked(result, args[0] ?? '');
  return result;
}

function checked(result: ExecResult, what: string): void {
  if (result.code === 0) return;
  if (result.code === NO_PROGRAM) throw new CopyError('restic is not installed on this board: apt install restic');
  throw new CopyError(`restic ${what}: ${lastWords(result)}`);
}

async function run(
  repository: Repository,
  args: readonly string[],
  signal: AbortSignal,
  timeoutMs = TIMEOUT_MS,
): Promise<ExecResult> {
  const { url, password, environment, flags } = repository;
  // A cache would write much of what is read to the card once more.
  const argv = [...MODESTLY, 'restic', '--quiet', '--no-cache', ...flags, ...args];
  const env = { ...environment, RESTIC_REPOSITORY: url, RESTIC_PASSWORD: password, GOMAXPROCS: '1', GOGC: '30' };
  return execAny(argv, { env, signal, timeoutMs });
}

function summaryOf(stdout: string): string {
  for (const line of stdout.trim().split('\n').toReversed()) {
    try {
      const { snapshot_id: id } = JSON.parse(line) as { readonly snapshot_id?: string };
      if (id !== undefined) return id;
    } catch (error) {
      throw new CopyError(`restic backup: ${errorText(error)}`, { cause: error });
    }
  }
  throw new CopyError('restic backup made no copy');
}

function lastWords({ code, stderr }: ExecResult): string {
  const lines = stderr
    .trim()
    .split('\n')
    .filter((line) => line !== '');
  return lines.length === 0 ? `ended with ${code}` : lines.slice(-3).join('; ').slice(0, 500);
}
