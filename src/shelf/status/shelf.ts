import type * as objects from '../../api/objects.ts';
import type { Metrics } from './metric-text.ts';

/** The kind of object in each list of the shelf. To add a list: a line here and one in `LIST_PATHS`. */
interface Listed {
  nodes: objects.Node;
  pods: objects.Pod;
  services: objects.Service;
  /** The Events that say which board holds an address. */
  events: objects.CoreEvent;
  /** The Events of type Warning. */
  warnings: objects.CoreEvent;
  /** The Leases of kube-system. */
  leases: objects.Lease;
  claims: objects.PersistentVolumeClaim;
  volumes: objects.PersistentVolume;
  ingresses: objects.Ingress;
  deployments: objects.Deployment;
  statefulSets: objects.StatefulSet;
  daemonSets: objects.DaemonSet;
  cronJobs: objects.CronJob;
}

export type ListName = keyof Listed;
export type ShelfLists = { readonly [Name in ListName]: readonly Listed[Name][] };

/** Where each list is read: once by `bramble status`, with a watch by the page. A list that RBAC refuses is empty. */
export const LIST_PATHS: Readonly<Record<ListName, string>> = {
  nodes: '/api/v1/nodes',
  pods: '/api/v1/pods',
  services: '/api/v1/services',
  events: '/api/v1/events?fieldSelector=reason%3DAddressAnnounced',
  warnings: '/api/v1/events?fieldSelector=type%3DWarning',
  leases: '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases',
  claims: '/api/v1/persistentvolumeclaims',
  volumes: '/api/v1/persistentvolumes',
  ingresses: '/apis/networking.k8s.io/v1/ingresses',
  deployments: '/apis/apps/v1/deployments',
  statefulSets: '/apis/apps/v1/statefulsets',
  daemonSets: '/apis/apps/v1/daemonsets',
  cronJobs: '/apis/batch/v1/cronjobs',
};

export const LIST_NAMES = Object.keys(LIST_PATHS) as readonly ListName[];

/** The cluster at one moment. The code that judges it is pure and small, because the browser runs it too. */
export interface Shelf extends ShelfLists {
  /** The lists that the reader may not see. They are empty, which proves nothing. */
  readonly refused: readonly ListName[];
  /** The metrics of each board that answers. */
  readonly metrics: ReadonlyMap<string, Metrics>;
  /** When the certificate in the reader's kubeconfig ends. */
  readonly kubeconfigEndsMs: number | undefined;
  readonly nowMs: number;
}

/** A shelf with nothing on it. */
export function emptyShelf(nowMs: number): Shelf {
  const lists = Object.fromEntries(LIST_NAMES.map((name) => [name, []])) as Record<ListName, never[]>;
  return { ...lists, refused: [], metrics: new Map(), kubeconfigEndsMs: undefined, nowMs };
}
