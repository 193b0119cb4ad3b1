import type { PodDisruptionBudget } from '../api/objects.ts';
import type { Selector } from '../api/selector.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { EventRecorder } from '../client/event-recorder.ts';
import type { Clock } from '../process/clock.ts';
import type { DeviceView } from './devices/device-view.ts';
import type { Cycle, Plugin, Rejection, Snapshot } from './framework.ts';
import type { NodeInfo } from './node-info.ts';
import type { Gang } from './pod-groups.ts';
import type { PodInfo } from './pod-info.ts';
import type { VolumeView } from './volume-view.ts';

/** What plugins may use of the scheduler around them. */
export interface PluginHandle {
  readonly client: ApiClient;
  readonly recorder: EventRecorder;
  readonly clock: Clock;
  /** 0 up to 1 */
  readonly random: () => number;
  /** Labels of a namespace; undefined when it is not known. */
  readonly namespaceLabels: (namespace: string) => Readonly<Record<string, string>> | undefined;
  /** Selects the pods that belong with a pod: by the selectors of its Services and of its owner. Null when there are none. */
  groupSelector(pod: PodInfo): Selector | null;
  /** The PodGroup that this pod is placed together with. */
  gangOf(pod: PodInfo): Gang | undefined;
  /** The pods that wait for a place on this node after preemption. */
  nominated(nodeName: string): readonly PodInfo[];
  readonly volumes: VolumeView;
  readonly devices: DeviceView;
  readonly disruptionBudgets: (namespace: string) => readonly PodDisruptionBudget[];
  /** Whether no filter for the cycle's pod looks beyond the node that it is asked about. */
  hasLocalRules(cycle: Cycle): boolean;
  /** Runs the pod's profile's PreFilter and Filter on a copy of one of the snapshot's nodes, with other pods. */
  tryOn(pod: PodInfo, snapshot: Snapshot, node: NodeInfo): Rejection | undefined;
}

/** Makes a plugin. @param args its `pluginConfig` args, unchecked. @throws Error saying which argument is wrong */
export type PluginFactory = (args: Readonly<Record<string, unknown>>, handle: PluginHandle) => Plugin;
