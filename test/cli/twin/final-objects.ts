import type { KubeObject } from '../../../src/api/objects.ts';
import type { ApiClient, Resource } from '../../../src/client/api-client.ts';
import * as resources from '../../../src/client/resources.ts';

/** What controllers write, in the order in which their names are made readable: owners first. */
const KINDS: readonly Resource<KubeObject>[] = [
  resources.deployments,
  resources.replicaSets,
  resources.replicationControllers,
  resources.statefulSets,
  resources.daemonSets,
  resources.controllerRevisions,
  resources.cronJobs,
  resources.jobs,
  resources.pods,
  resources.persistentVolumeClaims,
  resources.podDisruptionBudgets,
  resources.horizontalPodAutoscalers,
  resources.resourceQuotas,
  resources.services,
  resources.endpoints,
  resources.endpointSlices,
  resources.serviceAccounts,
  resources.configMaps,
];

/** Different in each run, and nobody's fault: who wrote which field, where the scheduler put a pod, which of two like volumes it got. */
const LEFT_OUT = new Set([
  'uid',
  'resourceVersion',
  'managedFields',
  'nodeName',
  'volumeName',
  'podIP',
  'podIPs',
  'addresses',
  'generation',
]);

/** A namespace's objects as texts that two runs can be compared by: without times, ids, and names that chance has made. */
export async function finalObjects(client: ApiClient, namespace: string): Promise<readonly string[]> {
  const lists = await Promise.all(KINDS.map(async (kind) => (await client.list(kind, { namespace })).items));
  const all = lists.flat();
  const names = new Map([[namespace, 'NAMESPACE'], ...all.flatMap(readableNames)]);
  const byLength = [...names].toSorted(([a], [b]) => b.length - a.length);
  const readable = (text: string): string => byLength.reduce((now, [name, plain]) => now.replaceAll(name, plain), text);
  return all.map((object) => readable(JSON.stringify(object, plainly, 1))).toSorted();
}

/** Names and hashes that chance or a hash function has made, each with what stands for it. */
function readableNames({ kind = '', metadata = {}, ...rest }: KubeObject): readonly (readonly [string, string])[] {
  const { name = '', generateName = '', uid = '', labels = {}, annotations = {} } = metadata;
  const found: (readonly [string, string])[] = [[uid, 'UID']];
  if (generateName !== '') found.push([name, `${generateName}RANDOM`]);
  const hash = kind === 'ReplicaSet' ? labels['pod-template-hash'] : undefined;
  if (hash !== undefined) found.push([hash, `TEMPLATE-${annotations['deployment.kubernetes.io/revision']}`]);
  const { revision } = rest as { revision?: number };
  if (kind === 'ControllerRevision') found.push([name.slice(name.lastIndexOf('-') + 1), `REVISION-${revision}`]);
  const minute = kind === 'Job' ? /-(\d{8,})$/.exec(name)?.[1] : undefined;
  if (minute !== undefined) found.push([minute, 'MINUTE']);
  return found;
}

function plainly(this: unknown, key: string, value: unknown): unknown {
  if (LEFT_OUT.has(key)) return undefined;
  if (key === 'observedGeneration') return 'SEEN';
  if (typeof value === 'string')
    return value
      .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
      .replaceAll(/(kube-api-access-|pods "[\w-]+-)\w{5}\b/g, '$1RANDOM')
      .replaceAll(/\b10(\.\d+){3}\b/g, 'ADDRESS')
      .replace(/(requested resource) \(get .*\)$/, '$1'); // their client adds this, not their controller
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
