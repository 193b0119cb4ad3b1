import type { PodDevices } from './devices/pod-devices.ts';
import type { Node, Pod, Service } from '../api/objects.ts';
import type { Clock } from '../process/clock.ts';
import type { Images, Runtime } from '../host/cri/cri.ts';
import type { Log } from '../process/log.ts';
import type { Slots } from '../process/slots.ts';
import type { ContainerMetrics } from './container-metrics.ts';
import type { WorkMetrics } from './work-metrics.ts';
import type { LimitFacts } from './container/container-resources.ts';
import type { BoardResources } from './container/downward-value.ts';
import type { DevicePlugins } from './devices/device-plugins.ts';
import type { GoBackoff } from './go-backoff.ts';
import type { ImagePuller } from './image/image-puller.ts';
import type { KubeletParts } from './kubelet-parts.ts';
import type { KubeletPaths } from './kubelet-paths.ts';
import type { PodCgroups } from './sandbox/pod-cgroups.ts';
import type { DnsFacts } from './sandbox/pod-dns.ts';
import type { UserNamespaces } from './sandbox/user-namespaces.ts';
import type { ObjectCache } from './object-cache.ts';
import type { Refusal } from './pod-admission.ts';
import type { EventSink } from './pod-events.ts';
import type { ProbeCounts } from './probes/probe-counts.ts';
import type { HttpHook, ProbeResults, ProbeRunner } from './probes/prober.ts';
import type { ResizeRefusal } from './resize-allocation.ts';
import type { PodVolumes } from './volumes/volume-plugin.ts';

/** What the syncing of pods works with; one object for the kubelet's life, made in assemble-kubelet.ts. */
export interface KubeletDeps {
  readonly runtime: Runtime;
  readonly images: Images;
  /** `containerd`: the scheme of container ids. */
  readonly runtimeName: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly events: EventSink;
  readonly paths: KubeletPaths;
  readonly puller: ImagePuller;
  readonly crashBackoff: GoBackoff;
  readonly volumes: PodVolumes;
  /** What pods have by their ResourceClaims. */
  readonly claimedDevices: PodDevices;
  readonly probes: ProbeRunner;
  readonly probeResults: ProbeResults;
  readonly probeCounts: ProbeCounts;
  readonly containerMetrics: ContainerMetrics;
  readonly workMetrics: WorkMetrics;
  readonly devices: Pick<DevicePlugins, 'give'>;
  readonly sandboxSlots: Slots;
  readonly cgroups: PodCgroups;
  readonly userNamespaces: UserNamespaces;
  readonly httpHook: HttpHook;
  /** See KubeletParts. */
  readonly guardPod?: KubeletParts['guardPod'];
  readonly podLinks?: KubeletParts['podLinks'];
  readonly limits: LimitFacts;
  readonly clusterDomain: string;
  readonly board: BoardResources;
  readonly hostIps: readonly string[];
  /** Read anew for each sandbox: a DHCP lease may change it. */
  dns(): Promise<DnsFacts>;
  /** What the runtime calls the pod's RuntimeClass; the empty text is its default. @throws StatusError NotFound */
  runtimeHandler(pod: Pod, signal: AbortSignal): Promise<string>;
  /** ConfigMaps and Secrets, for each pod at least as new as the pod. */
  readonly objects: ObjectCache;
  /** Services of a namespace as far as they are known. */
  services(namespace: string): readonly Service[];
  /** Settles when `services` knows the first list. */
  servicesSynced(signal: AbortSignal): Promise<void>;
  /** Why no pod but those on the host's network can start; undefined when they can. */
  networkError(): string | undefined;
  node(): Node | undefined;
  /** How many pods were evicted, by what the board was short of. */
  evictions(): ReadonlyMap<string, number>;
  /** What the runtime was asked for and how containers ended, as Prometheus' text. */
  runtimeMetrics(): Promise<string>;
  /** Why the pod must not run here though it is bound to this board; undefined when it may. */
  admit(pod: Pod, others: readonly Pod[]): Refusal | undefined;
  /** As admit, by the labels of the Node. @throws StatusError when they cannot be read */
  refuseByLabels(pod: Pod, signal: AbortSignal): Promise<Refusal | undefined>;
  /** Settles when the pod may be started: one that must never run twice waits for the cluster. @throws when it may not */
  hold(pod: Pod, signal: AbortSignal): Promise<void>;
  /** The pod has ended for good: awaited before the API hears of it. */
  letGo(uid: string): Promise<void>;
  /** Why a running pod cannot have what its spec asks for now. */
  refuseResize(pod: Pod, signal: AbortSignal): Promise<ResizeRefusal | undefined>;
}
