import { stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { isDeleting } from '../api/object-facts.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import { copiesOf, COPY_ASKED, COPY_FROM, COPY_SCHEDULE, copySchedule, parseCopyName } from '../api/volume-copies.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import type { Clock } from '../process/clock.ts';
import type { Doorbell } from '../process/doorbell.ts';
import { writeFileAtomic } from '../host/file.ts';
import type { Log } from '../process/log.ts';
import { type HookOptions, withHooks } from './copy-hooks.ts';
import { type CopyTargetOptions, findRepository } from './copy-target.ts';
import { CopyError, makeCopy, readCopy, tidyCopies } from './restic.ts';
import { FolderError } from './volume-folders.ts';

/** What copying works with. */
export interface CopyOptions extends CopyTargetOptions, HookOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly recorder: EventRecorder;
  readonly volumes: () => readonly PersistentVolume[];
  /** Rung when somebody asks for a copy now. */
  readonly asked: Doorbell;
  /** Told when something has been copied. */
  readonly onCopied: (signal: AbortSignal) => Promise<void>;
}

const LOOK_MS = 30_000;
/** After a copy that failed. */
const AGAIN_MS = 3_600_000;
/** Beside the volumes' folders: a file for each, as old as its last copy. */
const COPIED = '.copied';

/** Copies each volume that wants it when its time has come, one after the other, until aborted. */
export async function runCopies(options: CopyOptions, signal: AbortSignal): Promise<void> {
  const { clock, volumes } = options;
  const failed = new Map<string, number>();
  while (!signal.aborted) {
    for (const volume of volumes()) {
      const name = volume.metadata?.name ?? '';
      if (signal.aborted || !(await isDue(volume, clock.nowMs()).catch(() => false))) continue;
      const asked = Date.parse(annotationOf(volume, COPY_ASKED) ?? '') || 0;
      const failedMs = failed.get(name) ?? 0;
      if (failedMs > asked && clock.nowMs() - failedMs < AGAIN_MS) continue;
      failed.delete(name);
      if (!(await copyVolume(options, volume, signal)) && !signal.aborted) failed.set(name, clock.nowMs());
    }
    await options.asked.wait({ ms: LOOK_MS, settleMs: 0, clock }, signal);
  }
}

/** When each volume was last copied, by copiesOf(). */
export async function copyTimes(volumes: readonly PersistentVolume[]): Promise<Readonly<Record<string, string>>> {
  const times = await Promise.all(
    volumes.map(async (volume): Promise<[string, number | undefined]> => {
      const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
      return [copiesOf(namespace, name), await copiedMs(volume)];
    }),
  );
  return Object.fromEntries(
    times.flatMap(([copies, ms]) => (ms === undefined ? [] : [[copies, new Date(ms).toISOString()]])),
  );
}

/** Reads the copy that the volume's claim names back, below `folder`. @returns its place @throws FolderError */
export async function fillFrom(
  options: CopyOptions,
  volume: PersistentVolume,
  folder: string,
  signal: AbortSignal,
): Promise<string> {
  const { claimRef = {} } = volume.spec ?? {};
  const text = annotationOf(volume, COPY_FROM) ?? '';
  const from = parseCopyName(text);
  if (from === undefined) throw new FolderError(`"${text}" names no copy: photos and photos@3f2a91bc do`);
  try {
    // Copies that this board keeps of another are as good.
    const anywhere = { ...options, nodeName: '' };
    const repository = await findRepository(anywhere, copiesOf(claimRef.namespace ?? '', from.claim), signal);
    options.recorder.record(claimRef, 'Normal', 'Restoring', `reading ${text} from ${repository.url}`);
    const place = await readCopy(repository, from.snapshot, folder, signal);
    options.recorder.record(claimRef, 'Normal', 'Restored', `the volume begins with ${text}`);
    return place;
  } catch (error) {
    if (!(error instanceof CopyError)) throw error;
    options.recorder.record(claimRef, 'Warning', 'RestoreFailed', error.message);
    throw new FolderError(error.message, { cause: error });
  }
}

async function copiedMs({ spec }: PersistentVolume): Promise<number | undefined> {
  const path = spec?.local?.path ?? '';
  return stat(markOf(path)).then(
    ({ mtimeMs }) => Math.round(mtimeMs),
    () => undefined,
  );
}

async function isDue(volume: PersistentVolume, nowMs: number): Promise<boolean> {
  const { claimRef } = volume.spec ?? {};
  if (isDeleting(volume) || claimRef === undefined) return false;
  const lastMs = (await copiedMs(volume)) ?? 0;
  if ((Date.parse(annotationOf(volume, COPY_ASKED) ?? '') || 0) > lastMs) return true;
  const schedule = annotationOf(volume, COPY_SCHEDULE);
  if (schedule === undefined) return false;
  const sinceMs = Math.max(lastMs, Date.parse(volume.metadata?.creationTimestamp ?? '') || 0);
  const copies = copiesOf(claimRef.namespace ?? '', claimRef.name ?? '');
  return (copySchedule(schedule, copies, 'Local').next(sinceMs) ?? Infinity) <= nowMs;
}

/** @returns whether there is a copy now */
async function copyVolume(options: CopyOptions, volume: PersistentVolume, signal: AbortSignal): Promise<boolean> {
  const { recorder, clock, onCopied } = options;
  const { claimRef = {}, local } = volume.spec ?? {};
  const { namespace = '', name: claim = '' } = claimRef;
  const path = local?.path ?? '';
  try {
    const startMs = clock.nowMs();
    const repository = await findRepository(options, copiesOf(namespace, claim), signal);
    const copy = async (): Promise<string> => makeCopy(repository, path, signal);
    const id = await withHooks(options, { namespace, claim }, copy, signal);
    await tidyCopies(repository, clock.nowMs(), signal);
    await writeFileAtomic(markOf(path), `${id}\n`, 0o644);
    // A copy is as old as its start: whoever has asked since then wants what was written meanwhile.
    await utimes(markOf(path), new Date(startMs), new Date(startMs));
    const tookSeconds = Math.ceil((clock.nowMs() - startMs) / 1000);
    const message = `copied as ${claim}@${id.slice(0, 8)} to ${repository.url} in ${tookSeconds} s, and checked`;
    recorder.record(claimRef, 'Normal', 'Copied', message);
    // Told again within minutes.
    await onCopied(signal).catch((error: unknown) =>
      options.log.debug('the Node does not tell of a copy yet', { error }),
    );
    return true;
  } catch (error) {
    if (signal.aborted) return false;
    if (!(error instanceof CopyError))
      options.log.warn('a volume was not copied', { volume: volume.metadata?.name, error });
    recorder.record(claimRef, 'Warning', 'CopyFailed', errorText(error));
    return false;
  }
}

function markOf(path: string): string {
  return join(path, '..', COPIED, path.split('/').at(-1) ?? '');
}
