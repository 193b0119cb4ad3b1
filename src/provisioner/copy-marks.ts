import { stat, utimes } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { CopyReport } from '../api/copy-reports.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { copiesOf } from '../api/volume-copies.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';

/** Beside the volumes' folders: a file for each, as old as its last good copy. */
const COPIED = '.copied';
/** Beside the volumes' folders: how the last try ended, as JSON of a CopyReport with the volume's name. */
const REPORTS = '.copy-reports';
/** A mark further ahead than this was written while the clock was wrong. */
export const AHEAD_MS = 86_400_000;

/** When the volume's last good copy began; undefined when it has none. */
export async function copiedMs(volume: PersistentVolume, nowMs: number): Promise<number | undefined> {
  const markMs = Math.round((await stat(fileOf(volume, COPIED)).catch(() => undefined))?.mtimeMs ?? Number.NaN);
  // An earlier volume of the same claim has left its mark under the same name.
  const madeMs = Date.parse(volume.metadata?.creationTimestamp ?? '') || 0;
  return markMs >= madeMs && markMs <= nowMs + AHEAD_MS ? markMs : undefined;
}

/** Notes a good copy. It is as old as its start, since it lacks what was written later. */
export async function markCopied(volume: PersistentVolume, id: string, startMs: number): Promise<void> {
  await writeFileAtomic(fileOf(volume, COPIED), `${id}\n`, 0o644);
  await utimes(fileOf(volume, COPIED), new Date(startMs), new Date(startMs));
}

/** When each volume was last copied, by copiesOf(). */
export async function copyTimes(volumes: readonly PersistentVolume[], nowMs: number): Promise<Record<string, string>> {
  const times: Record<string, string> = {};
  for (const volume of volumes) {
    const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
    const isOwn = volume.spec?.local !== undefined && volume.status?.phase !== 'Released';
    const ms = isOwn ? await copiedMs(volume, nowMs) : undefined;
    if (ms !== undefined) times[copiesOf(namespace, name)] = new Date(ms).toISOString();
  }
  return times;
}

/** Keeps how each volume's last copy ended. It holds them in memory too, so that a disk that takes no writes is reported. */
export class CopyReports {
  /** By the volume's name. */
  readonly #known = new Map<string, CopyReport>();

  async read(volume: PersistentVolume): Promise<CopyReport> {
    const name = volume.metadata?.name ?? '';
    if (!this.#known.has(name) && volume.spec?.local !== undefined) {
      const stored = await readStored(volume).catch(() => undefined);
      if (!this.#known.has(name)) this.#known.set(name, stored?.volume === name ? stored.report : {});
    }
    return this.#known.get(name) ?? {};
  }

  /** Notes the end of a try. */
  async write(volume: PersistentVolume, report: CopyReport): Promise<void> {
    const name = volume.metadata?.name ?? '';
    this.#known.set(name, report);
    await writeFileAtomic(fileOf(volume, REPORTS), JSON.stringify({ volume: name, report })).catch(() => undefined);
  }

  /** Notes why the volume has no folder, or that it has one. */
  async noteFolder(volume: PersistentVolume, noFolder: string | undefined): Promise<void> {
    const name = volume.metadata?.name ?? '';
    await this.read(volume);
    this.#known.set(name, { ...this.#known.get(name), noFolder });
  }

  /** The reports that say something, by the volume's name. Those of volumes that are gone are forgotten. */
  async all(volumes: readonly PersistentVolume[]): Promise<Record<string, CopyReport>> {
    const names = new Set(volumes.map(({ metadata }) => metadata?.name));
    for (const name of this.#known.keys()) if (!names.has(name)) this.#known.delete(name);
    const reports: Record<string, CopyReport> = {};
    for (const volume of volumes) {
      const report = await this.read(volume);
      if (Object.values(report).some((value) => value !== undefined)) reports[volume.metadata?.name ?? ''] = report;
    }
    return reports;
  }
}

async function readStored(
  volume: PersistentVolume,
): Promise<{ readonly volume?: string; readonly report: CopyReport }> {
  return JSON.parse((await readFileIfThere(fileOf(volume, REPORTS))) ?? '{}') as { report: CopyReport };
}

function fileOf({ spec }: PersistentVolume, folder: string): string {
  const path = spec?.local?.path ?? '';
  return join(dirname(path), folder, basename(path));
}
