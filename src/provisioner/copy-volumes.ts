import type { CopyReport } from '../api/copy-reports.ts';
import { errorText } from '../api/error-text.ts';
import { isMirrored } from '../api/mirror-record.ts';
import { isDeleting } from '../api/object-facts.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import {
  COPY_ASKED,
  COPY_SCHEDULE,
  copySchedule,
  parseCopyName,
  scheduleProblem,
  sourceOf,
} from '../api/volume-copies.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import type { Clock } from '../process/clock.ts';
import type { Doorbell } from '../process/doorbell.ts';
import type { Log } from '../process/log.ts';
import { type HookOptions, withHooks } from './copy-hooks.ts';
import { AHEAD_MS, copiedMs, type CopyReports, markCopied } from './copy-marks.ts';
import { type CopyUse, repositoryFor } from './copy-rights.ts';
import type { HeldFiles, MirroredVolumes } from './mirrored-volumes.ts';
import {
  CopyError,
  forgetCopy,
  listAllCopies,
  makeCopy,
  readFoundCopy,
  type Repository,
  tidyCopies,
} from './restic.ts';
import { FolderError, hasFolder } from './volume-folders.ts';

/** What copying works with. */
export interface CopyOptions extends HookOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly recorder: EventRecorder;
  readonly volumes: () => readonly PersistentVolume[];
  readonly reports: CopyReports;
  readonly mirrored: MirroredVolumes;
  /** The repositories of a volume: one to write, or all that have copies to read. @throws CopyError */
  readonly open: (volume: string, use: CopyUse, signal: AbortSignal) => Promise<readonly Repository[]>;
  /** Rung when somebody asks for a copy now. */
  readonly asked: Doorbell;
  /** Told when a report has changed. */
  readonly onReport: (signal: AbortSignal) => Promise<void>;
}

/** A copy that is under way. */
interface Running {
  /** When the pod's command that it waits for began; undefined while restic works. */
  hookSinceMs: number | undefined;
  ended?: Promise<void>;
}

const LOOK_MS = 30_000;
/** After a copy that failed. */
const AGAIN_MS = 3_600_000;
/** A pod's command holds up the copies of other namespaces no longer than this. */
const SLOW_HOOK_MS = 60_000;
const FILES_NAMED_MAX = 3;
const MESSAGE_LENGTH_MAX = 600;

/** Copies each volume that wants it when its time has come, one after the other, until aborted. */
export async function runCopies(options: CopyOptions, signal: AbortSignal): Promise<void> {
  const { clock, volumes, asked } = options;
  /** By namespace. */
  const running = new Map<string, Running>();
  /** When each volume's last try ended, by its name. */
  const triedMs = new Map<string, number>();
  const isHeldUp = ({ hookSinceMs }: Running): boolean => clock.nowMs() - (hookSinceMs ?? Infinity) >= SLOW_HOOK_MS;
  const lastTry = (volume: PersistentVolume): number => triedMs.get(volume.metadata?.name ?? '') ?? 0;
  while (!signal.aborted) {
    // The one that has waited longest goes first: a volume that is always due must not keep out the others.
    for (const volume of volumes().toSorted((a, b) => lastTry(a) - lastTry(b))) {
      const namespace = volume.spec?.claimRef?.namespace ?? '';
      if (signal.aborted || running.has(namespace) || ![...running.values()].every(isHeldUp)) continue;
      if (!(await isDue(options, volume, lastTry(volume)))) continue;
      if (isMirrored(volume) && !options.mirrored.mayBegin(volume)) continue;
      const copy: Running = { hookSinceMs: undefined };
      running.set(namespace, copy);
      copy.ended = copyVolume(options, volume, copy, signal).finally(() => {
        triedMs.set(volume.metadata?.name ?? '', clock.nowMs());
        running.delete(namespace);
        asked.ring();
      });
    }
    await asked.wait({ ms: LOOK_MS, settleMs: 0, clock }, signal);
  }
  for (const { ended } of running.values()) await ended;
}

/** Reads the copy that the volume's claim names back, below `folder`. @returns its place @throws FolderError */
export async function fillFrom(
  { open, recorder, reports, onReport }: CopyOptions,
  volume: PersistentVolume,
  folder: string,
  signal: AbortSignal,
): Promise<string> {
  const { claimRef = {} } = volume.spec ?? {};
  const text = sourceOf(volume) ?? '';
  const from = parseCopyName(text);
  try {
    if (from === undefined) throw new CopyError(`"${text}" names no copy: photos and photos@3f2a91bc do`);
    const all = await listAllCopies(await open(volume.metadata?.name ?? '', 'read', signal), signal);
    const fitting = from.snapshot === 'latest' ? all.slice(-1) : all.filter(({ id }) => id.startsWith(from.snapshot));
    const [copy] = fitting;
    if (copy === undefined) throw new CopyError(`there is no copy ${all.length === 0 ? `of ${from.claim}` : text}`);
    if (fitting.length > 1) throw new CopyError(`${text} fits several copies: give more of its name`);
    const name = `${from.claim}@${copy.id.slice(0, 8)}`;
    recorder.record(claimRef, 'Normal', 'Restoring', `reading ${name} from ${copy.repository.place}`);
    // An earlier failure is over, and a large copy takes hours to read.
    await reports.noteFolder(volume, undefined);
    await onReport(signal);
    const place = await readFoundCopy(copy, folder, signal);
    recorder.record(claimRef, 'Normal', 'Restored', `the volume begins with ${name} of ${copy.time}`);
    return place;
  } catch (error) {
    if (!(error instanceof CopyError)) throw error;
    recorder.record(claimRef, 'Warning', 'RestoreFailed', error.message);
    throw new FolderError(error.message, { cause: error });
  }
}

/** A schedule that cannot be read is never due: the controller says so in an Event, and `bramble status` names the claim. */
async function isDue(options: CopyOptions, volume: PersistentVolume, triedMs: number): Promise<boolean> {
  const copies = repositoryFor(volume, 'write');
  const [asked, schedule] = [annotationOf(volume, COPY_ASKED), annotationOf(volume, COPY_SCHEDULE)];
  if (copies === undefined || isDeleting(volume) || (asked ?? schedule) === undefined) return false;
  // A copy of the folder that an earlier claim of this name left would pass for this claim's.
  if (!isMirrored(volume) && !(await hasFolder(volume))) return false;
  const nowMs = options.clock.nowMs();
  const { report, lastMs } = await lastTryOf(options, volume);
  // An older release kept no report, and answered by the time in the annotation.
  const wasAnswered = (report.id ?? report.failure) === undefined && Date.parse(asked ?? '') <= lastMs;
  if (asked !== undefined && asked !== report.asked && !wasAnswered) return true;
  if (report.failure !== undefined) return Math.abs(nowMs - triedMs) >= AGAIN_MS;
  if (schedule === undefined || scheduleProblem(schedule, nowMs) !== undefined) return false;
  const sinceMs = Math.max(lastMs, Date.parse(volume.metadata?.creationTimestamp ?? '') || 0);
  return (copySchedule(schedule, copies, 'Local').next(sinceMs) ?? Infinity) <= nowMs;
}

/** How the last try ended, and when the last good copy began. */
async function lastTryOf(
  { clock, reports, mirrored }: CopyOptions,
  volume: PersistentVolume,
): Promise<{ readonly report: CopyReport; readonly lastMs: number }> {
  if (!isMirrored(volume))
    return { report: await reports.read(volume), lastMs: (await copiedMs(volume, clock.nowMs())) ?? 0 };
  const report = mirrored.lastBackup(volume);
  const lastMs = Date.parse(report.time ?? '');
  return { report, lastMs: lastMs <= clock.nowMs() + AHEAD_MS ? lastMs : 0 };
}

/** Makes one copy, and tells how that ended by Events and in the volume's report. Never rejects. */
async function copyVolume(
  options: CopyOptions,
  volume: PersistentVolume,
  copy: Running,
  signal: AbortSignal,
): Promise<void> {
  const { recorder, reports, log } = options;
  const { claimRef = {} } = volume.spec ?? {};
  const asked = annotationOf(volume, COPY_ASKED);
  const [warnings, startMs]: [string[], number] = [[], options.clock.nowMs()];
  const outcome = await tryCopy(options, { volume, copy, warnings }, signal).catch(async (error: unknown) => {
    if (!(error instanceof CopyError) && !signal.aborted)
      log.warn('a volume was not copied', { volume: volume.metadata?.name, error });
    const { id, place } = (await lastTryOf(options, volume)).report;
    return { id, place, failure: errorText(error).slice(0, MESSAGE_LENGTH_MAX) };
  });
  if (signal.aborted) return;
  const warning = warnings.join('; ').slice(0, MESSAGE_LENGTH_MAX) || undefined;
  if ('failure' in outcome) recorder.record(claimRef, 'Warning', 'CopyFailed', outcome.failure);
  if (warning !== undefined) recorder.record(claimRef, 'Warning', 'CopyTrouble', warning);
  const report = { asked, warning, ...outcome };
  if (isMirrored(volume))
    return options.mirrored
      .noteBackup(volume, report, 'failure' in outcome ? undefined : startMs)
      .catch((error: unknown) => log.warn('a volume does not tell of its copy', { error }));
  await reports.write(volume, report);
  // Told again within minutes.
  await options
    .onReport(signal)
    .catch((error: unknown) => log.debug('the Node does not tell of a copy yet', { error }));
}

/** @returns the copy's id and place */
async function tryCopy(
  options: CopyOptions,
  { volume, copy, warnings }: { volume: PersistentVolume; copy: Running; warnings: string[] },
  signal: AbortSignal,
): Promise<Pick<CopyReport, 'id' | 'place'>> {
  const { recorder, clock } = options;
  const { claimRef = {}, local } = volume.spec ?? {};
  const { namespace = '', name: claim = '' } = claimRef;
  const path = local?.path ?? '';
  const startMs = clock.nowMs();
  const [repository] = await options.open(volume.metadata?.name ?? '', 'write', signal);
  if (repository === undefined) throw new CopyError('there is no place for copies');
  const onUnreadable = (files: readonly string[]): void => {
    const names = files.slice(0, FILES_NAMED_MAX).map((file) => file.replace(`${path}/`, ''));
    warnings.push(`the copy lacks ${files.length} unreadable file(s): ${names.join(', ')}`);
  };
  const hooks = {
    namespace,
    claim,
    onAfterFailed: (why: string) => void warnings.push(why),
    onHook: (isRunning: boolean) => void (copy.hookSinceMs = isRunning ? clock.nowMs() : undefined),
  };
  const id = isMirrored(volume)
    ? await copySnapshot(repository, await snapshotOf(options, volume, hooks, signal), signal)
    : await withHooks(options, hooks, async () => makeCopy(repository, path, signal, onUnreadable), signal);
  await tidyCopies(repository, clock.nowMs(), signal);
  if (local !== undefined)
    await markCopied(volume, id, Math.max(startMs, Date.parse(volume.metadata?.creationTimestamp ?? '') || 0));
  const tookSeconds = Math.ceil((clock.nowMs() - startMs) / 1000);
  const message = `copied as ${claim}@${id.slice(0, 8)} to ${repository.place} in ${tookSeconds} s, and checked`;
  recorder.record(claimRef, 'Normal', 'Copied', message);
  return { id, place: repository.place };
}

/** The pod's commands run around the moment of the snapshot, and not around the whole copy. */
async function snapshotOf(
  options: CopyOptions,
  volume: PersistentVolume,
  hooks: Parameters<typeof withHooks>[1],
  signal: AbortSignal,
): Promise<HeldFiles> {
  return withHooks(options, hooks, async () => options.mirrored.borrow(volume, 'snapshot', signal), signal);
}

/** A snapshot that breaks must leave no copy behind: it would be the latest, and lack files. */
async function copySnapshot(repository: Repository, held: HeldFiles, signal: AbortSignal): Promise<string> {
  const ended = 'its snapshot has ended early: the pod has stopped, the volume has failed, or the disk is full';
  try {
    let isWhole = true;
    const id = await makeCopy(repository, held.folder, held.signal, () => (isWhole = false)).catch((error: unknown) => {
      throw held.signal.aborted ? new CopyError(ended, { cause: error }) : error;
    });
    if (isWhole && (await held.isIntact())) return id;
    await forgetCopy(repository, id, signal);
    throw new CopyError(ended);
  } finally {
    held.release();
  }
}
