import { errorText } from '../api/error-text.ts';
import { NODE_DELETED, NODE_DISK, parseVolumeDisk, type VolumeDisk } from '../api/local-volume.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import { NODE_COPIED } from '../api/volume-copies.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import { nodes } from '../client/resources.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import { copyTimes } from './copy-volumes.ts';
import { findDisk } from './volume-disk.ts';
import { correctTrash, deletedVolumes, emptyTrash, isDiskError } from './volume-folders.ts';

/** What DiskNotices works with. */
export interface DiskNoticesOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  /** The folder for volumes; on the best disk unless set. */
  readonly volumesDir?: string;
  readonly volumes: () => readonly PersistentVolume[];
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
/** An annotation is no place for long lists. */
const DELETED_MAX = 50;

/** Looks after the disk for volumes, and has the board's Node tell where it is, how large, and what could be had back from it. */
export class DiskNotices {
  readonly #options: DiskNoticesOptions;
  #root: string | undefined;
  #known: VolumeDisk | undefined;
  #told = '';
  /** The clock when the disk was last looked at, and how far it was from the one that nobody sets. */
  #clock: { readonly atMs: number; readonly offsetMs: number };

  constructor(options: DiskNoticesOptions) {
    this.#options = options;
    this.#clock = readClock(options.clock);
  }

  /** The folder of volumes; undefined until it is known. */
  get root(): string | undefined {
    return this.#root;
  }

  /** Tells what is deleted and what is copied: `bramble claim` looks for both, also when this board has died. */
  async tell(signal: AbortSignal): Promise<void> {
    if (this.#root === undefined) return;
    const annotations = {
      [NODE_DELETED]: JSON.stringify((await deletedVolumes(this.#root)).slice(0, DELETED_MAX)),
      [NODE_COPIED]: JSON.stringify(await copyTimes(this.#options.volumes())),
    };
    const text = JSON.stringify(annotations);
    if (text !== this.#told) await this.#annotate(annotations, signal);
    this.#told = text;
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
    this.#root = disk.path;
    if (disk.bytes > 0) {
      const before = this.#clock;
      this.#clock = readClock(clock);
      const jumpMs = this.#clock.offsetMs - before.offsetMs;
      if (jumpMs > JUMP_MS) await correctTrash(disk.path, before.atMs, jumpMs, clock.nowMs());
      await emptyTrash(disk.path, clock.nowMs());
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
    const { nodeName, recorder } = this.#options;
    const node = { apiVersion: 'v1', kind: 'Node', name: nodeName, uid: nodeName };
    const message = `the disk of volumes takes no new ones: ${errorText(error)}`;
    recorder.record(node, 'Warning', 'VolumeDiskFailed', message);
    return { ...this.#known, bytes: 0 };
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
