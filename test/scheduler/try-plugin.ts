import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  DeviceClass,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  ResourceClaim,
  ResourceSlice,
  StorageClass,
} from '../../src/api/objects.ts';
import type { Selector } from '../../src/api/selector.ts';
import { silentLog } from '../../src/process/log.ts';
import { createEventRecorder } from '../../src/client/event-recorder.ts';
import { SchedulerCache } from '../../src/scheduler/cache.ts';
import { deviceView } from '../../src/scheduler/devices/device-view.ts';
import { CycleState, type Cycle, type Plugin } from '../../src/scheduler/framework.ts';
import type { PluginHandle } from '../../src/scheduler/plugin-handle.ts';
import { readPod } from '../../src/scheduler/pod-info.ts';
import { volumeView } from '../../src/scheduler/volume-view.ts';
import { fixedInformer } from '../fake/fixed-informer.ts';
import { createFakeApiClient } from '../fake/api-client.ts';
import { createFakeClock } from '../fake/clock.ts';

interface World {
  readonly nodes: readonly Node[];
  readonly pods?: readonly Pod[];
}

/** The volumes and devices of the cluster; kinds that are left out have none. */
interface Storage {
  readonly claims?: readonly PersistentVolumeClaim[];
  readonly volumes?: readonly PersistentVolume[];
  readonly classes?: readonly StorageClass[];
  readonly csiNodes?: readonly CSINode[];
  readonly csiDrivers?: readonly CSIDriver[];
  readonly capacities?: readonly CSIStorageCapacity[];
  readonly resourceClaims?: readonly ResourceClaim[];
  readonly deviceClasses?: readonly DeviceClass[];
  readonly resourceSlices?: readonly ResourceSlice[];
}

/** A handle for plugins tested alone. */
export function handleFor(
  groupSelector: Selector | null = null,
  namespaces: readonly Namespace[] = [],
  there: Storage = {},
): PluginHandle {
  const { claims, volumes, classes, csiNodes, csiDrivers, capacities } = there;
  const { resourceClaims, deviceClasses, resourceSlices } = there;
  const client = createFakeApiClient();
  const clock = createFakeClock();
  const storage = {
    claims: fixedInformer(claims),
    volumes: fixedInformer(volumes),
    classes: fixedInformer(classes),
    csiNodes: fixedInformer(csiNodes),
    csiDrivers: fixedInformer(csiDrivers),
    capacities: fixedInformer(capacities),
  };
  return {
    client,
    clock,
    recorder: createEventRecorder({ client, component: 'test', clock, log: silentLog }),
    random: () => 0,
    namespaceLabels: (name) => namespaces.find(({ metadata }) => metadata?.name === name)?.metadata?.labels,
    groupSelector: () => groupSelector,
    volumes: volumeView(storage, clock),
    devices: deviceView({
      claims: fixedInformer(resourceClaims),
      classes: fixedInformer(deviceClasses),
      slices: fixedInformer(resourceSlices),
      rules: undefined,
    }),
    disruptionBudgets: () => [],
    gangOf: () => undefined,
    nominated: () => [],
    hasLocalRules: () => false,
    tryOn: () => undefined,
  };
}

function cycleOf(pod: Pod, { nodes, pods = [] }: World): Cycle {
  const cache = new SchedulerCache();
  for (const node of nodes) cache.putNode(node);
  for (const other of pods) cache.putPod(readPod(other));
  return { pod: readPod(pod), snapshot: cache, state: new CycleState() };
}

/** What the plugin's PreFilter and Filter say of each node: `ok` or the reasons. */
export function filterAll(plugin: Plugin, pod: Pod, world: World): Record<string, string> {
  const cycle = cycleOf(pod, world);
  const outcome = plugin.preFilter?.(cycle);
  return Object.fromEntries(
    cycle.snapshot.nodes.map((node) => {
      const rejection = outcome === 'skip' ? undefined : plugin.filter?.(cycle, node);
      const mark = rejection?.code === 'UnschedulableAndUnresolvable' ? '! ' : '';
      return [node.name, rejection === undefined ? 'ok' : mark + rejection.reasons.join(', ')];
    }),
  );
}

/** Normalized scores by node; undefined when the plugin leaves the pod out. */
export function scoreAll(plugin: Plugin, pod: Pod, world: World): Record<string, number> | undefined {
  const cycle = cycleOf(pod, world);
  const { nodes } = cycle.snapshot;
  if (plugin.preScore?.(cycle, nodes) === 'skip') return undefined;
  const scores = nodes.map((node) => plugin.score?.(cycle, node) ?? 0);
  plugin.normalize?.(cycle, nodes, scores);
  return Object.fromEntries(nodes.map(({ name }, index) => [name, scores[index] ?? 0]));
}
