import { basename, dirname } from 'node:path';
import { errorText } from '../../api/error-text.ts';
import type { Pod, Volume } from '../../api/objects.ts';
import { StatusError } from '../../api/status.ts';
import { mountsBelow } from '../../host/mount.ts';
import { pause } from '../../process/pause.ts';
import { runTogether } from '../../process/run-together.ts';
import { ClaimUsageReader } from './claim-usage.ts';
import { claimPlugin } from './claim-volume.ts';
import { CsiDrivers } from './csi/csi-drivers.ts';
import { csiPlugin } from './csi/csi-volume.ts';
import { contentPlugins } from './content-volume.ts';
import { emptyDirPlugin } from './empty-dir.ts';
import { hostPathPlugin } from './host-path.ts';
import { imagePlugin } from './image-volume.ts';
import { iscsiPlugin } from './iscsi.ts';
import { claimedHostPathPlugin, localVolumePlugin } from './local-volume.ts';
import { mirroredVolumePlugin } from './mirrored-volume.ts';
import { nfsPlugin } from './nfs.ts';
import { PodCertificates } from './pod-certificates.ts';
import { ServiceAccountTokens } from './service-account-tokens.ts';
import { TrustBundles } from './trust-bundles.ts';
import {
  removeEmptyVolumesDirectory,
  removeVolumeDirectory,
  volumeDirectoriesOf,
  volumesDirectory,
} from './volume-directory.ts';
import { AttachLimitError } from './volume-plugin.ts';
import type { MountedVolume, PersistentPlugin, PodVolumes, VolumeHost, VolumePlugin } from './volume-plugin.ts';

/** How often content is compared with the API: a change is seen in pods after this at most (upstream: a minute and more). */
const REFRESH_MS = 20_000;

type Mounted = ReadonlyMap<string, MountedVolume>;

/** The volumes of all pods on this board. A kind of volume is a plugin in the list below. */
export function createPodVolumes(host: VolumeHost): PodVolumes {
  const tokens = new ServiceAccountTokens(host);
  const bundles = new TrustBundles(host);
  const certificates = new PodCertificates(host);
  const nfs = nfsPlugin(host);
  const usage = new ClaimUsageReader(host);
  const drivers = new CsiDrivers(host);
  const csi = csiPlugin(host, drivers);
  const iscsi = iscsiPlugin(host);
  const persistent: readonly PersistentPlugin[] = [
    localVolumePlugin(host),
    nfs,
    iscsi,
    claimedHostPathPlugin,
    mirroredVolumePlugin(host),
    csi,
  ];
  const plugins: readonly VolumePlugin[] = [
    emptyDirPlugin(host),
    hostPathPlugin,
    imagePlugin(host),
    ...contentPlugins({ host, tokens, bundles, certificates }),
    nfs,
    iscsi,
    csi,
    claimPlugin(host, persistent),
  ];
  /** Plugins by the name of their folders: after a restart, nothing else tells whose a volume is. */
  const byFolder = new Map([...plugins, ...persistent].map((plugin) => [plugin.name.replaceAll('/', '~'), plugin]));
  /** What each pod was given, by uid; a pod that is being set up or torn down is not in it. */
  const given = new Map<string, Mounted>();
  let refresh = { uid: '', stop: new AbortController(), done: Promise.resolve() };

  /** Keeps the refreshing off a pod: two who write to one volume take away each other's files. @returns what it was given */
  const take = async (uid: string): Promise<Mounted | undefined> => {
    const mounted = given.get(uid);
    given.delete(uid);
    if (refresh.uid === uid) {
      refresh.stop.abort();
      await refresh.done;
    }
    return mounted;
  };

  const setupPod = async (pod: Pod, signal: AbortSignal): Promise<Mounted> => {
    const uid = pod.metadata?.uid ?? '';
    const mounted = new Map(await take(uid));
    try {
      for (const volume of pod.spec?.volumes ?? []) {
        signal.throwIfAborted();
        const before = mounted.get(volume.name);
        const plugin = pluginFor(plugins, volume);
        if (before !== undefined && (await plugin.isStill?.(before)) === true) continue;
        mounted.set(volume.name, await setup(plugin, pod, volume, signal).catch(orKeep(before)));
      }
      return mounted;
    } finally {
      given.set(uid, mounted);
    }
  };

  /** The pod keeps what it has: it must go on running without a ConfigMap that was deleted, or without the API. */
  const orKeep =
    (before: MountedVolume | undefined) =>
    (error: unknown): MountedVolume => {
      if (before === undefined) throw error;
      host.log.debug('a volume stays as it was', { volume: before.name, error });
      return before;
    };

  const refreshPod = async (pod: Pod, mounted: Mounted, signal: AbortSignal): Promise<void> => {
    for (const volume of pod.spec?.volumes ?? []) {
      const before = mounted.get(volume.name);
      if (signal.aborted || before === undefined) continue;
      await pluginFor(plugins, volume).refresh?.(pod, volume, signal, before).catch(orKeep(before));
    }
  };

  return {
    setupPod,
    async teardownPod(podUid, signal) {
      await take(podUid);
      for (const source of [tokens, bundles, certificates]) source.forget(podUid);
      const paths = await volumeDirectoriesOf(host.rootDir, podUid);
      // Parts of volumes that containers got lie over the volumes themselves.
      const isOurs = (path: string): boolean => byFolder.has(basename(dirname(path)));
      for (const path of paths.toSorted((a, b) => Number(isOurs(a)) - Number(isOurs(b)))) {
        const plugin = byFolder.get(basename(dirname(path)));
        await (plugin === undefined ? removeVolumeDirectory(path) : plugin.teardown(path, signal));
      }
      await removeEmptyVolumesDirectory(host.rootDir, podUid);
    },
    async hasVolumes(podUid) {
      if ((await volumeDirectoriesOf(host.rootDir, podUid)).length > 0) return true;
      return (await mountsBelow(volumesDirectory(host.rootDir, podUid))).length > 0;
    },
    claimUsage: async () => usage.read((podUid) => given.get(podUid) ?? new Map<string, MountedVolume>()),
    async run(signal) {
      await runTogether([{ run: refreshAll }, drivers], signal).finally(() => bundles.close());
    },
  };

  async function refreshAll(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await pause(host.clock, REFRESH_MS, signal);
      for (const pod of host.pods()) {
        if (signal.aborted) return;
        const uid = pod.metadata?.uid ?? '';
        const mounted = given.get(uid);
        if (mounted === undefined) continue;
        const stop = new AbortController();
        refresh = { uid, stop, done: refreshPod(pod, mounted, AbortSignal.any([signal, stop.signal])) };
        await refresh.done;
      }
    }
  }
}

/** @throws StatusError BadRequest for a kind that no plugin knows */
function pluginFor(plugins: readonly VolumePlugin[], volume: Volume): VolumePlugin {
  const plugin = plugins.find((one) => one.supports(volume));
  if (plugin !== undefined) return plugin;
  const kind = Object.keys(volume).find((key) => key !== 'name') ?? 'nothing';
  throw new StatusError('BadRequest', `volumes of the kind ${kind} are not supported by this kubelet yet`);
}

async function setup(plugin: VolumePlugin, pod: Pod, volume: Volume, signal: AbortSignal): Promise<MountedVolume> {
  try {
    return await plugin.setup(pod, volume, signal);
  } catch (error) {
    if (error instanceof AttachLimitError) throw error;
    const message = errorText(error);
    const reason = error instanceof StatusError ? error.reason : 'InternalError';
    throw new StatusError(reason, `MountVolume.SetUp failed for volume "${volume.name}" : ${message}`, {
      cause: error,
    });
  }
}
