import type { PersistentVolume } from '../../api/objects.ts';
import { mountNfs } from '../../host/nfs-mount.ts';
import { mountOnce, unmountVolume } from './mounted-directory.ts';
import { volumeDirectory } from './volume-directory.ts';
import type { PersistentPlugin, VolumeHost, VolumePlugin } from './volume-plugin.ts';

const NFS = 'kubernetes.io/nfs';

type Share = NonNullable<NonNullable<PersistentVolume['spec']>['nfs']>;

/** A share of a file server, named by the pod or by way of a claim (pkg/volume/nfs). */
export function nfsPlugin(host: VolumeHost): VolumePlugin & PersistentPlugin {
  const mount = async (
    path: string,
    share: Share,
    options: readonly string[],
    signal: AbortSignal,
  ): Promise<string> => {
    const all = share.readOnly === true ? [...options, 'ro'] : options;
    await mountOnce(path, async () => mountNfs({ ...share, options: all }, path, signal));
    return path;
  };
  return {
    name: NFS,
    supports: ({ nfs }) => nfs !== undefined,
    supportsVolume: ({ nfs }) => nfs !== undefined,
    async setup(pod, { name, nfs }, signal) {
      const share = nfs ?? { server: '', path: '' };
      const hostPath = await mount(volumeDirectory(host.rootDir, pod, NFS, name), share, [], signal);
      return { name, hostPath, readOnly: share.readOnly === true };
    },
    async setupVolume(pod, { volume }, signal) {
      const { nfs = { server: '', path: '' }, mountOptions = [] } = volume.spec ?? {};
      return mount(volumeDirectory(host.rootDir, pod, NFS, volume.metadata?.name ?? ''), nfs, mountOptions, signal);
    },
    teardown: unmountVolume,
  };
}
