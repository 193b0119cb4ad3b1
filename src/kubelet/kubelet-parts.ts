import type { Node, Pod, Service } from '../api/objects.ts';
import type { Witnesses } from '../api/sole-pod.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Informer } from '../client/informer.ts';
import type { Clock } from '../process/clock.ts';
import type { Images, Runtime } from '../host/cri/cri.ts';
import type { Log } from '../process/log.ts';
import type { RestartTimer } from '../host/restart-timer.ts';
import type { BoardLink } from '../wire/board-link.ts';
import type { KubeletServerOptions } from './kubelet-options.ts';
import type { HttpHook, ProbeHost, ProbeRunner } from './probes/prober.ts';
import type { KubeletView } from './server/kubelet-server.ts';
import type { PodVolumes, VolumeHost } from './volumes/volume-plugin.ts';
import type { Slices } from '../host/systemd-slices.ts';

/** What stands beside the kubelet's core, each behind an interface: a test puts its own in. */
export interface KubeletParts {
  readonly runtime: Runtime;
  readonly images: Images;
  readonly clock: Clock;
  readonly log: Log;
  /** All Services, where another part of the process keeps them already; else the kubelet keeps its own. */
  readonly services?: Informer<Service>;
  createVolumes(host: VolumeHost): PodVolumes;
  createProbes(host: ProbeHost): ProbeRunner;
  readonly httpHook: HttpHook;
  /** Settles when the network holds the pod of these addresses to its policies: no container of it starts before. */
  readonly guardPod?: (pod: Pod, addresses: readonly string[], signal: AbortSignal) => Promise<void>;
  /** Gives a pod more interfaces before its containers start, and takes them away before its sandbox stops. */
  readonly podLinks?: {
    attach(pod: Pod, sandbox: { id: string; addresses: readonly string[] }, signal: AbortSignal): Promise<void>;
    release(sandboxId: string, signal: AbortSignal): Promise<void>;
  };
  readonly restartTimer: RestartTimer;
  /** Absent: pods get no cgroups of their own under the systemd driver. */
  readonly slices?: Slices;
  /** Asked when the kubelet is told to stop: if so, it stops the pods first. */
  readonly isShuttingDown?: () => Promise<boolean>;
  /** Other boards, which keep sole pods running while the API is away. */
  readonly witnesses?: Witnesses;
  /** Other boards, which have layers of images. Absent: this board shares none. */
  readonly boardLink?: BoardLink | undefined;
  /** All Nodes, where the process keeps them. */
  readonly nodes?: () => readonly Node[];
  /** Removes the packed layers of all images. @returns the bytes freed */
  readonly dropLayers?: (signal: AbortSignal) => Promise<number>;
  /** Given the core before it runs. */
  readonly onView?: (view: KubeletView) => void;
  /** Serves port 10250 until aborted. */
  runServer(view: KubeletView, options: KubeletServerOptions, client: ApiClient, signal: AbortSignal): Promise<void>;
}
