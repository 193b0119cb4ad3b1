import { dirname, join } from 'node:path';
import { errorText } from '../api/error-text.ts';
import { FOLDER_FINALIZER, VOLUME_NODE } from '../api/local-volume.ts';
import { isDeleting } from '../api/object-facts.ts';
import type { PersistentVolume } from '../api/objects.ts';
import { ignoring } from '../api/status.ts';
import { annotationOf } from '../api/persistent-volume.ts';
import { COPY_ASKED } from '../api/volume-copies.ts';
import type { ApiClient } from '../client/api-client.ts';
import { createEventRecorder, referenceTo } from '../client/event-recorder.ts';
import { createInformer } from '../client/informer.ts';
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
  const copying: CopyOptions = {
    runtime: copies.runtime,
    client,
    nodeName,
    clock,
    log,
    recorder,
    volumes,
    reports,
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
  const reconcile = async (queue: WorkQueue, name: string, stop: AbortSignal): Promise<void> => {
    const volume = informer.lister.get('', name);
    if (volume === undefined || (isDeleting(volume) && !isHeld(volume))) return;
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
