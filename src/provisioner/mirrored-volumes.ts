import { dirname, join } from 'node:path';
import type { CopyReport } from '../api/copy-reports.ts';
import { copyLabel, MIRROR_RECORD, type MirrorRecord, openersOf, recordOf } from '../api/mirror-record.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import { isReason } from '../api/status.ts';
import { COPY_ASKED } from '../api/volume-copies.ts';
import type { ApiClient } from '../client/api-client.ts';
import { readMirror } from '../client/read-mirror.ts';
import { persistentVolumes } from '../client/resources.ts';
import { exec } from '../host/exec.ts';
import { callMirrorPart, type MirrorPart } from '../host/mirror-part.ts';
import { readMounts } from '../host/mount.ts';
import { removeTree } from './volume-folders.ts';

type Backup = NonNullable<MirrorRecord['backup']>;

/** A mirrored volume's files on this board. Only child processes touch them: a volume may stall. */
export interface HeldFiles {
  readonly folder: string;
  /** Aborted when the part takes them away. */
  readonly signal: AbortSignal;
  /** Whether they have been there all the time. */
  isIntact(): Promise<boolean>;
  release(): void;
}

/** A volume that nobody has open is copied after this, by its first board: its pod may only be restarting. */
const IDLE_MS = 60_000;
/** Each further board waits so much longer, in case those before it are off. */
const NEXT_BOARD_MS = 90_000;
const CONFLICTS_MAX = 5;
const SLOW = { timeoutMs: 10 * 60_000 };

/** Backups and restores of the mirrored volumes that this board has a copy of. The part `mirror` lends their files. */
export class MirroredVolumes {
  readonly #options: MirrorPart & { readonly client: ApiClient; readonly nodeName: string };
  /** By volume: the last backup that this board has made, which the cache may not show yet. */
  readonly #made = new Map<string, Backup>();
  /** By volume: since when a backup has been due while its record stayed the same. */
  readonly #due = new Map<string, { readonly version: string; readonly sinceMs: number }>();

  constructor(options: MirrorPart & { readonly client: ApiClient; readonly nodeName: string }) {
    this.#options = options;
  }

  /** How the volume's last backup ended, on whichever board. */
  lastBackup(volume: PersistentVolume): Backup {
    const [stored = {}, own] = [recordOf(volume)?.backup, this.#made.get(volume.metadata?.name ?? '')];
    return own !== undefined && (own.ended ?? '') > (stored.ended ?? '') ? own : stored;
  }

  /** Whether this board is the one to make a backup that is due. */
  mayBegin(volume: PersistentVolume): boolean {
    const { nodeName, clock } = this.#options;
    const { name = '', resourceVersion: version = '' } = volume.metadata ?? {};
    const record = recordOf(volume);
    const place = record === undefined ? -1 : openersOf(record).indexOf(nodeName);
    if (place < 0 || record?.isFilling === true) return false;
    if (record?.writer !== undefined) return true;
    if (this.#due.get(name)?.version !== version) this.#due.set(name, { version, sinceMs: clock.monotonicMs() });
    const isAsked = annotationOf(volume, COPY_ASKED) !== this.lastBackup(volume).asked;
    const waitedMs = clock.monotonicMs() - (this.#due.get(name)?.sinceMs ?? 0);
    return waitedMs >= (isAsked ? 0 : IDLE_MS) + place * NEXT_BOARD_MS;
  }

  /** Notes the end of a try in the record. @param startMs of a try that has made a backup @throws StatusError */
  async noteBackup(volume: PersistentVolume, report: CopyReport, startMs: number | undefined): Promise<void> {
    const { client, nodeName, clock } = this.#options;
    const name = volume.metadata?.name ?? '';
    const time = startMs === undefined ? this.lastBackup(volume).time : new Date(startMs).toISOString();
    const backup = { ...report, time, ended: new Date(clock.nowMs()).toISOString() };
    this.#made.set(name, backup);
    for (let conflicts = 0; ; conflicts += 1) {
      const seen = await readMirror(client, name, 0, { labelSelector: copyLabel(nodeName) });
      if (seen === undefined) return;
      const annotations = { [MIRROR_RECORD]: JSON.stringify({ ...seen.record, backup }) };
      const body = { metadata: { resourceVersion: seen.volume.metadata?.resourceVersion, annotations } };
      try {
        return void (await client.patch(persistentVolumes, { namespace: '', name }, { type: 'merge', body }));
      } catch (error) {
        if (!isReason(error, 'Conflict') || conflicts === CONFLICTS_MAX) throw error;
      }
    }
  }

  /** Borrows the files themselves, or a snapshot of them. @throws Error with the part's reason */
  async borrow(volume: PersistentVolume, op: 'hold' | 'snapshot', signal: AbortSignal): Promise<HeldFiles> {
    const { result, socket } = await callMirrorPart(this.#options, { op, volume: volume.metadata?.name }, signal);
    const [folder, lost] = [String(result), new AbortController()];
    socket.on('close', () => lost.abort()).resume();
    return {
      folder,
      signal: AbortSignal.any([signal, lost.signal]),
      isIntact: async () => (await readMounts()).some(({ path }) => path === dirname(folder)) && !socket.destroyed,
      release: () => void socket.destroy(),
    };
  }

  /** Whether this board is to fill the volume now. */
  isToFill(volume: PersistentVolume): boolean {
    const record = recordOf(volume);
    return record?.isFilling === true && openersOf(record)[0] === this.#options.nodeName;
  }

  /** Gives a new volume its files, and then to its pods. @param read reads them below a folder, and gives their place */
  async fill(
    volume: PersistentVolume,
    read: ((folder: string, signal: AbortSignal) => Promise<string>) | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const held = await this.borrow(volume, 'hold', signal);
    try {
      // The cache may be behind, and a pod may have written since the volume was filled.
      const now = await this.#options.client.get(persistentVolumes, '', volume.metadata?.name ?? '', { signal });
      if (recordOf(now)?.isFilling !== true) return;
      const aside = join(dirname(held.folder), 'unfinished');
      await removeTree(aside);
      if (read !== undefined) {
        const place = await read(aside, held.signal);
        await removeTree(held.folder);
        await exec(['mv', '--no-target-directory', place, held.folder], SLOW);
        await removeTree(aside);
      }
      await exec(['sync', '--file-system', held.folder], SLOW);
      if (!(await held.isIntact())) throw new Error('the volume was closed meanwhile');
      (await callMirrorPart(this.#options, { op: 'filled', volume: volume.metadata?.name }, signal)).socket.destroy();
    } finally {
      held.release();
    }
  }
}
