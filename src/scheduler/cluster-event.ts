import { isDeepStrictEqual } from 'node:util';
import type { KubeObject, Node, Pod } from '../api/objects.ts';
import type { PodInfo } from './pod-info.ts';

/** What changed in the cluster, as far as it may make a waiting pod schedulable (KEP-4247). */
export type ClusterEvent =
  | { readonly resource: 'Node'; readonly changes: ReadonlySet<NodeChange>; readonly before?: Node; readonly now: Node }
  | { readonly resource: 'AssignedPod'; readonly change: PodChange; readonly before?: Pod; readonly now: Pod }
  | { readonly resource: 'TargetPod'; readonly now: Pod }
  /** The node's pods no longer count, nor does the node as a domain over which pods are spread. */
  | { readonly resource: 'NodeDeleted' }
  /** Undefined: it has become known whether there are PodGroups at all. */
  | { readonly resource: 'PodGroup'; readonly now: KubeObject | undefined }
  | StorageEvent
  | DeviceEvent;

/** Something that volumes depend on. */
export interface StorageEvent {
  readonly resource: 'Storage';
  readonly kind:
    | 'PersistentVolumeClaim'
    | 'PersistentVolume'
    | 'StorageClass'
    | 'CSINode'
    | 'CSIDriver'
    | 'CSIStorageCapacity';
  readonly change: 'added' | 'updated';
  readonly now: KubeObject;
}

/** Something that claims of devices depend on. */
export interface DeviceEvent {
  readonly resource: 'Devices';
  readonly kind: 'ResourceClaim' | 'DeviceClass' | 'ResourceSlice' | 'DeviceTaintRule';
  readonly now: KubeObject;
  /** A claim has given its devices back. */
  readonly isFreed: boolean;
}

/** What about a node changed that scheduling looks at. */
export type NodeChange = 'added' | 'allocatable' | 'labels' | 'taints' | 'unschedulable';
/** What about a pod on a node changed that may help others. */
export type PodChange = 'added' | 'deleted' | 'labels' | 'scaledDown';

const NODE_LABELS: Readonly<Record<NodeChange, string>> = {
  added: 'NodeAdd',
  allocatable: 'NodeUpdateNodeAllocatable',
  labels: 'NodeUpdateNodeLabel',
  taints: 'NodeUpdateNodeTaint',
  unschedulable: 'NodeUpdateNodeTaint',
};
const POD_LABELS: Readonly<Record<PodChange, string>> = {
  added: 'AssignedPodAdd',
  deleted: 'AssignedPodDelete',
  labels: 'AssignedPodUpdatePodLabel',
  scaledDown: 'AssignedPodUpdatePodScaleDown',
};

/** What kube-scheduler's metrics call an event. */
export function eventLabel(event: ClusterEvent): string {
  switch (event.resource) {
    case 'Node': {
      const [first = 'added'] = event.changes;
      return NODE_LABELS[first];
    }
    case 'AssignedPod':
      return POD_LABELS[event.change];
    case 'TargetPod':
      return 'UnschedulablePodUpdate';
    case 'NodeDeleted':
      return 'NodeDelete';
    case 'PodGroup':
      return 'PodGroupAdd';
    case 'Storage':
      return `${event.kind}${event.change === 'added' ? 'Add' : 'Update'}`;
    case 'Devices':
      return `${event.kind}Update`;
    default:
      return event satisfies never;
  }
}

/** What changed in a node that scheduling looks at; empty for a heartbeat. */
export function nodeChanges(before: Node | undefined, now: Node): ReadonlySet<NodeChange> {
  if (before === undefined) return new Set<NodeChange>(['added']);
  const changes = new Set<NodeChange>();
  if (!isDeepStrictEqual(before.status?.allocatable, now.status?.allocatable)) changes.add('allocatable');
  if (!isDeepStrictEqual(before.metadata?.labels, now.metadata?.labels)) changes.add('labels');
  if (!isDeepStrictEqual(before.spec?.taints, now.spec?.taints)) changes.add('taints');
  if ((before.spec?.unschedulable ?? false) !== (now.spec?.unschedulable ?? false)) changes.add('unschedulable');
  return changes;
}

/** What changed in a pod on a node that may help others. */
export function assignedPodChange(before: PodInfo, now: PodInfo): PodChange | undefined {
  for (const [name, amount] of now.requests) if (amount < (before.requests.get(name) ?? 0)) return 'scaledDown';
  return isDeepStrictEqual(before.labels, now.labels) ? undefined : 'labels';
}

/** Whether a waiting pod's own change may make it schedulable: of its status, only the claims that were made for it. */
export function isTargetChanged(before: Pod, now: Pod): boolean {
  const matters = ({ spec, metadata, status }: Pod): unknown => [spec, metadata?.labels, status?.resourceClaimStatuses];
  return !isDeepStrictEqual(matters(before), matters(now));
}
