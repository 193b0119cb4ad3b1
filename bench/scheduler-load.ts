import type { Pod, PodSpec } from '../src/api/objects.ts';
import type { ApiClient } from '../src/client/api-client.ts';
import { nodes, pods, serviceAccounts } from '../src/client/resources.ts';
import { readyNode } from '../test/controller/fake-boards.ts';
import { each } from './api-load.ts';

/** What a scheduler has to do: nodes, pods that are on them already, and pods that wait for one. */
export interface Load {
  readonly nodes: number;
  readonly podsPerNode: number;
  readonly shape: Shape;
}

const byHost = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'bench' } } };

/** What the pods ask for besides cpu and memory. */
const SHAPES = {
  plain: {},
  spread: { topologySpreadConstraints: [{ ...byHost, maxSkew: 2, whenUnsatisfiable: 'DoNotSchedule' }] },
  affinity: {
    affinity: {
      podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 10, podAffinityTerm: byHost }] },
      podAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [{ ...byHost, topologyKey: 'topology.kubernetes.io/zone' }],
      },
    },
  },
  preemption: { priorityClassName: 'important' },
} as const satisfies Readonly<Record<string, Partial<PodSpec>>>;

export type Shape = keyof typeof SHAPES;
export const ALL_SHAPES = Object.keys(SHAPES) as readonly Shape[];

const ZONES = 4;
const NODE_CPU = 64;

/** How many pods wait for a node: one in three nodes' worth where each must push another one out. */
export function arrivals({ nodes: count, podsPerNode, shape }: Load): number {
  return Math.ceil((count * podsPerNode) / (shape === 'preemption' ? 3 : 1));
}

/** Makes objects before the scheduler starts: for preemption, less important pods that fill the nodes. */
export async function arrange(client: ApiClient, load: Load): Promise<void> {
  const metadata = { namespace: 'default', name: 'default' };
  await client.create(serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata });
  await each(load.nodes, async (i) => addNode(client, i));
  if (load.shape !== 'preemption') return;
  const path = '/apis/scheduling.k8s.io/v1/priorityclasses';
  await client.request('POST', path, { metadata: { name: 'important' }, value: 1000 });
  await each(load.nodes * load.podsPerNode, async (i) => {
    const spec = { nodeName: `n${i % load.nodes}`, terminationGracePeriodSeconds: 0 };
    await client.create(pods, podOf(`low${i}`, 'low', NODE_CPU / load.podsPerNode, spec));
  });
}

/** Creates the pods that the scheduler is measured by. */
export async function arrive(client: ApiClient, load: Load): Promise<void> {
  const cpu = load.shape === 'preemption' ? NODE_CPU / load.podsPerNode : 0.1;
  await each(arrivals(load), async (i) => {
    await client.create(pods, podOf(`p${i}`, 'bench', cpu, SHAPES[load.shape]));
  });
}

/** A pod of one container. @param cpu in cores */
function podOf(name: string, app: string, cpu: number, spec: Partial<PodSpec>): Pod {
  const requests = { cpu: `${Math.floor(cpu * 1000)}m`, memory: '64Mi' };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'default', name, labels: { app } },
    spec: { containers: [{ name: 'main', image: 'busybox:1', resources: { requests } }], ...spec },
  };
}

async function addNode(client: ApiClient, index: number): Promise<void> {
  const name = `n${index}`;
  const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': `z${index % ZONES}` };
  const resources = { cpu: String(NODE_CPU), memory: '256Gi', pods: '110' };
  const node = readyNode(name);
  const status = { ...node.status, capacity: resources, allocatable: resources };
  await client.create(nodes, { ...node, metadata: { name, labels }, status });
  await client.patch(nodes, { namespace: '', name }, { type: 'merge', body: { spec: { taints: null } } });
}
