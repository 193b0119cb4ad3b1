import type { Pod, PodSpec } from '../src/api/objects.ts';
import type { ApiClient } from '../src/client/api-client.ts';
import { nodes, pods, serviceAccounts } from '../src/client/resources.ts';
import { readyNode } from '../test/controller/fake-boards.ts';
import { each } from './api-load.ts';

/** A cluster in use: nodes, and pods that fill each of them but for a few cores. */
export interface Load {
  readonly nodes: number;
  readonly podsPerNode: number;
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
const SPARE_CPU = 4;

/** Makes the nodes and the pods that are on them. */
export async function arrange(client: ApiClient, load: Load): Promise<void> {
  const metadata = { namespace: 'default', name: 'default' };
  await client.create(serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata });
  await each(load.nodes, async (i) => addNode(client, i));
  const path = '/apis/scheduling.k8s.io/v1/priorityclasses';
  await client.request('POST', path, { metadata: { name: 'important' }, value: 1000 });
  await each(load.nodes * load.podsPerNode, async (i) => settle(client, load, `${i}`));
}

/** Makes a pod on its node. @param name a number */
export async function settle(client: ApiClient, load: Load, name: string): Promise<void> {
  const spec = { nodeName: `n${Number(name) % load.nodes}` };
  await client.create(pods, podOf(name, 'old', (NODE_CPU - SPARE_CPU) / load.podsPerNode, spec));
}

/** Makes pods that wait for a node; gives their names. Those that preempt fit nowhere, and are fewer. */
export async function arrive(client: ApiClient, shape: Shape): Promise<readonly string[]> {
  const [count, cpu] = shape === 'preemption' ? [100, SPARE_CPU + 1] : [3000, 0.1];
  const names = Array.from({ length: count }, (_, i) => `p${i}`);
  await each(count, async (i) => client.create(pods, podOf(`p${i}`, 'new', cpu, SHAPES[shape])));
  return names;
}

/** A pod of one container, which every rule of the shapes counts. @param cpu in cores */
function podOf(name: string, is: 'old' | 'new', cpu: number, spec: Partial<PodSpec>): Pod {
  const requests = { cpu: `${Math.floor(cpu * 1000)}m`, memory: '64Mi' };
  const containers = [{ name: 'main', image: 'busybox:1', resources: { requests } }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'default', name, labels: { app: 'bench', is } },
    spec: { containers, terminationGracePeriodSeconds: 0, ...spec },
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
