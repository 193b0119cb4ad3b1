import type {
  ConfigMap,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Secret,
  TokenRequest,
  Volume,
} from '../../api/objects.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/log.ts';
import type { DeviceDrivers } from '../devices/device-drivers.ts';
import type { ClaimUsage } from './claim-usage.ts';

/** The node can attach no more of a driver's volumes. The pod fails, so that its owner makes one that is placed elsewhere. */
export class AttachLimitError extends Error {
  override readonly name = 'AttachLimitError';
}

/** A volume of a pod that is ready to be mounted into containers. */
export interface MountedVolume {
  /** The volume's name in the pod's spec. */
  readonly name: string;
  /** Directory or file on the board that containers get bind-mounted. */
  readonly hostPath: string;
  /** The volume itself may not be written, whatever the mount says (ConfigMap, Secret, projected, downward API). */
  readonly readOnly: boolean;
  /** `hostPath` is a block device: containers get it as such. */
  readonly isDevice?: boolean;
}

/**
 * All volumes of all pods, as the pod's sync sees them. `createPodVolumes(host)` in pod-volumes.ts gives the real one.
 * Everything here may be called again after a failure or a restart, and then finishes what was begun.
 */
export interface PodVolumes {
  /**
   * Makes every volume of the pod ready: content written, file systems mounted, fsGroup applied. Quick when they are.
   *
   * @param pod with the API's current spec; container env is no business of volumes
   * @returns by volume name
   * @throws StatusError NotFound (a ConfigMap or Secret that must exist, text as upstream's `configmap "x" not found`),
   * or any other reason: the sync reports FailedMount and comes back
   * @throws AttachLimitError
   */
  setupPod(pod: Pod, signal: AbortSignal): Promise<ReadonlyMap<string, MountedVolume>>;
  /** Unmounts and removes all volumes of a pod that has no container left, known to the API or not. */
  teardownPod(podUid: string, signal: AbortSignal): Promise<void>;
  /** Whether anything of the pod is still mounted or on disk below its volumes directory. */
  hasVolumes(podUid: string): Promise<boolean>;
  /** How full the volumes of claims are. Not older than a minute. */
  claimUsage(): Promise<readonly ClaimUsage[]>;
  /** Keeps what changes fresh (ConfigMap, Secret, downward API, tokens) in the pods set up, until aborted. */
  run(signal: AbortSignal): Promise<void>;
}

/** What volume plugins may use of the kubelet. */
export interface VolumeHost {
  /** `/var/lib/kubelet`: a pod's volumes live in `pods/<uid>/volumes/<plugin name with ~ for />/<volume>`. */
  readonly rootDir: string;
  readonly nodeName: string;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly log: Log;
  /** What all pods together may use of the board's memory. */
  readonly podsMemoryBytes: number;
  /** At least as new as the pod; from the pod's namespace. @throws StatusError NotFound, Forbidden, ... */
  getConfigMap(pod: Pod, name: string, signal: AbortSignal): Promise<ConfigMap>;
  /** As getConfigMap; a volume may name another namespace. */
  getSecret(pod: Pod, name: string, signal: AbortSignal, namespace?: string): Promise<Secret>;
  /** A token bound to the pod (POST serviceaccounts/<name>/token). */
  createToken(
    namespace: string,
    serviceAccount: string,
    request: TokenRequest,
    signal: AbortSignal,
  ): Promise<TokenRequest>;
  /** Pulls an image as its policy wants. @returns the runtime's id of it */
  ensureImage(pod: Pod, image: NonNullable<Volume['image']>, signal: AbortSignal): Promise<string>;
  /** Takes the drivers of devices, which register in the same folder as those of storage. */
  readonly deviceDrivers?: Pick<DeviceDrivers, 'add' | 'drop'>;
  /** Records a Warning Event about the pod. */
  warn(pod: Pod, reason: string, message: string): void;
  /** Pods that run here, as the API has them now: what `run` refreshes. */
  pods(): readonly Pod[];
  /** The value of a downward API item, as env has it (fieldRef, resourceFieldRef with its divisor). */
  downwardValue(pod: Pod, item: DownwardItem): string;
}

/** One item of a downwardAPI volume. */
export interface DownwardItem {
  readonly fieldRef?: { readonly fieldPath: string };
  readonly resourceFieldRef?: {
    readonly containerName?: string;
    readonly resource: string;
    readonly divisor?: string | number;
  };
}

/** One kind of volume. */
export interface VolumePlugin {
  /** As upstream's, with the slash: `kubernetes.io/empty-dir`. */
  readonly name: string;
  supports(volume: Volume): boolean;
  setup(pod: Pod, volume: Volume, signal: AbortSignal): Promise<MountedVolume>;
  /** Whether a volume is as setup() left it, where that can be told without asking the API or a server. */
  isStill?(mounted: MountedVolume): Promise<boolean>;
  /** Writes changed content; absent where nothing changes. */
  refresh?(pod: Pod, volume: Volume, signal: AbortSignal, mounted: MountedVolume): Promise<void>;
  /** @param path the volume's own directory below the pod's volumes directory; all else that is needed is found there */
  teardown(path: string, signal: AbortSignal): Promise<void>;
}

/** A claim and the volume that it has. */
export interface ClaimedVolume {
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
  /** The pod, or the volume itself, wants nobody to write. */
  readonly isReadOnly: boolean;
}

/** One kind of volume that outlives pods. */
export interface PersistentPlugin {
  /** As upstream's, with the slash: `kubernetes.io/local-volume`. */
  readonly name: string;
  supportsVolume(spec: NonNullable<PersistentVolume['spec']>): boolean;
  /** Makes the volume ready for the pod. Quick when it is. @returns what containers get bind-mounted */
  setupVolume(pod: Pod, claimed: ClaimedVolume, signal: AbortSignal): Promise<string>;
  /** Whether it is time to call setupVolume() for what is mounted at `path` once more; absent where nothing changes. */
  isDue?(path: string): Promise<boolean>;
  /** @param path the volume's own directory below the pod's volumes directory; all else that is needed is found there */
  teardown(path: string, signal: AbortSignal): Promise<void>;
}
