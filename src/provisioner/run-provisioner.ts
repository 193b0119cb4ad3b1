import { dirname, join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { FOLDER_FINALIZER, VOLUME_NODE } from '../api/local-volume.ts';
import { isDeleting } from '../api/object-facts.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { ignoring } from '../api/status.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import { COPY_ASKED, sourceOf } from '../api/volume-copies.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createEventRecorder, referenceTo } from '../client/event-recorder.ts';
import { createInformer, type Informer } from '../client/informer.ts';
import { persistentVolumes } from '../client/resources.ts';
import { type ControllerOptions, runController } from '../client/run-controller.ts';
import { createWorkQueue, type WorkQueue } from '../client/work-queue.ts';
import type { Clock } from '../process/clock.ts';
import { Doorbell } from '../process/doorbell.ts';
import type { Log } from '../process/log.ts';
import { pause } from '../process/pause.ts';
import { runTogether } from '../process/run-together.ts';
import { Turns } from '../process/turns.ts';
import type { ClientIdentity } from './board-request.ts';
import type { Calls } from './call-server.ts';
import { openCopies } from './copy-access.ts';
import { CopyReports } from './copy-marks.ts';
import { type CopyServerOptions, runCopyServer } from './copy-server.ts';
import { type CopyOptions, fillFrom, runCopies } from './copy-volumes.ts';
import { DiskNotices } from './disk-notices.ts';
import { MirroredVolumes } from './mirrored-volumes.ts';
import { onShare } from './nfs-share.ts';
import { COPIES } from './volume-disk.ts';
import { emptyTrash, ensureFolder, FolderError, hasFolder, isDiskError, removeFolder } from './volume-folders.ts';
import { VolumeSizes } from './volume-sizes.ts';

/** What runProvisioner() works with. */
export interface ProvisionerOptions {
  readonly client: ApiClient;
  readonly nodeName: string;
  /** The folder for volumes; on the best disk unless set. */
  readonly volumesDir?: string;
  /** Copies go to where it takes these. */
  readonly copies: {
    readonly runDir: string;
    readonly runtime: CopyOptions['runtime'];
    readonly identity: ClientIdentity & Pick<CopyServerOptions, 'servingCertFile' | 'servingKeyFile'>;
  };
  /** The mirrored volumes that this board has a copy of. Run by the caller. */
  readonly mirroredVolumes?: Informer<PersistentVolume>;
  /** See MirrorPart. */
  readonly mirrorDir?: string;
  /** A control board's further calls, and its relay to the copies. */
  readonly control?: Pick<CopyServerOptions, 'calls' | 'relay'> | undefined;
  /** Where this board takes copies of others. */
  readonly address: string;
  readonly clock: Clock;
  readonly log: Log;
}

const SIZES_MS = 10 * 60_000;
const AGAIN_MS = 60_000;
/** A volume that is being filled from a large copy keeps its worker for hours. */
const WORKERS = 6;

/** Makes, copies and puts away the folders of volumes on this board's disk, and tells where new ones go, until aborted. */
export async function runProvisioner(options: ProvisionerOptions, signal: AbortSignal): Promise<void> {
  const { client, nodeName, copies, address, clock, log } = options;
  const labelSelector = `${VOLUME_NODE}=${nodeName}`;
  const informer = createInformer(client, persistentVolumes, { labelSelector, clock, log });
  const volumes = (): readonly PersistentVolume[] => informer.lister.list();
  const recorder = createEventRecorder({ client, component: 'local-volumes', host: nodeName, clock, log });
  const sizes = new VolumeSizes(recorder, log);
  const reports = new CopyReports();
  const notices = new DiskNotices({ ...options, volumes, reports, recorder });
  const { mirroredVolumes } = options;
  const mirrored = new MirroredVolumes(options);
  const copying: CopyOptions = {
    runtime: copies.runtime,
    client,
    nodeName,
    clock,
    log,
    recorder,
    volumes: () => [...volumes(), ...(mirroredVolumes?.lister.list() ?? [])],
    reports,
    mirrored,
    open: async (volume, use, stop) => openCopies({ ...copies, client, nodeName }, { volume, use }, stop),
    asked: new Doorbell(),
    onReport: async (stop) => notices.tell(stop),
  };
  const folders = (): readonly string[] => notices.roots.map((root) => join(root, COPIES));
  const calls: Calls = {
    ...options.control?.calls,
    deleted: { callers: ['api', 'administrator'], run: async (body) => notices.deleted(body) },
    'has-folder': {
      callers: ['api', 'administrator'],
      run: async ({ volume: name = '' }) => {
        const volume = informer.lister.get('', name);
        return volume !== undefined && hasFolder(volume);
      },
    },
    'copy-over': {
      callers: ['api', 'administrator'],
      run: async (body, _caller, stop) => {
        const find = (name: string): PersistentVolume | undefined =>
          copying.volumes().find(({ metadata }) => metadata?.name === name);
        return (await import('./copy-over.ts')).copyOver({ find, mirrored, clock }, body, stop);
      },
    },
  };
  /** Each restic takes its share of a small board's memory, so copies are read one at a time. */
  const filling = new Turns();

  /** Brings a volume's folder on a disk of this board, or what is mounted as if it were one, to what the volume says. */
  const keepFolder = async (volume: PersistentVolume, stop: AbortSignal): Promise<void> => {
    if (isDeleting(volume)) {
      await removeFolder(volume, clock.nowMs());
      return notices.tell(stop);
    }
    const fill = async (path: string): Promise<string> =>
      filling.run('fill', async () => fillFrom(copying, volume, path, stop));
    await ensureFolder(volume, clock.nowMs(), fill);
    await sizes.limit(volume);
    if (annotationOf(volume, COPY_ASKED) !== undefined) copying.asked.ring();
  };

  /** Volumes whose folders are on a file server for sure: looking there takes a mount. */
  const onServer = new Set<string>();
  const keepOnServer = async (volume: PersistentVolume, stop: AbortSignal): Promise<void> => {
    const { name = '' } = volume.metadata ?? {};
    if (!isDeleting(volume) && onServer.has(name)) return;
    const keep = async (local: PersistentVolume): Promise<void> => {
      await keepFolder(local, stop);
      await emptyTrash(dirname(local.spec?.local?.path ?? ''), clock.nowMs());
    };
    await onShare(volume, copies.runDir, keep, stop);
    if (isDeleting(volume)) onServer.delete(name);
    else onServer.add(name);
  };

  const queueFor = (name: string): WorkQueue => createWorkQueue({ name, clock, log, maxDelayMs: AGAIN_MS });
  // A file server that hangs holds up its own volumes alone.
  const [onDisk, onServers] = [queueFor('local-volumes'), queueFor('nfs-volumes')];
  informer.onChange((_before, now) => {
    if (now !== undefined) (now.spec?.nfs === undefined ? onDisk : onServers).add(now.metadata?.name ?? '');
  });
  mirroredVolumes?.onChange((before, now) => onDisk.add((now ?? before)?.metadata?.name ?? ''));
  /** Each try opens the volume, and so changes its record: without this the next would follow at once. */
  const failedFills = new Map<string, { readonly source: string | undefined; readonly atMs: number }>();
  /** The part `mirror` keeps such a volume. The agent fills it, copies it, and tells of it in the trash. */
  const keepMirrored = async (name: string, stop: AbortSignal): Promise<void> => {
    const volume = mirroredVolumes?.lister.get('', name);
    if (volume === undefined) return notices.tell(stop);
    if (annotationOf(volume, COPY_ASKED) !== undefined) copying.asked.ring();
    if (isDeleting(volume) || !mirrored.isToFill(volume)) return;
    const failed = failedFills.get(name);
    if (failed?.source === sourceOf(volume) && clock.monotonicMs() - (failed?.atMs ?? -Infinity) < AGAIN_MS)
      return onDisk.addAfter(name, AGAIN_MS);
    const read = async (path: string, held: AbortSignal): Promise<string> =>
      filling.run('fill', async () => fillFrom(copying, volume, path, held));
    await mirrored.fill(volume, sourceOf(volume) === undefined ? undefined : read, stop).catch((error: unknown) => {
      const { claimRef = {} } = volume.spec ?? {};
      if (!(error instanceof FolderError)) recorder.record(claimRef, 'Warning', 'RestoreFailed', errorText(error));
      failedFills.set(name, { source: sourceOf(volume), atMs: clock.monotonicMs() });
      onDisk.addAfter(name, AGAIN_MS);
    });
  };
  const reconcile = async (queue: WorkQueue, name: string, stop: AbortSignal): Promise<void> => {
    const volume = informer.lister.get('', name);
    if (volume === undefined) return keepMirrored(name, stop);
    if (isDeleting(volume) && !isHeld(volume)) return;
    try {
      await (queue === onDisk ? keepFolder : keepOnServer)(volume, stop);
      if (isDeleting(volume)) return await release(client, volume, stop);
      await reports.noteFolder(volume, undefined);
    } catch (error) {
      if (!(error instanceof FolderError) && !isDiskError(error)) throw error;
      const { claimRef } = volume.spec ?? {};
      const about = [referenceTo(volume, 'v1', 'PersistentVolume'), ...(claimRef === undefined ? [] : [claimRef])];
      for (const one of about) recorder.record(one, 'Warning', 'NoFolder', `${nodeName}: ${errorText(error)}`);
      await reports.noteFolder(volume, errorText(error));
      queue.addAfter(name, AGAIN_MS);
    }
    await notices.tell(stop);
  };
  const watchSizes = async (stop: AbortSignal): Promise<void> => {
    while (!stop.aborted) {
      await pause(clock, SIZES_MS, stop);
      if (!stop.aborted) await sizes.watch(volumes());
    }
  };

  const controllerOf = (name: string, queue: WorkQueue): ControllerOptions => ({
    name,
    informers: [informer],
    queue,
    workers: WORKERS,
    reconcile: async (volume, stop) => reconcile(queue, volume, stop),
    log,
  });
  const copyServer = { ...copies.identity, host: address, folders, calls, relay: options.control?.relay, clock, log };
  const parts = [
    { run: async (stop: AbortSignal) => runController(controllerOf('local-volumes', onDisk), stop) },
    { run: async (stop: AbortSignal) => runController(controllerOf('nfs-volumes', onServers), stop) },
    { run: watchSizes },
    { run: async (stop: AbortSignal) => runCopies(copying, stop) },
    { run: async (stop: AbortSignal) => runCopyServer(copyServer, stop) },
  ];
  await runTogether([informer, recorder, notices, ...parts], signal);
}

function isHeld({ metadata }: PersistentVolume): boolean {
  return (metadata?.finalizers ?? []).includes(FOLDER_FINALIZER);
}

async function release(client: ApiClient, { metadata }: PersistentVolume, signal: AbortSignal): Promise<void> {
  const finalizers = (metadata?.finalizers ?? []).filter((one) => one !== FOLDER_FINALIZER);
  // A finalizer that somebody else took meanwhile is not put back: the version is that of the list.
  const body = { metadata: { resourceVersion: metadata?.resourceVersion, finalizers } };
  await client
    .patch(persistentVolumes, { namespace: '', name: metadata?.name ?? '' }, { type: 'merge', body }, { signal })
    .catch(ignoring('NotFound'));
}
