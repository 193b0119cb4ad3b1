import type { PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '../../api/objects.ts';
import { isDeleting } from '../../api/object-facts.ts';
import { claimNamesOf } from '../../api/persistent-volume.ts';
import { StatusError } from '../../api/status.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../client/resources.ts';
import { mountsBelow } from '../../host/mount.ts';
import { SoleUse } from './sole-use.ts';
import type { ClaimedVolume, MountedVolume, PersistentPlugin, VolumeHost, VolumePlugin } from './volume-plugin.ts';

/** Volumes by way of a claim: asks the API which the claim has, and the plugin of that kind to mount it. */
export function claimPlugin(host: VolumeHost, plugins: readonly PersistentPlugin[]): VolumePlugin {
  const soleUse = new SoleUse(
    host.rootDir,
    plugins.map(({ name }) => name),
  );
  return {
    name: 'kubernetes.io/persistent-claim',
    supports: (volume) => volume.persistentVolumeClaim !== undefined || volume.ephemeral !== undefined,
    async setup(pod, volume, signal): Promise<MountedVolume> {
      const claimed = await findClaimed(host, pod, volume, signal);
      const { spec = {} } = claimed.volume;
      const plugin = plugins.find((one) => one.supportsVolume(spec));
      if (plugin === undefined) {
        const kind = Object.keys(spec).find((key) => typeof spec[key as keyof typeof spec] === 'object') ?? 'nothing';
        throw new StatusError('BadRequest', `volumes of the kind ${kind} are not supported by this kubelet`);
      }
      const mount = async (): Promise<string> => plugin.setupVolume(pod, claimed, signal);
      const mounted = await (spec.accessModes?.includes('ReadWriteOncePod') === true
        ? soleUse.mount(claimed.volume.metadata?.name ?? '', pod.metadata?.uid ?? '', mount)
        : mount());
      const isDevice = isBlock(claimed.volume);
      return { name: volume.name, hostPath: mounted, readOnly: claimed.isReadOnly, isDevice };
    },
    isStill: async ({ hostPath }) => (await mountsBelow(hostPath)).includes(hostPath),
    async refresh(pod, volume, signal, { hostPath }) {
      for (const plugin of plugins)
        if ((await plugin.isDue?.(hostPath)) === true)
          await plugin.setupVolume(pod, await findClaimed(host, pod, volume, signal), signal);
    },
    // The folder bears the name of the plugin that mounted.
    teardown: () => Promise.resolve(),
  };
}

/** The claim's volume, when it may be used by this pod (desired_state_of_world_populator.go). @throws StatusError saying why not yet */
async function findClaimed(host: VolumeHost, pod: Pod, volume: Volume, signal: AbortSignal): Promise<ClaimedVolume> {
  const namespace = pod.metadata?.namespace ?? '';
  const name = claimNamesOf(pod).get(volume.name) ?? '';
  const claim = await host.client.get(persistentVolumeClaims, namespace, name, { signal });
  const refuse = (why: string): never => {
    throw new StatusError('BadRequest', `error processing PVC ${namespace}/${name}: ${why}`);
  };
  if (volume.ephemeral !== undefined && !isOwnedBy(claim, pod)) refuse('it was not created for the pod');
  if (isDeleting(claim)) refuse('PVC is being deleted');
  const volumeName = claim.spec?.volumeName ?? '';
  if (claim.status?.phase !== 'Bound' || volumeName === '') refuse('PVC is not bound');
  const found = await host.client.get(persistentVolumes, '', volumeName, { signal });
  if (found.spec?.claimRef?.uid !== claim.metadata?.uid) refuse(`PV ${volumeName} is bound to another claim`);
  const wrong = modeMismatch(pod, volume.name, isBlock(found));
  if (wrong !== undefined) throw new StatusError('BadRequest', wrong);
  return { claim, volume: found, isReadOnly: isReadOnly(volume, found) };
}

function isBlock({ spec }: PersistentVolume): boolean {
  return spec?.volumeMode === 'Block';
}

function modeMismatch({ spec }: Pod, name: string, isDevice: boolean): string | undefined {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  const uses = isDevice ? 'volumeMounts' : 'volumeDevices';
  if (!containers.some((container) => container[uses]?.some((one) => one.name === name))) return undefined;
  return `volume ${name} has volumeMode ${isDevice ? 'Block' : 'Filesystem'}, but is specified in ${uses}`;
}

function isOwnedBy({ metadata }: PersistentVolumeClaim, pod: Pod): boolean {
  return (metadata?.ownerReferences ?? []).some(
    ({ uid, controller }) => controller === true && uid === pod.metadata?.uid,
  );
}

function isReadOnly({ persistentVolumeClaim }: Volume, { spec }: PersistentVolume): boolean {
  const source = spec?.nfs ?? spec?.csi ?? spec?.iscsi;
  return persistentVolumeClaim?.readOnly === true || source?.readOnly === true;
}
