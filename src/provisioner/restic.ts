import { join } from 'node:path';
import { execAny, type ExecResult } from '../host/exec.ts';
import { isMissingRepository, lastWords, snapshotIdOf, unreadableFiles } from './restic-output.ts';

/** A place for the copies of one thing, encrypted with one password. */
export interface Repository {
  /** As restic has it: a folder, `s3:https://…`, `rest:https://…`. */
  readonly url: string;
  readonly password: string;
  /** What the kind of place wants to know: keys of S3 and the like. */
  readonly environment: Readonly<Record<string, string>>;
  readonly flags: readonly string[];
  /** The place in words for an Event, where `url` is not fit for that. */
  readonly place?: string;
  /** Whether it is known to exist. Looking costs a run of restic, and each run seconds of a board's processor. */
  readonly isThere?: boolean;
}

/** One copy. */
interface Snapshot {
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
/** The copy was made, without some files. */
const INCOMPLETE = 3;
const NO_PROGRAM = 127;
/** Pods and other processes go first; and it is restic that dies where memory ends, not the agent whose protection it inherits. */
export const MODESTLY = ['choom', '-n', '800', '--', 'nice', '-n', '19', 'ionice', '-c', '3'];
const KEEP = ['--keep-last', '3', '--keep-daily', '7', '--keep-weekly', '4', '--keep-monthly', '6'];
/** Without `--group-by`, what a volume had on another board or disk would be kept for ever. */
const ONE_GROUP = ['--group-by', ''];
/** A board that died while it tidied has left its lock, which would keep out all who read. What is read is checked anyway. */
const READING = '--no-lock';

/**
 * Copies a folder or files. Files that vanish meanwhile are no fault.
 *
 * @param onUnreadable told the files that are there and could not be read; the copy has all others
 * @returns the copy's id
 */
export async function makeCopy(
  repository: Repository,
  paths: string | readonly string[],
  signal: AbortSignal,
  onUnreadable?: (files: readonly string[]) => void,
): Promise<string> {
  await prepare(repository, signal);
  const result = await run(repository, ['backup', '--json', '--host', 'bramble', ...[paths].flat()], signal);
  const unreadable = unreadableFiles(result.stderr);
  if (result.code !== INCOMPLETE || (unreadable.length > 0 && onUnreadable === undefined)) checked(result, 'backup');
  const id = snapshotIdOf(result.stdout);
  if (id === undefined) throw new CopyError('restic backup made no copy');
  if (result.code === INCOMPLETE && unreadable.length > 0) onUnreadable?.(unreadable);
  return id;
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

/** Lets one copy go that has turned out bad. */
export async function forgetCopy(repository: Repository, id: string, signal: AbortSignal): Promise<void> {
  await restic(repository, ['forget', id], signal);
}

/** The copies that are there, oldest first. */
export async function listCopies(repository: Repository, signal: AbortSignal): Promise<readonly Snapshot[]> {
  const { stdout } = await restic(repository, ['snapshots', READING, '--json'], signal);
  return (JSON.parse(stdout) as Snapshot[] | null) ?? [];
}

/** A copy, and the repository that has it. */
export interface FoundCopy extends Snapshot {
  readonly repository: Repository;
}

/** The copies in all of these repositories, oldest first. A claim has several once the board with its copies was away. */
export async function listAllCopies(repositories: readonly Repository[], signal: AbortSignal): Promise<FoundCopy[]> {
  const found: FoundCopy[] = [];
  for (const repository of repositories)
    for (const { id, time, paths } of await listCopies(repository, signal)) found.push({ id, time, paths, repository });
  return found.toSorted((a, b) => Date.parse(a.time) - Date.parse(b.time));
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
  return readFoundCopy({ ...snapshot, repository }, folder, signal);
}

/** As readCopy(), for a copy that has been listed. */
export async function readFoundCopy(
  { repository, id, paths }: FoundCopy,
  folder: string,
  signal: AbortSignal,
): Promise<string> {
  await restic(repository, ['restore', READING, id, '--target', folder], signal);
  return join(folder, paths[0] ?? '');
}

/** How many bytes the files of a copy have. */
export async function sizeOfCopy(repository: Repository, id: string, signal: AbortSignal): Promise<number> {
  const { stdout } = await restic(repository, ['stats', READING, '--json', id], signal);
  return (JSON.parse(stdout.slice(stdout.indexOf('{'))) as { readonly total_size: number }).total_size;
}

/** Reads and verifies every block of the repository, and writes nothing. */
export async function verifyCopies(repository: Repository, signal: AbortSignal): Promise<void> {
  await restic(repository, ['check', READING, '--read-data'], signal);
}

/** Whether there are copies, or were. @throws CopyError when that cannot be told */
export async function isRepository(repository: Repository, signal: AbortSignal): Promise<boolean> {
  const result = await run(repository, ['cat', READING, 'config'], signal, { timeoutMs: LOOK_MS });
  if (isMissingRepository(result)) return false;
  checked(result, 'cat');
  return true;
}

/**
 * Sees that a second password opens the repository, beside its own.
 *
 * @param isMade whether a missing repository is made
 * @returns false when there is no repository
 */
export async function shareRepository(
  repository: Repository,
  { password, isMade }: { readonly password: string; readonly isMade: boolean },
  signal: AbortSignal,
): Promise<boolean> {
  const result = await run({ ...repository, password }, ['cat', READING, 'config'], signal, { timeoutMs: LOOK_MS });
  if (result.code === 0) return true;
  const isMissing = isMissingRepository(result);
  if (isMissing && !isMade) return false;
  if (!isMissing && !/wrong password/.test(result.stderr)) checked(result, 'cat');
  await restic(repository, [isMissing ? 'init' : 'unlock'], signal);
  checked(await run(repository, ['key', 'add'], signal, { input: `${password}\n` }), 'key add');
  return true;
}

/** Makes the repository if there is none, and removes locks whose owner ended with a pulled plug. */
async function prepare(repository: Repository, signal: AbortSignal): Promise<void> {
  await restic(
    repository,
    [repository.isThere === true || (await isRepository(repository, signal)) ? 'unlock' : 'init'],
    signal,
  );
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
  more: { readonly timeoutMs?: number; readonly input?: string } = {},
): Promise<ExecResult> {
  const { url, password, environment, flags } = repository;
  // A cache would write much of what is read to the card once more.
  const argv = [...MODESTLY, 'restic', '--quiet', '--no-cache', ...flags, ...args];
  const env = { ...environment, RESTIC_REPOSITORY: url, RESTIC_PASSWORD: password, GOMAXPROCS: '1', GOGC: '30' };
  return execAny(argv, { env, signal, timeoutMs: TIMEOUT_MS, ...more });
}
