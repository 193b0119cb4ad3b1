import { join } from 'node:path';
import type { PersistentVolume, Pod } from '../../api/objects.ts';
import { StatusError } from '../../api/status.ts';
import { iscsiDisk, iscsiTargetOf, loginIscsi, logoutUnused } from '../../host/iscsi.ts';
import { bindMount, mountFileSystem, readMounts } from '../../host/mount.ts';
import { mountOnce, unmountVolume } from './mounted-directory.ts';
import { Turns } from '../../process/turns.ts';
import { prepareDisk } from './prepare-disk.ts';
import { volumeDirectory } from './volume-directory.ts';
import { giveVolumeToGroup } from './volume-ownership.ts';
import type { PersistentPlugin, VolumeHost, VolumePlugin } from './volume-plugin.ts';

const ISCSI = 'kubernetes.io/iscsi';
/** How long the kernel may take to find the disks of a target. */
const DISK_LOOKS = 100;
const DISK_LOOK_MS = 200;

type Source = NonNullable<NonNullable<PersistentVolume['spec']>['iscsi']>;

/** A disk of a storage server, named by the pod or by way of a claim: formatted when blank (pkg/volume/iscsi). Needs open-iscsi. */
export function iscsiPlugin(host: VolumeHost): VolumePlugin & PersistentPlugin {
  const turns = new Turns();

  const settingsOf = async (pod: Pod, source: Source, signal: AbortSignal): Promise<Record<string, string>> => {
    if (source.chapAuthSession !== true) return {};
    const { data = {} } = await host.getSecret(pod, source.secretRef?.name ?? '', signal, source.secretRef?.namespace);
    const own = Object.entries(data).filter(([key]) => key.startsWith('node.session.auth.'));
    const texts = own.map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8').trim()] as const);
    return { 'node.session.auth.authmethod': 'CHAP', ...Object.fromEntries(texts) };
  };

  /** Has the disk come to this board. @returns its path */
  const attach = async (pod: Pod, source: Source, signal: AbortSignal): Promise<string> => {
    const { targetPortal, portals = [], iqn, lun } = source;
    const settings = await settingsOf(pod, source, signal);
    const failures: unknown[] = [];
    for (const portal of [targetPortal, ...portals]) {
      try {
        await loginIscsi({ portal, name: iqn, settings }, signal);
        break;
      } catch (error) {
        failures.push(error);
        if (failures.length > portals.length) throw error;
      }
    }
    for (let look = 0; look < DISK_LOOKS; look += 1) {
      const disk = await iscsiDisk(iqn, lun);
      if (disk !== undefined) return disk;
      await host.clock.sleepMs(DISK_LOOK_MS, signal);
    }
    throw new StatusError('NotFound', `target ${iqn} at ${targetPortal} has no disk with the number ${lun}`);
  };

  const mount = async (
    pod: Pod,
    path: string,
    source: Source,
    options: readonly string[],
    signal: AbortSignal,
  ): Promise<string> => {
    const { iqn, lun, fsType: type = 'ext4', readOnly = false } = source;
    // Mounted once for all pods, and given to each by its own name: what is at `path` is ready.
    const shared = join(host.rootDir, 'plugins', ISCSI, `${iqn}-lun-${lun}`);
    await turns.run(iqn, async () =>
      mountOnce(path, async () => {
        await mountOnce(shared, async () => {
          const disk = await attach(pod, source, signal);
          await prepareDisk(disk, type, readOnly);
          const all = readOnly ? [...options, 'ro'] : options;
          await mountFileSystem({ type, source: disk, path: shared, options: all }, signal);
        });
        if (!readOnly) await giveVolumeToGroup(shared, pod);
        await bindMount(shared, path);
      }),
    );
    return path;
  };

  return {
    name: ISCSI,
    supports: ({ iscsi }) => iscsi !== undefined,
    supportsVolume: ({ iscsi }) => iscsi !== undefined,
    async setup(pod, { name, iscsi }, signal) {
      const { secretRef, ...source } = iscsi ?? { targetPortal: '', iqn: '', lun: 0 };
      const { namespace = '' } = pod.metadata ?? {};
      const own = secretRef === undefined ? source : { ...source, secretRef: { ...secretRef, namespace } };
      const hostPath = await mount(pod, volumeDirectory(host.rootDir, pod, ISCSI, name), own, [], signal);
      return { name, hostPath, readOnly: source.readOnly === true };
    },
    async setupVolume(pod, { volume }, signal) {
      const { iscsi, mountOptions = [], volumeMode } = volume.spec ?? {};
      const source = iscsi ?? { targetPortal: '', iqn: '', lun: 0 };
      // Nothing is mounted that could tell when it is over: the board stays logged in until it restarts.
      if (volumeMode === 'Block') return attach(pod, source, signal);
      const path = volumeDirectory(host.rootDir, pod, ISCSI, volume.metadata?.name ?? '');
      return mount(pod, path, source, mountOptions, signal);
    },
    async teardown(path) {
      const disk = (await readMounts()).find((one) => one.path === path)?.source;
      if (disk === undefined) return unmountVolume(path);
      const shared = join(host.rootDir, 'plugins', ISCSI);
      const target = (await iscsiTargetOf(disk)) ?? '';
      await turns.run(target, async () => {
        const users = (await readMounts()).filter(({ source }) => source === disk);
        const staged = users.find((one) => one.path.startsWith(`${shared}/`));
        // The pod's own goes last: it tells after a restart that there is more to do.
        if (users.length <= 2 && staged !== undefined) await unmountVolume(staged.path);
        await unmountVolume(path);
        await logoutUnused(target);
      });
    },
  };
}
