import type { Pod, Service } from '../../src/api/objects.ts';
import { isPodActive, isPodReady } from '../../src/api/pod-facts.ts';
import { CONTROL_TAINT } from '../../src/bootstrap/board-config.ts';
import { type Rack, until } from '../rack/harness.ts';

/** A small household: a site with two replicas and an Ingress, a database with a claim, a cache without one, and a long Job. */

export const NAMESPACE = 'bad-days';
export const HOST = 'site.example';
export type Workload = 'site' | 'db' | 'cache' | 'job';

/** The database and the Job are on the first board, the cache on the second, a replica of the site on each. */
export interface Places {
  readonly first: string;
  readonly second: string;
}

/** Workers where there are two, else any boards. */
export function placesIn({ layout }: Rack): Places {
  const workers = layout.boards.filter(({ role }) => role === 'worker');
  const [first = '', second = first] = (workers.length >= 2 ? workers : layout.boards).map(({ name }) => name);
  return { first, second };
}

const SERVE = 'echo ok >/www/index.html; exec httpd -f -p 8080 -h /www';
/** Finds the cache by its name and fetches its page: DNS and the way from pod to pod. */
const INNER = `#!/bin/sh\nprintf "\\r\\n"\nexec timeout 2 wget -qO- http://cache.${NAMESPACE}.svc.cluster.local./\n`;

/** A pod that prefers a board, and runs a script in busybox. */
export function template(
  app: string,
  board: string | undefined,
  script: string,
  more: object = {},
  spec: object = {},
): object {
  const preference = { matchFields: [{ key: 'metadata.name', operator: 'In', values: [board] }] };
  const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] };
  const image = { image: 'docker.io/library/busybox:1', imagePullPolicy: 'Never' };
  return {
    metadata: { labels: { app } },
    spec: {
      terminationGracePeriodSeconds: 1,
      ...(board === undefined ? {} : { affinity: { nodeAffinity } }),
      containers: [{ name: app, ...image, command: ['sh', '-ec', `mkdir -p /www; ${script}`], ...more }],
      ...spec,
    },
  };
}

/** The household's objects. */
export function objects({ first, second }: Places): object[] {
  const named = (apiVersion: string, kind: string, name: string, rest: object): object => ({
    apiVersion,
    kind,
    metadata: { namespace: NAMESPACE, name },
    ...rest,
  });
  const owner = (kind: string, app: Workload, spec: object): object =>
    named('apps/v1', kind, app, { spec: { selector: { matchLabels: { app } }, ...spec } });
  const spread = { maxSkew: 1, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'ScheduleAnyway' };
  const site = template(
    'site',
    undefined,
    `test "$WORD" = open; mkdir -p /www/cgi-bin; install /site/inner /www/cgi-bin/; ${SERVE}`,
    {
      env: [{ name: 'WORD', valueFrom: { secretKeyRef: { name: 'site', key: 'word' } } }],
      volumeMounts: [{ name: 'site', mountPath: '/site' }],
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 },
    },
    {
      volumes: [{ name: 'site', configMap: { name: 'site' } }],
      topologySpreadConstraints: [{ ...spread, labelSelector: { matchLabels: { app: 'site' } } }],
    },
  );
  const claim = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: 'local',
    resources: { requests: { storage: '64Mi' } },
  };
  const backend = { service: { name: 'site', port: { number: 80 } } };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } },
    named('v1', 'ConfigMap', 'site', { data: { inner: INNER } }),
    named('v1', 'Secret', 'site', { stringData: { word: 'open' } }),
    owner('Deployment', 'site', { replicas: 2, template: site }),
    owner('StatefulSet', 'db', {
      template: template('db', first, SERVE, { volumeMounts: [{ name: 'data', mountPath: '/www' }] }),
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    }),
    owner('StatefulSet', 'cache', { template: template('cache', second, SERVE) }),
    named('batch/v1', 'Job', 'job', {
      spec: { backoffLimit: 0, template: template('job', first, 'exec sleep 99999', {}, { restartPolicy: 'Never' }) },
    }),
    ...['site', 'db', 'cache'].map((app) =>
      named('v1', 'Service', app, {
        spec: { type: 'LoadBalancer', selector: { app }, ports: [{ port: 80, targetPort: 8080 }] },
      }),
    ),
    named('networking.k8s.io/v1', 'Ingress', 'site', {
      spec: { rules: [{ host: HOST, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }] },
    }),
  ];
}

export async function listIn<T>(rack: Rack, path: string): Promise<T[]> {
  return (JSON.parse(await rack.kubectl(['get', '--raw', path, '--request-timeout=10s'])) as { items: T[] }).items;
}

export async function householdPods(rack: Rack): Promise<Pod[]> {
  return listIn<Pod>(rack, `/api/v1/namespaces/${NAMESPACE}/pods`);
}

export function workloadOf({ metadata }: Pod): Workload {
  return metadata?.labels?.['app'] as Workload;
}

/** Whether the site's replicas are ready, each on a board of its own where there are two. */
export function isSpread(pods: readonly Pod[], { first, second }: Places): boolean {
  const replicas = pods.filter((pod) => workloadOf(pod) === 'site' && isPodActive(pod) && isPodReady(pod));
  return replicas.length === 2 && (first === second || replicas[0]?.spec?.nodeName !== replicas[1]?.spec?.nodeName);
}

/** Makes the household, or puts it back as every day finds it. Returns its pods. */
export async function setUp(rack: Rack, signal: AbortSignal): Promise<Pod[]> {
  const places = placesIn(rack);
  const apply = async (): Promise<string> =>
    rack.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects(places) }));
  const remove = async (what: string): Promise<string> =>
    rack.kubectl(['delete', '-n', NAMESPACE, what, '--ignore-not-found']);
  const isInOrder = async (): Promise<Pod[] | undefined> => {
    const pods = await householdPods(rack);
    const of = (app: Workload): Pod | undefined => pods.find((pod) => workloadOf(pod) === app);
    const isAt = (app: Workload, board: string): boolean => (of(app)?.spec?.nodeName ?? board) === board;
    if (of('job')?.status?.phase === 'Failed' || !isAt('job', places.first)) await remove('job/job');
    if (of('job') === undefined) await apply();
    // An evicted replica stays in the list, and would spoil every later day.
    for (const pod of pods.filter((one) => workloadOf(one) === 'site' && one.status?.phase === 'Failed'))
      await remove(`pod/${pod.metadata?.name}`);
    if (pods.length !== 5 || !pods.every((pod) => isPodActive(pod) && isPodReady(pod))) return undefined;
    if (!isAt('cache', places.second)) await remove('pod/cache-0');
    else if (!isSpread(pods, places)) await remove(`pod/${of('site')?.metadata?.name}`);
    else if (isAt('job', places.first)) return pods;
    return undefined;
  };
  return until('the household runs', isInOrder, { timeoutMs: 300_000, everyMs: 1000, signal });
}

/** The addresses of the three Services and of the Ingress. */
export async function addressesIn(
  rack: Rack,
  signal: AbortSignal,
): Promise<Record<'site' | 'db' | 'cache' | 'ingress', string>> {
  const read = async () => {
    const services = await listIn<Service>(rack, '/api/v1/services');
    const of = (namespace: string, name: string): string | undefined =>
      services.find(({ metadata }) => metadata?.namespace === namespace && metadata.name === name)?.status?.loadBalancer
        ?.ingress?.[0]?.ip;
    const [site, db, cache] = ['site', 'db', 'cache'].map((app) => of(NAMESPACE, app));
    const ingress = of('kube-system', 'bramble-ingress');
    return site && db && cache && ingress ? { site, db, cache, ingress } : undefined;
  };
  return until('all Services have addresses', read, { timeoutMs: 120_000, everyMs: 1000, signal });
}

/** On a shelf with fewer than two workers, lets pods onto the control boards, or keeps them away again. */
export async function openControlBoards(rack: Rack, isOpen: boolean): Promise<void> {
  if (rack.layout.boards.filter(({ role }) => role === 'worker').length >= 2) return;
  const { key, effect } = CONTROL_TAINT;
  await rack.tryKubectl(['taint', 'nodes', '-l', key, `${key}:${effect}${isOpen ? '-' : ''}`]);
}

export async function tearDown(rack: Rack): Promise<void> {
  await openControlBoards(rack, false);
  await rack.tryKubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found', '--wait=false']);
}
