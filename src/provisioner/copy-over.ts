/** The board's half of `bramble claim convert`: copies one volume's files into another, in two passes. */
import { isMirrored } from '../api/mirror-record.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { CONVERTING } from '../api/persistent-volume.ts';
import { exec, execAny, ExecError } from '../host/exec.ts';
import type { Clock } from '../process/clock.ts';
import type { HeldFiles, MirroredVolumes } from './mirrored-volumes.ts';
import { MODESTLY } from './restic.ts';
import { hasFolder } from './volume-folders.ts';

interface CopyOverOptions {
  readonly find: (name: string) => PersistentVolume | undefined;
  readonly mirrored: MirroredVolumes;
  readonly clock: Clock;
}

const TIMEOUT_MS = 12 * 3_600_000;
const NEW_VOLUME = { tries: 240, pauseMs: 250 } as const;
/** A write through mmap changes a file's times only once until its page is written back, which takes up to 35 s. */
const MARGIN_SECONDS = 60;

/**
 * Both trees are at rest, and are walked without following links. An entry is copied again unless it is the same on both sides
 * and has not changed since $3. All folders are, for their modes and times.
 */
const LAST_PASS = String.raw`set -o pipefail; export LC_ALL=C
  list() { (cd "$1" && find . -type d -printf 'd %p\0' -o -newerct "@$2" -printf 'changed %p\0' \
    -o -printf '%y:%s:%T@:%m:%U:%G:%n %p\0') | sort -z; }
  from() { list "$1" "$3"; }; to() { list "$2" 99999999999; }
  paths() { cut -z -d ' ' -f 2-; }
  comm -z -13 <(from "$@") <(to "$@") | paths | (cd "$2" && xargs -0r rm -rf --)
  { (cd "$1" && find . -type d -print0); comm -z -23 <(from "$@") <(to "$@") | paths; } | sort -zu |
    tar -C "$1" --null --no-recursion -T - --format=posix --sparse --xattrs --xattrs-include='*' --numeric-owner -c |
    tar -C "$2" --xattrs --xattrs-include='*' --numeric-owner --same-permissions --delay-directory-restore -x
  names() { (cd "$1" && find . -type f -printf '%s %p\0' -o ! -type s -printf '%y %p\0') | sort -z | sha256sum; }
  [ "$(names "$1")" = "$(names "$2")" ] || { echo 'the two volumes still differ' >&2; exit 1; }
  sync --file-system "$2"`;

/**
 * Without `since`, copies all while the pods go on. With the time that this has returned, and the pods stopped, makes the
 * second volume equal to the first.
 *
 * @returns when it began, in seconds @throws Error for people
 */
export async function copyOver(
  options: CopyOverOptions,
  { from = '', to = '', since }: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<number> {
  const startSeconds = Math.floor(options.clock.nowMs() / 1000);
  const [source, target] = [await findWhole(options, from, signal), await findWhole(options, to, signal)];
  if (target.spec?.claimRef?.name?.endsWith(CONVERTING) !== true || target.spec.claimRef.uid)
    throw new Error(`volume ${to} was not made for a conversion`);
  const held: HeldFiles[] = [];
  const folderOf = async (volume: PersistentVolume): Promise<string> => {
    if (!isMirrored(volume)) return volume.spec?.local?.path ?? '';
    const files = await options.mirrored.borrow(volume, 'hold', signal);
    held.push(files);
    return files.folder;
  };
  try {
    const folders = { from: await folderOf(source), to: await folderOf(target) };
    const stop = AbortSignal.any([signal, ...held.map((files) => files.signal)]);
    await (since === undefined ? firstPass(folders, stop) : lastPass(folders, Number(since), stop));
    for (const files of held) if (!(await files.isIntact())) throw new Error('the volume was closed meanwhile');
    return startSeconds;
  } finally {
    for (const files of held) files.release();
  }
}

interface Folders {
  readonly from: string;
  readonly to: string;
}

/** Files come and go meanwhile, so only a lack of room counts as a failure. @throws Error */
export async function firstPass({ from, to }: Folders, signal: AbortSignal): Promise<void> {
  const argv = ['cp', '--archive', '--one-file-system', '--no-target-directory', from, to];
  const result = await execAny([...MODESTLY, ...argv], { signal, timeoutMs: TIMEOUT_MS, env: { LC_ALL: 'C' } });
  if (/No space left|quota exceeded/.test(result.stderr))
    throw new Error('the files do not fit into the size of the claim: make it larger first');
  if (result.code > 1) throw new ExecError(argv, result);
  await exec(['sync', '--file-system', to], { signal, timeoutMs: TIMEOUT_MS });
}

/** @param sinceSeconds when the first pass began @throws ExecError */
export async function lastPass({ from, to }: Folders, sinceSeconds: number, signal: AbortSignal): Promise<void> {
  const argv = ['bash', '-ec', LAST_PASS, 'copy', from, to, String(sinceSeconds - MARGIN_SECONDS)];
  await exec(argv, { signal, timeoutMs: TIMEOUT_MS, endsChildren: true });
}

/** A volume of a moment ago is not in the cache yet, or has no folder. */
async function findWhole(
  { find, clock }: CopyOverOptions,
  name: string,
  signal: AbortSignal,
): Promise<PersistentVolume> {
  for (let tries = 0; tries < NEW_VOLUME.tries; tries += 1) {
    const volume = find(name);
    if (volume !== undefined && (isMirrored(volume) || (await hasFolder(volume)))) return volume;
    await clock.sleepMs(NEW_VOLUME.pauseMs, signal);
  }
  throw new Error(`this board does not have volume ${name}`);
}
