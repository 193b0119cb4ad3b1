import { NODE_COPY_REPORTS } from '../api/copy-reports.ts';
import { errorText } from '../api/error-text.ts';
import {
  deletedClaimOf,
  type DeletedDetails,
  NODE_DELETED,
  NODE_DISK,
  parseVolumeDisk,
  type VolumeDisk,
} from '../api/local-volume.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import { NODE_COPIED } from '../api/volume-copies.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import { nodes } from '../client/resources.ts';
import { treeSum } from '../host/tree-sum.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import { Turns } from '../process/turns.ts';
import { type CopyReports, copyTimes } from './copy-marks.ts';
import { findDisk, usedRoots } from './volume-disk.ts';
import { correctTrash, deletedVolumes, describeDeleted, emptyTrash, isDiskError, trashPath } from './volume-folders.ts';

/** What DiskNotices works with. */
export interface DiskNoticesOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  /** The folder for volumes; on the best disk unless set. */
  readonly volumesDir?: string;
  readonly volumes: () => readonly PersistentVolume[];
  readonly reports: CopyReports;
  readonly recorder: EventRecorder;
  readonly clock: Clock;
  readonly log: Log;
}

/** The disk is looked at this often: others may have filled it. */
const DISK_MS = 10 * 60_000;
const RETRY_MS = 5_000;
const BAD_DISK_MS = 60_000;
/** More than clocks drift between two looks. */
const JUMP_MS = 60_000;
/** A size is told again when it has changed by this part of the whole. */
const CHANGE = 0.05;
/** An annotation is no place for long lists; `deleted()` has them all. */
const DELETED_MAX = 50;

/** Looks after the disk for volumes, and has the board's Node tell where it is, how large, and what could be had back from it. */
export class DiskNotices {
  readonly #options: DiskNoticesOptions;
  readonly #turns = new Turns();
  #roots: readonly string[] = [];
  #known: VolumeDisk | undefined;
  #told = '';
  /** The clock when the disk was last looked at, and how far it was from the one that nobody sets. */
  #clock: { readonly atMs: number; readonly offsetMs: number };

  constructor(options: DiskNoticesOptions) {
    this.#options = options;
    this.#clock = readClock(options.clock);
  }

  /** The folders of volumes, first the one that gets new volumes; empty until they are known. */
  get roots(): readonly string[] {
    return this.#roots;
  }

  /** Tells what is deleted and what is copied: `bramble claim` looks for both, also when this board has died. */
  async tell(signal: AbortSignal): Promise<void> {
    const { volumes, reports, clock } = this.#options;
    const [root] = this.#roots;
    if (root === undefined) return;
    // In turns, so that an older state never overwrites a newer one.
    await this.#turns.run('tell', async () => {
      const annotations = {
        [NODE_DELETED]: JSON.stringify((await deletedVolumes(root)).slice(0, DELETED_MAX)),
        [NODE_COPIED]: JSON.stringify(await copyTimes(volumes(), clock.nowMs())),
        [NODE_COPY_REPORTS]: JSON.stringify(await reports.all(volumes())),
      };
      const text = JSON.stringify(annotations);
      if (text !== this.#told) await this.#annotate(annotations, signal);
      this.#told = text;
    });
  }

  /** The deleted volumes of all disks. With a claim's namespace and name: those of that claim, and how much each holds. */
  async deleted({ namespace, claim }: Readonly<Record<string, string>>): Promise<readonly DeletedDetails[]> {
    const found: DeletedDetails[] = [];
    for (const root of await usedRoots(this.#options.volumesDir)) {
      for (const one of await describeDeleted(root)) {
        const of = deletedClaimOf(one);
        if (claim === undefined) found.push(one);
        else if (of.namespace === namespace && of.name === claim)
          found.push({ ...one, bytes: await treeSum(trashPath(root, one.folder), '--block-size=1') });
      }
    }
    return found;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    while (!signal.aborted) {
      const pauseMs = await this.#look(signal).catch((error: unknown) => {
        if (!signal.aborted) log.debug('the disk for volumes cannot be told yet', { error });
        return RETRY_MS;
      });
      await pause(clock, pauseMs, signal);
    }
  }

  /** @returns ms until the next look */
  async #look(signal: AbortSignal): Promise<number> {
    const { client, nodeName, volumesDir, clock, log } = this.#options;
    this.#known ??= parseVolumeDisk(annotationOf(await client.get(nodes, '', nodeName, { signal }), NODE_DISK));
    const disk = await findDisk(volumesDir).catch((error: unknown) => this.#withoutRoom(error));
    this.#roots = [...new Set([disk.path, ...(await usedRoots(volumesDir))])];
    if (disk.bytes > 0) {
      const before = this.#clock;
      this.#clock = readClock(clock);
      const jumpMs = this.#clock.offsetMs - before.offsetMs;
      for (const root of this.#roots) {
        if (jumpMs > JUMP_MS) await correctTrash(root, before.atMs, jumpMs, clock.nowMs());
        const [failure] = await emptyTrash(root, clock.nowMs());
        if (failure !== undefined) this.#warn('TrashNotEmptied', `a deleted volume still takes room: ${failure}`);
      }
    }
    if (isNews(disk, this.#known)) {
      await this.#annotate({ [NODE_DISK]: JSON.stringify(disk) }, signal);
      this.#known = disk;
      log.info('volumes have a disk', { ...disk });
    }
    await this.tell(signal);
    return disk.bytes > 0 ? DISK_MS : BAD_DISK_MS;
  }

  /** A disk that takes nothing new: claims go to other boards then. */
  #withoutRoom(error: unknown): VolumeDisk {
    if (this.#known === undefined || !isDiskError(error)) throw error;
    this.#warn('VolumeDiskFailed', `the disk of volumes takes no new ones: ${errorText(error)}`);
    return { ...this.#known, bytes: 0 };
  }

  #warn(reason: string, message: string): void {
    const { nodeName, recorder } = this.#options;
    recorder.record({ apiVersion: 'v1', kind: 'Node', name: nodeName, uid: nodeName }, 'Warning', reason, message);
  }

  async #annotate(annotations: Readonly<Record<string, string>>, signal: AbortSignal): Promise<void> {
    const { client, nodeName } = this.#options;
    const patch = { type: 'merge', body: { metadata: { annotations } } } as const;
    await client.patch(nodes, { namespace: '', name: nodeName }, patch, { signal });
  }
}

function readClock(clock: Clock): { readonly atMs: number; readonly offsetMs: number } {
  const atMs = clock.nowMs();
  return { atMs, offsetMs: atMs - clock.monotonicMs() };
}

function isNews(disk: VolumeDisk, told: VolumeDisk | undefined): boolean {
  if (told === undefined || told.id !== disk.id || told.path !== disk.path) return true;
  return Math.abs(told.bytes - disk.bytes) > disk.bytes * CHANGE;
}
