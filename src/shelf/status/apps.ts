import { isConditionTrue } from '../../api/condition.ts';
import { controllerRefOf, isDeleting } from '../../api/object-facts.ts';
import type { KubeObject, Pod } from '../../api/objects.ts';
import type { Shelf } from './shelf.ts';

/** A workload with its pods: a Deployment, a Job, a pod without an owner. */
export interface App {
  /** `namespace/Kind/name` */
  readonly id: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** Absent for kinds that the shelf does not list. */
  readonly workload?: KubeObject;
  /** The labels that its pods get. */
  readonly labels: Readonly<Record<string, string>>;
  /** Pods that have not ended. */
  readonly pods: readonly Pod[];
  /** Null where no number of pods is asked for, as with a CronJob. */
  readonly wanted: number | null;
}

type Workloads = Pick<Shelf, 'deployments' | 'statefulSets' | 'daemonSets' | 'cronJobs' | 'pods'>;

/** All apps, by namespace and name. */
export function appsOf({ deployments, statefulSets, daemonSets, cronJobs, pods }: Workloads): readonly App[] {
  const apps = new Map<string, App & { pods: Pod[] }>();
  const add = (kind: string, workload: KubeObject, template: KubeObject | undefined, wanted: number | null): void => {
    const { namespace = '', name = '' } = workload.metadata ?? {};
    const id = `${namespace}/${kind}/${name}`;
    apps.set(id, { id, kind, namespace, name, workload, labels: template?.metadata?.labels ?? {}, pods: [], wanted });
  };
  for (const one of deployments) add('Deployment', one, one.spec?.template, one.spec?.replicas ?? 1);
  for (const one of statefulSets) add('StatefulSet', one, one.spec?.template, one.spec?.replicas ?? 1);
  for (const one of daemonSets) add('DaemonSet', one, one.spec?.template, one.status?.desiredNumberScheduled ?? 0);
  for (const one of cronJobs) add('CronJob', one, one.spec?.jobTemplate.spec?.template, null);
  for (const pod of pods) {
    if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') continue;
    const { namespace = '', name: own = '', labels = {} } = pod.metadata ?? {};
    const { kind = 'Pod', name = own } = controllerRefOf(pod) ?? {};
    const id = `${namespace}/${kind}/${name}`;
    const app = apps.get(`${namespace}/${parentOf(kind, name, labels)}`) ?? apps.get(id);
    if (app === undefined) apps.set(id, { id, kind, namespace, name, labels, pods: [pod], wanted: null });
    else app.pods.push(pod);
  }
  const order = (app: App): string => `${app.namespace} ${app.name} ${app.kind}`;
  return [...apps.values()].toSorted((a, b) => (order(a) < order(b) ? -1 : 1));
}

/** `Kind/name` of an owner's owner, from the suffix that its controller appends: ReplicaSets and Jobs need not be listed. */
function parentOf(kind: string, name: string, labels: App['labels']): string {
  const suffix = `-${labels['pod-template-hash']}`;
  if (kind === 'ReplicaSet' && name.endsWith(suffix)) return `Deployment/${name.slice(0, -suffix.length)}`;
  return kind === 'Job' ? `CronJob/${/^(.+)-\d{8,}$/.exec(name)?.[1] ?? ''}` : '';
}

/** The names of the boards that are not ready. Their pods serve nobody, whatever they said last. */
export function lostBoards({ nodes }: Pick<Shelf, 'nodes'>): ReadonlySet<string> {
  return new Set(nodes.filter((node) => !isConditionTrue(node, 'Ready')).map(({ metadata }) => metadata?.name ?? ''));
}

export function isServing(pod: Pod, lost: ReadonlySet<string>): boolean {
  return isConditionTrue(pod, 'Ready') && !isDeleting(pod) && !lost.has(pod.spec?.nodeName ?? '');
}
