import { mkdir, readdir, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { CSIDriver, Pod, TokenRequest } from '../../../api/objects.ts';
import { parseUnits } from '../../../api/quantity.ts';
import { isReason, StatusError } from '../../../api/status.ts';
import { volumeAttachments } from '../../../client/resources.ts';
import { CAPABILITY } from '../../../host/csi/csi-node.ts';
import { mountsBelow, unmountBelow } from '../../../host/mount.ts';
import { unmountVolume } from '../mounted-directory.ts';
import { Turns } from '../../../process/turns.ts';
import { GRPC_CODES } from '../../../wire/grpc/grpc-error.ts';
import { volumeDirectory } from '../volume-directory.ts';
import { growVolume, LOOK_AGAIN_MS } from '../volume-growth.ts';
import { giveVolumeToGroup } from '../volume-ownership.ts';
import { AttachLimitError } from '../volume-plugin.ts';
import type { ClaimedVolume, PersistentPlugin, VolumeHost, VolumePlugin } from '../volume-plugin.ts';
import type { CsiDrivers } from './csi-drivers.ts';
import { capabilityOf, givesToGroup, podInfo } from './csi-requests.ts';
import {
  attachmentName,
  readVolumeData,
  sha256,
  volumesInUse,
  type VolumeData,
  writeVolumeData,
} from './volume-data.ts';

const CSI = 'kubernetes.io/csi';
/** How long a pod's sync waits for its disk to be attached, before it makes room for the next try. */
const ATTACH_LOOKS = 20;
const ATTACH_LOOK_MS = 500;

type SecretRef = { readonly name?: string; readonly namespace?: string } | undefined;

/** A volume as the driver gets it, be it a claim's or one that the pod itself describes. */
interface Wanted {
  readonly driver: string;
  readonly handle: string;
  readonly fsType: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly accessMode: string;
  readonly mountOptions: readonly string[];
  readonly isReadOnly: boolean;
  readonly stageSecret: SecretRef;
  readonly publishSecret: SecretRef;
  readonly claimed: ClaimedVolume | undefined;
}

/** Volumes of storage drivers (CSI): attached by a controller, staged once for each node, published to each pod (pkg/volume/csi). */
export function csiPlugin(host: VolumeHost, drivers: CsiDrivers): VolumePlugin & PersistentPlugin {
  const turns = new Turns();
  const stagingPath = (driver: string, handle: string): string =>
    join(host.rootDir, 'plugins', CSI, driver, sha256(handle), 'globalmount');

  /** When each volume was last looked at, by folder. */
  const lookedMs = new Map<string, number>();

  const secretOf = async (pod: Pod, ref: SecretRef, signal: AbortSignal): Promise<Record<string, string>> => {
    if (!ref?.name) return {};
    const { data = {} } = await host.getSecret(pod, ref.name, signal, ref.namespace);
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]),
    );
  };

  /** What the driver's controller says of the attached disk. @throws StatusError while it is not attached */
  const attachment = async (
    wanted: Wanted,
    driver: CSIDriver | undefined,
    signal: AbortSignal,
  ): Promise<Record<string, string>> => {
    const name = attachmentName(wanted.handle, wanted.driver, host.nodeName);
    for (let look = 0; look < ATTACH_LOOKS; look += 1) {
      const found = await host.client.get(volumeAttachments, '', name, { signal }).catch((error: unknown) => {
        if (isReason(error, 'NotFound')) return undefined;
        throw error;
      });
      if (found?.status?.attached === true) return { ...found.status.attachmentMetadata };
      const { message: why, errorCode } = found?.status?.attachError ?? {};
      if (
        errorCode === GRPC_CODES.RESOURCE_EXHAUSTED &&
        driver?.spec.nodeAllocatableUpdatePeriodSeconds !== undefined
      ) {
        await drivers.tellLimit(wanted.driver, signal);
        throw new AttachLimitError(`Node has reached its volume attachment limit, rejecting pod: ${why}`);
      }
      if (why !== undefined) throw new StatusError('InternalError', `the volume cannot be attached: ${why}`);
      await host.clock.sleepMs(ATTACH_LOOK_MS, signal);
    }
    throw new StatusError(
      'Timeout',
      `timed out waiting for external-attacher of ${wanted.driver} CSI driver to attach volume ${wanted.handle}`,
    );
  };

  const tokensFor = async (
    pod: Pod,
    driver: CSIDriver | undefined,
    signal: AbortSignal,
  ): Promise<Record<string, string>> => {
    const { tokenRequests = [] } = driver?.spec ?? {};
    if (tokenRequests.length === 0) return {};
    const { namespace = '', name = '', uid = '' } = pod.metadata ?? {};
    const tokens: Record<string, unknown> = {};
    for (const { audience = '', expirationSeconds } of tokenRequests) {
      const request: TokenRequest = {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: {
          audiences: audience === '' ? [] : [audience],
          ...(expirationSeconds === undefined ? {} : { expirationSeconds }),
          boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid },
        },
      };
      const account = pod.spec?.serviceAccountName ?? 'default';
      tokens[audience] = (await host.createToken(namespace, account, request, signal)).status;
    }
    return { 'csi.storage.k8s.io/serviceAccount.tokens': JSON.stringify(tokens) };
  };

  /**
   * Stages where the driver does, then publishes at `folder`/mount. Drivers take either twice.
   *
   * @param isComplete all of it was done before, and is done again because the driver wants that
   */
  const publish = async (
    pod: Pod,
    wanted: Wanted,
    folder: string,
    isComplete: boolean,
    signal: AbortSignal,
  ): Promise<void> => {
    const { driver, handle, claimed } = wanted;
    const { node, capabilities } = drivers.get(driver);
    const object = await drivers.objectOf(driver, signal);
    const lifecycle = claimed === undefined ? 'Ephemeral' : 'Persistent';
    if (!(object?.spec.volumeLifecycleModes ?? ['Persistent']).includes(lifecycle))
      throw new StatusError('BadRequest', `volume mode "${lifecycle}" not supported by driver ${driver}`);
    const isAttached = claimed !== undefined && object?.spec.attachRequired !== false;
    const publishContext = isAttached ? await attachment(wanted, object, signal) : {};
    const { fsGroup } = pod.spec?.securityContext ?? {};
    const isBlock = claimed?.volume.spec?.volumeMode === 'Block';
    const volumeCapability = capabilityOf({ ...wanted, fsGroup, isBlock }, capabilities);
    const common = { volumeId: handle, publishContext, volumeCapability };
    const isStaged = claimed !== undefined && capabilities.has(CAPABILITY.stage);
    const stagingTargetPath = isStaged ? stagingPath(driver, handle) : '';
    const data: VolumeData = {
      specVolID: folder.slice(folder.lastIndexOf('/') + 1),
      volumeHandle: handle,
      driverName: driver,
      nodeName: host.nodeName,
      volumeLifecycleMode: lifecycle,
      attachmentID: attachmentName(handle, driver, host.nodeName),
    };
    const facts = {
      driver: object,
      capabilities,
      fsType: wanted.fsType,
      volume: claimed?.volume,
      isReadOnly: wanted.isReadOnly,
    };
    const isForGroup = !isBlock && fsGroup !== undefined && givesToGroup(facts);
    await mkdir(folder, { recursive: true, mode: 0o750 });
    if (!isComplete) await writeVolumeData(folder, isForGroup ? { ...data, group: 'pending' } : data);
    if (isStaged) {
      await mkdir(stagingTargetPath, { recursive: true, mode: 0o750 });
      await writeVolumeData(dirname(stagingTargetPath), { volumeHandle: handle, driverName: driver });
      const secretsForIt = await secretOf(pod, wanted.stageSecret, signal);
      await node.stage(
        { ...common, stagingTargetPath, secrets: secretsForIt, volumeContext: wanted.attributes },
        signal,
      );
    }
    const info = object?.spec.podInfoOnMount === true ? podInfo(pod, claimed === undefined) : {};
    const tokens = await tokensFor(pod, object, signal);
    const areSecret = object?.spec.serviceAccountTokenInSecrets === true;
    const request = {
      ...common,
      stagingTargetPath,
      targetPath: join(folder, 'mount'),
      readonly: wanted.isReadOnly,
      secrets: { ...(await secretOf(pod, wanted.publishSecret, signal)), ...(areSecret ? tokens : {}) },
      volumeContext: { ...wanted.attributes, ...info, ...(areSecret ? {} : tokens) },
    };
    await node.publish(request, signal);
    if (!isForGroup) return;
    await giveVolumeToGroup(request.targetPath, pod);
    if (!isComplete) await writeVolumeData(folder, data);
  };

  const isDue = async (path: string): Promise<boolean> => {
    const folder = dirname(path);
    if (host.clock.nowMs() - (lookedMs.get(folder) ?? -Infinity) < LOOK_AGAIN_MS) return false;
    return (await readVolumeData(folder)) !== undefined;
  };

  const mount = async (pod: Pod, wanted: Wanted, folder: string, signal: AbortSignal): Promise<string> => {
    const path = join(folder, 'mount');
    const isMounted = (await mountsBelow(path)).includes(path);
    const isComplete = isMounted && (await readVolumeData(folder))?.group !== 'pending';
    const wantsAgain = async (): Promise<boolean> =>
      (await isDue(path)) && (await drivers.objectOf(wanted.driver, signal))?.spec.requiresRepublish === true;
    if (!isComplete || (await wantsAgain()))
      await turns.run(`${wanted.driver}/${wanted.handle}`, async () =>
        publish(pod, wanted, folder, isComplete, signal),
      );
    lookedMs.set(folder, host.clock.nowMs());
    return path;
  };

  /** Has the driver let the volume grow where its claim waits for that. */
  const grow = async (pod: Pod, claimed: ClaimedVolume, wanted: Wanted, path: string, signal: AbortSignal) => {
    const expand = async (): Promise<void> => {
      const { node, capabilities } = drivers.get(wanted.driver);
      const isBlock = claimed.volume.spec?.volumeMode === 'Block';
      const { fsGroup } = pod.spec?.securityContext ?? {};
      const request = {
        volumeId: wanted.handle,
        volumePath: path,
        stagingTargetPath: capabilities.has(CAPABILITY.stage) ? stagingPath(wanted.driver, wanted.handle) : '',
        capacityRange: { requiredBytes: parseUnits(claimed.volume.spec?.capacity?.['storage'] ?? 0) },
        volumeCapability: capabilityOf({ ...wanted, fsGroup, isBlock }, capabilities),
        secrets: await secretOf(pod, claimed.volume.spec?.csi?.nodeExpandSecretRef, signal),
      };
      await node.expand(request, signal);
    };
    await growVolume(host, claimed, expand, signal);
  };

  /** Takes the volume off the node when no pod but the one of `folder` has it here, whoever mounted it. */
  const release = async (
    { driverName, volumeHandle }: VolumeData,
    folder: string,
    signal: AbortSignal,
  ): Promise<void> => {
    const isSame = (one: VolumeData): boolean => one.driverName === driverName && one.volumeHandle === volumeHandle;
    const users = await volumesInUse(host.rootDir);
    if ([...users].some(([user, one]) => user !== folder && isSame(one))) return;
    const staging = stagingPath(driverName, volumeHandle);
    if ((await readVolumeData(dirname(staging))) === undefined) return;
    await drivers.get(driverName).node.unstage(volumeHandle, staging, signal);
    await unmountVolume(staging);
    await rm(dirname(staging), { recursive: true, force: true });
  };

  const plugin: VolumePlugin & PersistentPlugin = {
    name: CSI,
    supports: ({ csi }) => csi !== undefined,
    supportsVolume: ({ csi }) => csi !== undefined,
    isStill: async ({ hostPath }) => (await mountsBelow(hostPath)).includes(hostPath),
    isDue,
    async refresh(pod, volume, signal, { hostPath }) {
      if (await isDue(hostPath)) await plugin.setup(pod, volume, signal);
    },
    async setup(pod, { name, csi }, signal) {
      const isReadOnly = csi?.readOnly === true;
      const { namespace = '', uid = '' } = pod.metadata ?? {};
      const secret = csi?.nodePublishSecretRef;
      const wanted: Wanted = {
        driver: csi?.driver ?? '',
        handle: `csi-${sha256(uid + name)}`,
        fsType: csi?.fsType ?? '',
        attributes: csi?.volumeAttributes ?? {},
        accessMode: 'ReadWriteOnce',
        mountOptions: [],
        isReadOnly,
        stageSecret: undefined,
        publishSecret: secret === undefined ? undefined : { ...secret, namespace },
        claimed: undefined,
      };
      return {
        name,
        hostPath: await mount(pod, wanted, volumeDirectory(host.rootDir, pod, CSI, name), signal),
        readOnly: isReadOnly,
      };
    },
    async setupVolume(pod, claimed, signal) {
      const { csi, accessModes = [], mountOptions = [] } = claimed.volume.spec ?? {};
      const wanted: Wanted = {
        driver: csi?.driver ?? '',
        handle: csi?.volumeHandle ?? '',
        fsType: csi?.fsType ?? '',
        attributes: csi?.volumeAttributes ?? {},
        accessMode: accessModes[0] ?? 'ReadWriteOnce',
        mountOptions,
        isReadOnly: claimed.isReadOnly,
        stageSecret: csi?.nodeStageSecretRef,
        publishSecret: csi?.nodePublishSecretRef,
        claimed,
      };
      const folder = volumeDirectory(host.rootDir, pod, CSI, claimed.volume.metadata?.name ?? '');
      const path = await mount(pod, wanted, folder, signal);
      await grow(pod, claimed, wanted, path, signal);
      return path;
    },
    async teardown(folder, signal) {
      const data = await readVolumeData(folder);
      if (data === undefined) return removeFolder(folder);
      await turns.run(`${data.driverName}/${data.volumeHandle}`, async () => {
        const path = join(folder, 'mount');
        await drivers.get(data.driverName).node.unpublish(data.volumeHandle, path, signal);
        await unmountVolume(path);
        // This comes before the folder goes: after a restart, nothing else tells that there is something to release.
        if (data.volumeLifecycleMode === 'Persistent') await release(data, folder, signal);
        await removeFolder(folder);
        lookedMs.delete(folder);
      });
    },
  };
  return plugin;
}

/** Removes a volume's folder with our notes, also those that a pulled plug has left half written; never what is mounted. */
async function removeFolder(folder: string): Promise<void> {
  await unmountBelow(folder);
  for (const entry of await readdir(folder, { withFileTypes: true }).catch(() => []))
    await (entry.isFile() ? rm : rmdir)(join(folder, entry.name));
  await unmountVolume(folder);
}
