import { startApiServer, startStore, type Maker } from '../test/cli/twin/twin-cluster.ts';
import { openReleasedCluster } from './build.ts';
import {
  ApiLoad,
  applyDeployment,
  type Ask,
  deployment,
  DEPLOYMENTS,
  makeServiceAccount,
  MERGE,
  PODS_PATH,
  webPod,
} from './api-load.ts';
import { processOn } from './cpu-seconds.ts';

/**
 * Writes per CPU second of an API server, with and without `metadata.managedFields` on the objects, and beside
 * kube-apiserver where BRAMBLE_TWIN_DIR names the folder of it. Both write to a store of ours.
 */
const RUN_MS = 4000;
const PODS = 50;
const LEASE_PATH = '/apis/coordination.k8s.io/v1/namespaces/default/leases';

const hasTwin = process.env['BRAMBLE_TWIN_DIR'] !== undefined;
const ours = await measure('bramble');
const theirs = hasTwin ? await measure('upstream') : new Map<string, number>();
for (const [what, perSecond] of ours) {
  const other = theirs.get(what);
  const bare = ours.get(`${what}, owners forgotten`);
  console.log(
    `${what}: ${Math.round(perSecond)} per CPU second`,
    ...(bare === undefined ? [] : [`; ${(perSecond / bare).toFixed(2)} × of those without managedFields`]),
    ...(other === undefined ? [] : [`; ${(perSecond / other).toFixed(2)} × kube-apiserver`]),
  );
}

async function measure(maker: Maker): Promise<Map<string, number>> {
  const cluster = await openReleasedCluster();
  try {
    const store = await startStore(cluster, 'bramble');
    const port = await startApiServer(cluster, maker, store);
    const server = await ApiLoad.open(cluster, port, () => [processOn(port)]);
    const found = await measureWrites(server);
    server.close();
    return found;
  } finally {
    await cluster.close();
  }
}

async function measureWrites(server: ApiLoad): Promise<Map<string, number>> {
  let serial = 0;
  const next = (): number => (serial += 1);
  const names = Array.from({ length: PODS }, (_, i) => `p${i}`);
  const found = new Map<string, number>();
  const load = async (write: () => Ask): Promise<number> => server.perCpuSecond(write, RUN_MS);
  await makeServiceAccount(server);
  for (const name of names) {
    await server.ask({ method: 'POST', path: PODS_PATH, body: webPod(name) });
    await server.ask({ method: 'POST', path: LEASE_PATH, body: lease(name, 0) });
  }
  const updates: Record<string, () => Ask> = {
    'status patches of pods': () => {
      const name = names[next() % PODS];
      return { method: 'PATCH', path: `${PODS_PATH}/${name}/status`, body: podStatus(serial), type: MERGE };
    },
    'renewals of Leases': () => {
      const name = names[next() % PODS] ?? '';
      return { method: 'PATCH', path: `${LEASE_PATH}/${name}`, body: lease(name, serial), type: MERGE };
    },
  };
  await load(() => ({ method: 'POST', path: DEPLOYMENTS, body: deployment(`w${next()}`) })); // warms it up
  found.set(
    'creates of Deployments',
    await load(() => ({ method: 'POST', path: DEPLOYMENTS, body: deployment(`d${next()}`) })),
  );
  for (const [what, write] of Object.entries(updates)) found.set(what, await load(write));
  found.set('applies of Deployments', await load(() => applyDeployment(`a${next() % PODS}`, serial)));
  const forget = { metadata: { managedFields: [{}] } };
  for (const name of names)
    for (const path of [PODS_PATH, LEASE_PATH])
      await server.ask({ method: 'PATCH', path: `${path}/${name}`, body: forget, type: MERGE });
  for (const [what, write] of Object.entries(updates)) found.set(`${what}, owners forgotten`, await load(write));
  return found;
}

function lease(name: string, round: number): object {
  const renewTime = new Date(Date.UTC(2026, 0) + round * 1000).toISOString().replace('Z', '000Z');
  return { metadata: { name }, spec: { holderIdentity: name, leaseDurationSeconds: 40, renewTime } };
}

function podStatus(round: number): object {
  const time = `${new Date(Date.UTC(2026, 0) + round * 1000).toISOString().slice(0, 19)}Z`;
  const conditions = ['PodScheduled', 'Initialized', 'ContainersReady', 'Ready'].map((type) => ({
    type,
    status: round % 2 === 0 ? 'True' : 'False',
    lastTransitionTime: time,
  }));
  const containerStatuses = ['web', 'sidecar'].map((name) => ({
    name,
    image: 'web:1',
    imageID: '',
    ready: round % 2 === 0,
    restartCount: round % 7,
    state: { running: { startedAt: time } },
  }));
  return {
    status: { phase: 'Running', podIP: '10.0.0.1', podIPs: [{ ip: '10.0.0.1' }], conditions, containerStatuses },
  };
}
