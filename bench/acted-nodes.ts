import { NODE_DISK } from '../src/api/local-volume.ts';
import type { Deployment, Node, Pod, Service } from '../src/api/objects.ts';
import type { HttpApiClient } from '../src/client/http-api-client.ts';
import { createInformerSet } from '../src/client/informer-set.ts';
import { createInformer } from '../src/client/informer.ts';
import { endpointSlices, nodes, pods, services } from '../src/client/resources.ts';
import { NodeLease } from '../src/kubelet/node/node-lease.ts';
import { systemClock } from '../src/process/clock.ts';
import { silentLog as log } from '../src/process/log.ts';

/** What other boards' agents ask of an API server: their connections, watches, Leases and statuses; and their pods. */

/** The label of acted Nodes. */
export const ACTED = { 'bench/acted': 'true' };
const BEAT_MS = 60_000;

/** Acts for a board that is like `pattern`, until aborted. @param name begins with `node-` */
export async function actNode(client: HttpApiClient, name: string, pattern: Node, signal: AbortSignal): Promise<void> {
  const labels = { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', ...ACTED };
  const disk = JSON.parse(pattern.metadata?.annotations?.[NODE_DISK] ?? '{}') as object;
  const metadata = { name, labels, annotations: { [NODE_DISK]: JSON.stringify({ ...disk, id: name }) } };
  await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata, spec: {} }, { signal });
  const beat = async (): Promise<void> => {
    const lastHeartbeatTime = new Date().toISOString().replace(/\.\d+/, '');
    const conditions = (pattern.status?.conditions ?? []).map((one) => ({
      ...one,
      status: one.type === 'Ready' ? 'True' : 'False',
      lastHeartbeatTime,
    }));
    const body = { status: { ...pattern.status, conditions } };
    await client.patch(nodes, { namespace: '', name }, { type: 'strategic', body }, { subresource: 'status', signal });
  };
  await beat();
  const timer = setInterval(() => void beat().catch(() => undefined), BEAT_MS);
  signal.addEventListener('abort', () => clearInterval(timer));
  const lease = { client, nodeName: name, clock: systemClock, log, node: () => undefined };
  void new NodeLease({ ...lease, durationSeconds: 16, renewMs: 4000 }).run(signal);
  const watched = createInformerSet(client, { log });
  watched.of(services);
  watched.of(endpointSlices);
  watched.of(nodes);
  void watched.run(signal);
  void createInformer(client, pods, { log, fieldSelector: `spec.nodeName=${name}` }).run(signal);
}

/** Reports the pods of all acted Nodes as running, until aborted. Gives the count of all pods that run. */
export function actPods(client: HttpApiClient, signal: AbortSignal): () => number {
  const all = createInformer(client, pods, { log });
  let count = 0;
  all.onChange((_, pod) => {
    if (pod?.status?.phase !== 'Pending' || pod.spec?.nodeName?.startsWith('node-') !== true) return;
    count += 1;
    void markRunning(client, pod, `10.244.${200 + ((count >> 7) % 50)}.${2 + (count % 128)}`, signal).catch(
      () => undefined,
    );
  });
  void all.run(signal);
  return () => all.lister.list().filter(({ status }) => status?.phase === 'Running').length;
}

/** An app whose image is never pulled. */
export function webApp(
  namespace: string,
  name: string,
  replicas: number,
  nodeSelector: Readonly<Record<string, string>> = {},
): { readonly service: Service; readonly deployment: Deployment } {
  const [metadata, labels] = [{ name, namespace }, { app: name }];
  const container = {
    name: 'web',
    image: 'docker.io/library/nginx:1.29',
    ports: [{ containerPort: 8080 }],
    resources: { requests: { cpu: '1m', memory: '1Mi' } },
    readinessProbe: { httpGet: { path: '/', port: 8080 } },
  };
  const template = { metadata: { labels }, spec: { nodeSelector, containers: [container] } };
  return {
    service: {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
    },
    deployment: {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas, selector: { matchLabels: labels }, template },
    },
  };
}

async function markRunning(client: HttpApiClient, pod: Pod, podIP: string, signal: AbortSignal): Promise<void> {
  const now = new Date().toISOString().replace(/\.\d+/, '');
  const types = ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady', 'PodScheduled'];
  const container = {
    name: 'web',
    ready: true,
    started: true,
    restartCount: 0,
    image: 'docker.io/library/nginx:1.29',
    imageID: `docker.io/library/nginx@sha256:${'0'.repeat(64)}`,
    containerID: `containerd://${'0'.repeat(64)}`,
    state: { running: { startedAt: now } },
  };
  const status = {
    phase: 'Running',
    podIP,
    podIPs: [{ ip: podIP }],
    startTime: now,
    conditions: types.map((type) => ({ type, status: 'True', lastTransitionTime: now })),
    containerStatuses: [container],
  };
  const key = { namespace: pod.metadata?.namespace ?? '', name: pod.metadata?.name ?? '' };
  await client.patch(pods, key, { type: 'strategic', body: { status } }, { subresource: 'status', signal });
}
