import type { KubeObject, Node, Pod } from '../../src/api/objects.ts';
import { emptyShelf, type Shelf } from '../../src/shelf/status/shelf.ts';
import { readyNode } from '../controller/fake-boards.ts';

/** Objects of a small household, as the cluster's parts would have written them. */

export const BOARDS = ['c1', 'c2', 'c3', 'w1', 'w2'] as const;
const HOSTNAME = 'kubernetes.io/hostname';

export function board(name: string, address = '127.0.0.1'): Node {
  const { status, ...node } = readyNode(name, address);
  const role: Record<string, string> = name.startsWith('c') ? { 'node-role.kubernetes.io/control-plane': '' } : {};
  const health = ['UnderVoltage', 'StorageWorn'].map((type) => ({ type, status: 'False' }));
  const capacity = { cpu: '4', memory: '4Gi', pods: '110' };
  return {
    ...node,
    metadata: { name, labels: { [HOSTNAME]: name, ...role } },
    status: {
      ...status,
      conditions: [...(status?.conditions ?? []), ...health],
      capacity,
      allocatable: capacity,
      nodeInfo: { kubeletVersion: 'v1.36.3' } as never,
    },
  };
}

export interface AppPlan {
  readonly name: string;
  /** One running pod on each. */
  readonly on: readonly string[];
  /** Deployment unless set. */
  readonly kind?: 'StatefulSet' | 'DaemonSet' | 'Job' | 'Pod';
  readonly spec?: Partial<Pod['spec']>;
  /** Gives the app a claim whose data is on its first board. */
  readonly size?: string;
  /** Gives the app an Ingress with these annotations of homepage. */
  readonly tile?: Readonly<Record<string, string>>;
  /** Gives the app a LoadBalancer Service. */
  readonly address?: string;
}

/** The app's workload, pods, and whatever else its plan asks for, in the namespace `home`. */
export function app(plan: AppPlan): KubeObject[] {
  const { name, on, kind = 'Deployment', size, tile, address } = plan;
  const metadata = { namespace: 'home', name };
  const labels = { app: name };
  const volumes = size === undefined ? [] : [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
  const spec = { containers: [{ name, image: `registry.test/${name}` }], volumes, ...plan.spec };
  const owner = kind === 'Deployment' ? { kind: 'ReplicaSet', name: `${name}-7d9c5b6f4` } : { kind, name };
  const ownerReferences = kind === 'Pod' ? [] : [{ ...owner, apiVersion: 'apps/v1', uid: name, controller: true }];
  const pods = on.map((nodeName, index) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...metadata,
      name: kind === 'Pod' ? name : `${owner.name}-${index}`,
      labels: { ...labels, 'pod-template-hash': '7d9c5b6f4' },
      ownerReferences,
    },
    spec: { tolerations: [unreachableFor(2)], ...spec, nodeName },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  }));
  const template = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
  const count =
    kind === 'DaemonSet'
      ? { spec: template, status: { desiredNumberScheduled: on.length } }
      : { spec: { ...template, replicas: on.length } };
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { selector: labels, ports: [{ port: 80 }], type: address === undefined ? 'ClusterIP' : 'LoadBalancer' },
    ...(address === undefined ? {} : { status: { loadBalancer: { ingress: [{ ip: address }] } } }),
  };
  return [
    ...(kind === 'Pod' || kind === 'Job' ? [] : [{ apiVersion: 'apps/v1', kind, metadata, ...count }]),
    ...pods,
    ...(tile === undefined && address === undefined ? [] : [service]),
    ...(tile === undefined ? [] : [ingress(name, tile)]),
    ...(size === undefined ? [] : claim(name, size, on[0] ?? '')),
  ];
}

export function unreachableFor(tolerationSeconds: number | undefined) {
  return { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds } as const;
}

function ingress(name: string, tile: Readonly<Record<string, string>>): object {
  const annotations = Object.fromEntries(Object.entries(tile).map(([key, text]) => [`gethomepage.dev/${key}`, text]));
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }];
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { namespace: 'home', name, annotations },
    spec: { rules: [{ host: `${name}.local`, http: { paths } }] },
  };
}

function claim(name: string, storage: string, home: string): object[] {
  const common = { accessModes: ['ReadWriteOnce'], storageClassName: 'local' };
  const nodeSelectorTerms = [{ matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [home] }] }];
  return [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name, labels: { 'bramble/node': home } },
      spec: {
        ...common,
        capacity: { storage },
        local: { path: `/data/${name}` },
        nodeAffinity: { required: { nodeSelectorTerms } },
      },
    },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'home', name },
      spec: { ...common, resources: { requests: { storage } }, volumeName: name },
      status: { phase: 'Bound' },
    },
  ];
}

/** The objects as `bramble status` would have read them. */
export function shelfOf(objects: readonly KubeObject[]): Shelf {
  const lists = {
    nodes: 'Node',
    pods: 'Pod',
    services: 'Service',
    ingresses: 'Ingress',
    claims: 'PersistentVolumeClaim',
    volumes: 'PersistentVolume',
    deployments: 'Deployment',
    statefulSets: 'StatefulSet',
    daemonSets: 'DaemonSet',
  };
  const filled = Object.entries(lists).map(
    ([name, kind]) => [name, objects.filter((one) => one.kind === kind)] as const,
  );
  return { ...emptyShelf(0), ...Object.fromEntries(filled) };
}
